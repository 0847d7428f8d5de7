package state

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// CanTarget says whether a fence device may fence a node: its host list or map
// names the node, or it has neither and finds its targets itself. One that is being
// removed fences nobody, and neither does one with a single plug for several nodes.
func CanTarget(r *policy.Resource, node string) bool {
	if Removing(r) || onePlugForMany(r) {
		return false
	}
	list, hasList := param(r, "pcmk_host_list")
	hostMap, hasMap := param(r, "pcmk_host_map")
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
	plug, _ := param(r, "plug")
	port, _ := param(r, "port")
	if plug+port == "" {
		return false
	}
	params := map[string]string{"plug": plug, "port": port}
	for _, name := range []string{"pcmk_host_list", "pcmk_host_map", "pcmk_host_check", "pcmk_host_argument"} {
		if value, given := param(r, name); given {
			params[name] = value
		}
	}
	return fencing.Device{Name: r.ID, Agent: r.Type, Params: params}.FixesOnePlugForMany()
}

// HasDeviceFor says whether any fence device is configured for a node.
func (s *State) HasDeviceFor(node string) bool {
	return slices.ContainsFunc(s.Config.Policy.Resources, func(r policy.Resource) bool { return r.Class == "stonith" && CanTarget(&r, node) })
}

func param(r *policy.Resource, name string) (string, bool) {
	for _, set := range r.Params {
		for _, p := range set.Pairs {
			if p.Name == name && !p.NoValue {
				return p.Value, true
			}
		}
	}
	return "", false
}

// Lacks says whether the last failure of a resource on the node was "not installed", and it has not run there since.
func (n *Node) Lacks(name string) bool {
	h := n.History[name]
	if h == nil || h.Last != nil {
		return false
	}
	failure, failed := h.Records[lastFailureID(name)]
	return failed && failure.RC == 5
}

// OthersAtWork are the nodes that could fence this one: none can confirm its own fencing.
func (s *State) OthersAtWork(name string) []string {
	var out []string
	for _, other := range mapkeys.Sorted(s.Nodes) {
		if other != name && s.Nodes[other].Phase == PhaseMember {
			out = append(out, other)
		}
	}
	return out
}
