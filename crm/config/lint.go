package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/hcl/v2"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// lint adds warnings about what is legal and will hurt.
func (d *decoder) lint() {
	d.lintFencing()
	d.lintPlans()
	d.lintQuorum()
	d.lintAddresses()
	d.lintOpposed()
	d.lintCheckPorts()
	d.lintServerQuorums()
	d.lintHeldBack()
	d.lintOutweighedScripts()
	d.lintClientNetwork()
	d.lintTrackedServices()
	d.lintUnorderedAddresses()
	d.lintUntiedAddresses()
	d.lintWriteAddresses()
	d.lintLateMounts()
	d.lintUnfencedStarts()
	d.lintPrimaries()
	for _, r := range d.out.Policy.Resources {
		d.lintResource(r)
		d.lintLoneVirtualServer(r)
	}
}

// fenced says whether anything can fence a lost node.
func (d *decoder) fenced() bool {
	if len(d.out.Fences) == 0 && !static.True(d.out.Policy.Options, "have-watchdog") {
		return false
	}
	return !d.fencingOff()
}

func (d *decoder) fencingOff() bool {
	for _, name := range []string{"fencing-enabled", "stonith-enabled"} {
		if v, ok := static.Value(d.out.Policy.Options, name); ok {
			on, known := parseBool(v)
			return known && !on
		}
	}
	return false
}

func (d *decoder) lintFencing() {
	for _, f := range d.out.Fences {
		for _, name := range slices.Sorted(maps.Keys(f.Params)) {
			if fencing.SaysAction(name) {
				d.advise(f.Name, "Parameter without effect", "%s changes nothing: the cluster itself tells the agent what to do; write fencing-action in the options block, or pcmk_reboot_action here", name)
			}
		}
	}
	first, any := d.firstResource()
	switch {
	case d.fencingOff():
		for _, s := range d.out.Policy.Options {
			for _, p := range s.Pairs {
				if p.Name == "stonith-enabled" || p.Name == "fencing-enabled" {
					d.cautionf(d.lineRange(p.Pos), fencingDisabled, "%s",
						"nobody switches a lost node off: what it ran starts elsewhere while it may still run there, and both write the same data; of two nodes without a witness, neither takes over by itself; for a laboratory only")
				}
			}
		}
	case any && len(d.out.Fences) == 0:
		d.cautionf(first, "No fencing", "there is no fence device: when a node is lost, nothing that it ran can start elsewhere until someone confirms that it is off")
	}
}

// firstResource is where remarks on the whole configuration point.
func (d *decoder) firstResource() (hcl.Range, bool) {
	for _, r := range d.out.Policy.Resources {
		if r.Class != static.FenceClass {
			return d.rangeOf(r.ID), true
		}
	}
	return hcl.Range{}, false
}

func (d *decoder) rangeOf(id string) hcl.Range { return d.ranges[id] }

// advise warns of a resource. The instances of a for_each stand in one block, and what holds
// for each of them is said of the first one.
func (d *decoder) advise(id, title, format string, args ...any) {
	rng, text := d.rangeOf(id), fmt.Sprintf(format, args...)
	key := fmt.Sprint(rng, title, strings.ReplaceAll(text, id, ""))
	if d.advised[key] {
		return
	}
	d.advised[key] = true
	d.cautionf(rng, title, "%s", text)
}

func (d *decoder) lintQuorum() {
	d.lintIgnoredMajority()
	d.lintHopelessFencing()
	if n := len(d.out.Cluster.Members); n == 2 && len(d.out.Fences) == 0 {
		m := d.out.Cluster.Members[1]
		d.cautionf(d.names.nodes[m.Name], "Two nodes", "the last of two nodes goes on only after a fence device has switched the other one off, and there is none: add a fence block, or a third node")
	}
}

func (d *decoder) lintResource(r policy.Resource) {
	if r.Class == static.FenceClass {
		return
	}
	if r.Kind == policy.Group {
		d.lintStickiness(r)
	}
	if r.Kind == policy.Primitive {
		d.lintMonitor(r)
		d.lintTimeouts(r)
		d.lintFilesystem(r)
	}
	for _, c := range r.Children {
		d.lintResource(c)
	}
}

func (d *decoder) lintStickiness(r policy.Resource) {
	if v, _ := static.Value(r.Meta, "resource-stickiness"); v == "0" {
		return // going back is what the group asks for
	}
	for _, sets := range [][]policy.NVSet{r.Meta, d.out.Policy.ResourceDefaults} {
		if v, ok := static.Value(sets, "resource-stickiness"); ok && v != "0" {
			if strings.HasPrefix(v, "-") {
				d.advise(r.ID, "Negative stickiness", "with resource-stickiness = %s the group %q leaves its node whenever it can, and is down meanwhile; write %s", v, r.ID, v[1:])
			}
			return
		}
	}
	d.advise(r.ID, "No stickiness", "the group %q goes back as soon as its old node returns, and is down meanwhile; write defaults \"resource\" { resource-stickiness = 100 }", r.ID)
}

// ops are the operations of a primitive with those of its template.
func (d *decoder) ops(r policy.Resource) []policy.Op { return static.Ops(d.out.Policy, r) }

func (d *decoder) lintMonitor(r policy.Resource) {
	if r.Operations.IDRef != "" {
		return
	}
	for _, op := range d.ops(r) {
		if op.Name == "monitor" || op.IDRef != "" {
			d.lintInterval(r, op)
			return
		}
	}
	d.advise(r.ID, "No monitor", "nobody notices when %q fails; add op \"monitor\" { interval = \"10s\" }", r.ID)
}

// lintInterval warns of a monitor that is busy all the time.
func (d *decoder) lintInterval(r policy.Resource, op policy.Op) {
	if v, err := static.Duration(op.Interval); err == nil && v > 0 && v < time.Second && op.Check() == "" {
		d.advise(r.ID, "Busy monitor", "%q is looked at every %s, which keeps a processor busy; 10s is usual, and Holdfast's own agents notice most failures at once all the same", r.ID, static.Spell(v))
	}
}

// lintTimeouts compares the effective timeouts with the agent's advice.
func (d *decoder) lintTimeouts(r policy.Resource) {
	d.lintHopeless(r)
	described := r
	for _, t := range d.out.Policy.Templates {
		if t.ID == r.Template {
			described = t
		}
	}
	meta := d.metadata[agentSpec(described)]
	if meta == nil {
		return
	}
	for _, name := range []string{"start", "stop"} {
		for _, def := range meta.Actions {
			if def.Name != name {
				continue
			}
			if have := d.timeout(r, name); have < def.Timeout && (have <= 0 || have >= shortestTimeout) {
				d.advise(r.ID, "Short timeout", "%s advises %s for %s, and %q has %s%s; write op %q { timeout = %q }%s",
					static.AgentName(described), static.Spell(def.Timeout), name, r.ID, static.Spell(have), consequence(name), name, static.Spell(def.Timeout), sooner(described, def))
			}
		}
	}
}

// sooner is the better advice for a unit that systemd kills only after a very long time.
func sooner(r policy.Resource, def agents.ActionDef) string {
	if r.Class != "systemd" || def.Name != "stop" || def.Timeout < 10*time.Minute {
		return ""
	}
	return ", or, since a hang would last that long, shorten the unit's TimeoutStopSec on every node and run 'systemctl daemon-reload'"
}

func consequence(op string) string {
	if op == "stop" {
		return ", after which the node is fenced"
	}
	return ""
}

func agentSpec(r policy.Resource) string {
	s := r.Class
	if r.Provider != "" {
		s += ":" + r.Provider
	}
	return s + ":" + r.Type
}

// timeout is what one operation of a resource has, defaults included.
func (d *decoder) timeout(r policy.Resource, name string) time.Duration {
	return static.Timeout(d.out.Policy, r, name)
}

// sharedFilesystems keep their own order when two machines write.
var sharedFilesystems = []string{"nfs", "nfs4", "cifs", "ceph", "glusterfs", "gfs2", "ocfs2", "none", "tmpfs", "lustre"}

// writesAlone says whether a resource mounts a file system that only one machine may write.
func writesAlone(class, agent string, params map[string]string) bool {
	return (class == "holdfast" && agent == "filesystem" || class == "ocf" && agent == "Filesystem") &&
		!slices.Contains(sharedFilesystems, params["fstype"]) && !slices.Contains(strings.Split(params["options"], ","), "ro")
}

func (d *decoder) lintFilesystem(r policy.Resource) {
	if d.fenced() || !writesAlone(r.Class, r.Type, static.Flat(r.Params)) {
		return
	}
	d.advise(r.ID, "Data at risk", "%q writes to a disk that two nodes can reach, and nothing fences: mounted twice, the file system is destroyed", r.ID)
}
