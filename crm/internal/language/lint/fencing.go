package lint

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

var fencingOptions = []string{"fencing-enabled", "stonith-enabled"}

// FencingOff reports whether a configuration switches fencing off.
func FencingOff(c *policy.Config) bool {
	for _, name := range fencingOptions {
		if option := static.Read(c).Option(name); option.Given {
			return policy.IsFalse(option.Text)
		}
	}
	return false
}

// fences are the fence devices, cloned ones included.
func (c *config) fences() (out []policy.Resource) {
	for _, top := range c.Config.Resources {
		if top.Kind != policy.Primitive || top.Class == static.FenceClass {
			out = append(out, slices.DeleteFunc(static.Primitives(top), func(r policy.Resource) bool { return r.Class != static.FenceClass })...)
		}
	}
	return out
}

func device(r policy.Resource) fencing.Device {
	return fencing.Device{Name: r.ID, Agent: r.Type, Params: static.Flat(r.Params), Meta: static.Flat(r.Meta)}
}

// fenced reports whether anything can fence a lost node.
func (c *config) fenced() bool {
	return !FencingOff(c.Config) && (len(c.fences()) > 0 || c.view.Option("have-watchdog").True())
}

func fencingDisabled(c *config) (out finding.List) {
	if !FencingOff(c.Config) {
		return nil
	}
	for _, p := range static.Written(c.Config.Options, fencingOptions...) {
		out = append(out, warn(p.Pos, "a lost node is not fenced: its resources start elsewhere while possibly still running on that node, which can corrupt data; use only for testing"))
	}
	return out
}

func noFencing(c *config) finding.List {
	if FencingOff(c.Config) || len(c.Config.Resources) == 0 || len(c.fences()) > 0 || static.FencingUnneeded(c.Config) {
		return nil
	}
	return finding.List{warnOf(&c.Config.Resources[0], "resources that require fencing cannot start: %s", static.FencingChoices)}
}

func twoNodesUnfenced(c *config) finding.List {
	voters := lists.Filter(c.Members, func(m Member) bool { return !c.Config.IsRemoteNode(m.Name) })
	if len(voters) != 2 || len(c.fences()) > 0 || static.AllStandalone(c.Config) {
		return nil
	}
	last := voters[1]
	return finding.List{warn(last.Pos, "a two-node cluster needs fencing to survive the loss of a node, but there is no fence device: add a fence block, or a third node").About("", last.Name)}
}

func majorityIgnored(c *config) (out finding.List) {
	harm := "; only fencing prevents them from running twice"
	if FencingOff(c.Config) {
		harm = ", and without fencing the other nodes also start these resources, so two copies write to the same data"
	}
	for _, p := range static.Written(c.Config.Options, "no-quorum-policy") {
		if strings.EqualFold(p.Value, "ignore") {
			out = append(out, warn(p.Pos, "a node that loses quorum keeps running its resources%s", harm))
		}
	}
	return out
}

func fenceActionParams(c *config) (out finding.List) {
	for _, r := range c.fences() {
		for _, name := range mapkeys.Sorted(static.Flat(r.Params)) {
			if fencing.SaysAction(name) {
				out = append(out, warnOf(&r, "%s has no effect: the cluster chooses the agent's action; write fencing-action in the options block, or pcmk_reboot_action here", name))
			}
		}
	}
	return out
}

// sharedFilesystems may be written by several machines.
var sharedFilesystems = []string{"nfs", "nfs4", "cifs", "ceph", "glusterfs", "gfs2", "ocfs2", "none", "tmpfs", "lustre"}

// writesAlone reports whether a resource mounts a file system that only one machine may write.
func (p *primitive) writesAlone() bool {
	return p.is(trait.Mount) && !slices.Contains(sharedFilesystems, p.params["fstype"]) && !slices.Contains(strings.Split(p.params["options"], ","), "ro")
}

// dataAtRisk finds file systems that may be mounted elsewhere before their lost node is off.
func dataAtRisk(c *config) (out finding.List) {
	fenced, early := c.fenced(), c.earlyStarts()
	for _, p := range c.primitives {
		why, starts := early[p]
		if !p.writesAlone() || fenced && !starts {
			continue
		}
		if !fenced {
			why = fmt.Sprintf("%q writes to a disk that two nodes can reach, and there is no fencing", p.ID)
		}
		out = append(out, raiseIf(fenced, p.warn("%s: mounting the file system twice destroys it", why), strconv.FormatBool(starts)))
	}
	return out
}

// mayRunTwice finds the other resources that do not wait for fencing, one for each group.
func mayRunTwice(c *config) (out finding.List) {
	if !c.fenced() { // other lints report that
		return nil
	}
	early, told := c.earlyStarts(), c.standalone() // those are meant to
	for _, p := range c.primitives {
		if early[p] != "" && !told[p.top.ID] {
			if told[p.top.ID] = true; !p.writesAlone() {
				out = append(out, p.warn("%s, and may then run twice", early[p]))
			}
		}
	}
	return out
}

// standalone is the set of top-level resources that run without quorum.
func (c *config) standalone() map[string]bool {
	out := map[string]bool{}
	for _, r := range static.Standalone(c.Config) {
		out[r.ID] = true
	}
	return out
}

// stillNeedsQuorum finds the resources on which requires = "nothing" does not have its full effect, one for each group.
func stillNeedsQuorum(c *config) (out finding.List) {
	requires, told := static.InheritedMeta(c.Config, "requires"), c.standalone()
	for _, p := range c.primitives {
		if strings.EqualFold(requires[p.ID], "nothing") && !told[p.top.ID] && p.Class != static.FenceClass {
			told[p.top.ID] = true
			out = append(out, p.warn("%q does not start without quorum, despite requires = \"nothing\": it holds data, is tied to a resource that needs quorum, or has no vip", p.ID))
		}
	}
	return out
}

// earlyStarts says of each resource that does not wait for fencing why it does not.
func (c *config) earlyStarts() map[*primitive]string {
	out, requires := map[*primitive]string{}, static.InheritedMeta(c.Config, "requires")
	for _, p := range c.primitives {
		if v := strings.ToLower(requires[p.ID]); (v == "quorum" || v == "nothing") && !p.cloned {
			out[p] = fmt.Sprintf("with requires = %q, %q starts elsewhere before its lost node is confirmed to be powered off", v, p.ID)
		}
	}
	return out
}

// mostPlans bounds devices times nodes, so that no text takes long. 256 nodes with a device each are well below it.
const mostPlans = 80_000

// fencePlans plans the fencing of each node, and reports what would stand in the way.
func fencePlans(c *config) (out finding.List) {
	fences := c.fences()
	if len(fences) == 0 || FencingOff(c.Config) || len(fences)*len(c.Nodes) > mostPlans {
		return nil
	}
	var devices []fencing.Device
	subjects, attrs := map[string]finding.Finding{}, map[string]map[string]string{}
	for _, n := range c.Config.Nodes {
		subjects[n.Name], attrs[n.Name] = finding.Finding{Node: n.Name, At: n.Pos}, static.Flat(n.Attributes)
	}
	for _, r := range fences {
		subjects[r.ID], devices = finding.Finding{Resource: r.ID, At: r.Pos}, append(devices, withTargets(device(r)))
	}
	levels, told := static.Topologies(c.Config), map[string]bool{}
	for _, node := range c.Nodes {
		_, problems := fencing.Plan(node, devices, levels, attrs[node], fencing.Reboot)
		for _, p := range problems {
			if !told[p.String()] {
				s := cmp.Or(subjects[p.Subject], subjects[fences[0].ID])
				told[p.String()], out = true, append(out, warn(s.At, "%s", p.Text).About(s.Resource, s.Node))
			}
		}
	}
	return out
}

// withTargets assumes that a device which names no targets finds all nodes.
func withTargets(d fencing.Device) fencing.Device {
	if d.Params["pcmk_host_list"]+d.Params["pcmk_host_map"]+d.Params["pcmk_host_check"] == "" {
		if d.Params == nil {
			d.Params = map[string]string{}
		}
		d.Params["pcmk_host_check"] = string(fencing.NoCheck)
	}
	return d
}
