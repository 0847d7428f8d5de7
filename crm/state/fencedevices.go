package state

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/reconfig"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// placeDevices are constraints by which fence devices may run on every node of an opt-in
// cluster (symmetric-cluster = false), in which a resource may only run where a location
// allows it. A device that no location names would run nowhere and protect nobody, and
// nothing could start for that reason. Where a location allows one somewhere, it counts alone;
// bans count in any case.
func placeDevices(c *policy.Config) []policy.Constraint {
	if !policy.IsFalse(Option(c, "symmetric-cluster")) {
		return nil
	}
	var out []policy.Constraint
	for i := range c.Resources {
		r := &c.Resources[i]
		if r.Class != "stonith" || slices.ContainsFunc(c.Constraints, func(k policy.Constraint) bool { return locates(c, k, r.ID) }) {
			continue
		}
		for _, n := range c.Nodes {
			out = append(out, policy.Constraint{Location: &policy.Location{ID: r.ID + "-may-run-on-" + n.Name, Resource: r.ID, Node: n.Name, Score: "0"}})
		}
	}
	return out
}

// locates says whether a constraint is a location that may allow a resource somewhere: by its
// name, a tag of it, or a pattern.
func locates(c *policy.Config, k policy.Constraint, name string) bool {
	if k.Location == nil || strings.HasPrefix(k.Location.Score, "-") {
		return false
	}
	names := tree.Named(k)
	if pattern, inverted := strings.CutPrefix(k.Location.Pattern, "!"); k.Location.Pattern != "" {
		re, err := regexp.CompilePOSIX(pattern)
		return err != nil || re.MatchString(name) != inverted
	}
	return slices.Contains(names, name) ||
		slices.ContainsFunc(c.Tags, func(t policy.Tag) bool { return slices.Contains(names, t.ID) && slices.Contains(t.Members, name) })
}

// stickyDevices gives fence devices a stickiness of 1, unless the text gives them one. Without any, a device
// moves to the node with the least load, which is the one that a failing service is leaving, and the service's
// start waits for that move.
func stickyDevices(c *policy.Config) []policy.Resource {
	sticky := func(sets []policy.NVSet) bool { return static.Lookup(sets, "resource-stickiness").Any() != "" }
	list, copied := c.Resources, false
	for i := range list {
		if r := &list[i]; r.Class != "stonith" || r.Template != "" || sticky(r.Meta) || sticky(c.ResourceDefaults) {
			continue
		}
		if !copied {
			list, copied = slices.Clone(list), true
		}
		list[i].Meta = append(slices.Clip(list[i].Meta), policy.NVSet{ID: list[i].ID + "-sticky", Pairs: []policy.Pair{{Name: "resource-stickiness", Value: "1"}}})
	}
	return list
}

// CanTarget says whether a fence device may fence a node: its host list or map
// names the node, or it has neither and finds its targets itself. One that is being
// removed fences nobody, and neither does one with a single plug for several nodes.
func CanTarget(r *policy.Resource, node string) bool {
	if len(r.Params) < 2 {
		return canTarget(r, node)
	}
	// The engine's precedence decides between the sets. A value that only sets with rules give is taken from the first of them.
	values := static.Flat(r.Params)
	var winners policy.NVSet
	for _, name := range mapkeys.Sorted(values) {
		winners.Pairs = append(winners.Pairs, policy.Pair{Name: name, Value: values[name]})
	}
	merged := *r
	merged.Params = slices.Concat([]policy.NVSet{winners}, r.Params)
	return canTarget(&merged, node)
}

// canTarget takes each parameter from the first set that has it.
func canTarget(r *policy.Resource, node string) bool {
	if reconfig.Removing(r) || onePlugForMany(r) {
		return false
	}
	list, hasList := tree.FirstValue(r.Params, "pcmk_host_list")
	hostMap, hasMap := tree.FirstValue(r.Params, "pcmk_host_map")
	if !hasList && !hasMap {
		return true
	}
	for _, host := range strings.FieldsFunc(list, func(c rune) bool { return c == ' ' || c == ',' || c == ';' || c == '\t' || c == '\n' }) {
		if strings.EqualFold(host, node) {
			return true
		}
	}
	for _, pair := range strings.FieldsFunc(hostMap, func(c rune) bool { return c == ' ' || c == ';' || c == '\t' || c == '\n' }) {
		if host, _, ok := strings.Cut(pair, ":"); ok && strings.EqualFold(host, node) {
			return true
		}
	}
	return false
}

func onePlugForMany(r *policy.Resource) bool {
	plug, _ := tree.FirstValue(r.Params, "plug")
	port, _ := tree.FirstValue(r.Params, "port")
	if plug+port == "" {
		return false
	}
	params := map[string]string{"plug": plug, "port": port}
	for _, name := range []string{"pcmk_host_list", "pcmk_host_map", "pcmk_host_check", "pcmk_host_argument"} {
		if value, given := tree.FirstValue(r.Params, name); given {
			params[name] = value
		}
	}
	return fencing.Device{Name: r.ID, Agent: r.Type, Params: params}.FixesOnePlugForMany()
}

// HasDeviceFor says whether any fence device is configured for a node.
func (s *State) HasDeviceFor(node string) bool {
	return slices.ContainsFunc(s.Config.Policy.Resources, func(r policy.Resource) bool { return r.Class == "stonith" && CanTarget(&r, node) })
}

// CanFence reports whether a node is a member that may run fence devices.
func (s *State) CanFence(name string) bool {
	n := s.Nodes[name]
	return n != nil && n.Phase == PhaseMember && !s.Config.Policy.IsRemoteNode(name)
}

// OthersAtWork are the nodes that could fence this one: none can confirm its own fencing.
func (s *State) OthersAtWork(name string) []string {
	return lists.Filter(mapkeys.Sorted(s.Nodes), func(other string) bool { return other != name && s.CanFence(other) })
}

// fenceDevices are what is written about each fence device, by its name.
func fenceDevices(c *policy.Config) map[string]map[string]string {
	out := map[string]map[string]string{}
	for i := range c.Resources {
		r := &c.Resources[i]
		if r.Class != "stonith" {
			continue
		}
		r = static.Expanded(r, c)
		said := map[string]string{"agent": r.Type}
		for _, p := range static.Written(r.Params) {
			said["param "+p.Name] = p.Value
		}
		out[r.ID] = said
	}
	return out
}

// fenceDevicesWithSets adds to [fenceDevices] the order, scores and rules of the parameter sets, which
// decide the value that a device uses. A device with one unconditional set gets no addition.
func fenceDevicesWithSets(c *policy.Config) map[string]map[string]string {
	out := fenceDevices(c)
	for i := range c.Resources {
		r := static.Expanded(&c.Resources[i], c)
		if out[r.ID] == nil || len(r.Params) == 1 && len(r.Params[0].Rules) == 0 {
			continue
		}
		for j, set := range r.Params {
			for _, p := range set.Pairs {
				out[r.ID][fmt.Sprintf("set %d param %s", j, p.Name)] = p.Value
			}
			out[r.ID][fmt.Sprintf("set %d score", j)] = set.Score
			if len(set.Rules) > 0 {
				rule, _ := json.Marshal(withoutPos(set.Rules[0])) // a rule holds only strings and numbers
				out[r.ID][fmt.Sprintf("set %d rule", j)] = string(rule)
			}
		}
	}
	return out
}

// withoutPos returns a rule without its position in the text.
func withoutPos(r policy.Rule) policy.Rule {
	r.Pos, r.Conditions = policy.Pos{}, slices.Clone(r.Conditions)
	for i, c := range r.Conditions {
		if c.Rule != nil {
			r.Conditions[i].Rule = new(withoutPos(*c.Rule))
		}
	}
	return r
}
