package state

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// A node that is fenced this often within this time is kept empty until a person
// has looked at it. Each of its returns moves services, and each of its losses
// ends them.
const (
	quarantineAfter  = 3
	quarantineWithin = time.Hour
)

// quarantine puts a node into standby that was fenced too often. What a person
// asked for does not count, and the last node that may run anything stays.
func (t *transition) quarantine(node string) {
	count, since := 0, t.c.clusterTime()-quarantineWithin.Milliseconds()
	for _, f := range t.s.FenceLog {
		if f.OK && f.Target == node && f.Requested == "" && f.Ended > since {
			count++
		}
	}
	if count < quarantineAfter || t.keptEmpty(node) || !t.servedWithout(node) {
		return
	}
	set := t.s.Settings.Nodes[node]
	set.Standby, set.By, set.At = true, "holdfast", t.c.clusterTime()
	set.Quarantine = fmt.Sprintf("fenced %d times within an hour", count)
	t.setting(node, set)
	t.audit(AuditRecord{Action: AuditQuarantine, Node: node, Settings: "standby=true"}, "node %s: standby, for it was %s", node, set.Quarantine)
}

// endQuarantines takes nodes out of quarantine when no other node can run resources.
func (t *transition) endQuarantines() {
	for _, name := range mapkeys.Sorted(t.s.Settings.Nodes) {
		set := t.s.Settings.Nodes[name]
		if set.Quarantine == "" || t.servedWithout("") {
			continue
		}
		set.Standby, set.Quarantine = false, ""
		t.setting(name, set)
		t.touch("nodes")
		t.audit(AuditRecord{Node: name}, "node %s leaves standby: no other node is left", name)
	}
}

// servedWithout says whether a member is left that may run resources.
func (t *transition) servedWithout(node string) bool {
	for name, n := range t.s.Nodes {
		if name != node && n.Phase == PhaseMember && !n.Leaving && !t.keptEmpty(name) {
			return true
		}
	}
	return false
}

// keptEmpty says whether a node is in standby, by an operator's setting or by the
// configuration.
func (t *transition) keptEmpty(node string) bool {
	if set := t.s.Settings.Nodes[node]; set.Standby || set.StandbyReboot {
		return true
	}
	nodes := t.s.Config.Policy.Nodes
	return slices.ContainsFunc(nodes, func(n policy.Node) bool { return n.Name == node && t.configuredStandby(n) })
}

// configuredStandby reports whether the attributes of a node may put it in standby. Before viewFormat, any value
// but "false" and "off" does so, even one that loses against another.
func (t *transition) configuredStandby(n policy.Node) bool {
	if t.c.Log >= viewFormat {
		return static.Lookup(n.Attributes, "standby").May(policy.IsTrue)
	}
	return slices.ContainsFunc(static.WrittenValues(n.Attributes, "standby"), func(value string) bool {
		return !strings.EqualFold(value, "false") && !strings.EqualFold(value, "off")
	})
}
