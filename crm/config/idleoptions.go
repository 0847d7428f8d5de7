package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// idleOptions are options that configurations of Pacemaker clusters have and that
// decide nothing here, with what holds instead.
var idleOptions = []struct {
	instead string
	names   []string
}{
	{"node-action-limit bounds what runs at the same time on each node", []string{"batch-limit", "migration-limit", "load-threshold"}},
	{"an operation's own timeout is all that counts", []string{"cluster-delay"}},
	{"there is no such limit", []string{"cluster-ipc-limit"}},
	{"the cluster looks again when a rule or a time limit needs it", []string{"cluster-recheck-interval"}},
	{"failure-timeout in the cluster block says when a node counts as lost", []string{"dc-deadtime", "election-timeout"}},
	{"a node joins as soon as it has the log", []string{"join-finalization-timeout", "join-integration-timeout", "node-pending-timeout"}},
	{"a node that was fenced and goes on ends what it runs", []string{"fence-reaction", "fencing-reaction"}},
	{"a fencing that failed is tried again until the node is off or back", []string{"fencing-max-attempts", "stonith-max-attempts"}},
	{"there are no remote nodes", []string{"fence-remote-without-quorum"}},
	{"write a watchdog block into the cluster block, and fence \"watchdog\" or fence \"sbd\"", []string{"fencing-watchdog-timeout", "stonith-watchdog-timeout"}},
	{"decisions are not written into files", []string{"pe-error-series-max", "pe-input-series-max", "pe-warn-series-max"}},
	{"a node that shuts down has five minutes to hand over what it runs", []string{"shutdown-escalation"}},
	{"the resources of a node that shuts down move to other nodes", []string{"shutdown-lock", "shutdown-lock-limit"}},
	{"the cluster remembers whether a node that it does not see was off", []string{"startup-fencing"}},
	{"what is ready begins at once", []string{"transition-delay"}},
}

// insteadOf is what holds instead of an idle option; "" for one that works.
func insteadOf(option string) string {
	for _, idle := range idleOptions {
		if slices.Contains(idle.names, option) {
			return idle.instead
		}
	}
	return ""
}

// notes are options in which Pacemaker's own programs note what they found. They ask
// for nothing.
var notes = []string{"cluster-infrastructure", "cluster-name", "dc-version", "have-watchdog", "last-lrm-refresh"}

// unheededOptions finds options that do nothing, or not what they say.
func unheededOptions(c *policy.Config) []objection {
	out := unclearACLSwitch(c)
	for _, set := range c.Options {
		for _, p := range set.Pairs {
			u := objection{key: "option " + p.Name, pos: p.Pos, title: "Option without effect", mild: true}
			switch {
			case insteadOf(p.Name) != "":
				u.text = fmt.Sprintf("%s changes nothing: %s", p.Name, insteadOf(p.Name))
			case p.Name == "no-quorum-policy" && (strings.EqualFold(p.Value, "fence") || strings.EqualFold(p.Value, "suicide")):
				u.text = fmt.Sprintf("no-quorum-policy = %q does what \"stop\" does: a node without a majority stops its resources, and the majority fences it", p.Value)
			default:
				continue
			}
			out = append(out, u)
		}
	}
	return out
}
