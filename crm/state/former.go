package state

import (
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Mark is what a parameter's value names: an address, device, path or unit in the one
// form that it has however it was written, or "" where it names none of these.
func Mark(parameter, value string) string {
	if prefix, err := netip.ParsePrefix(value); err == nil {
		value = prefix.Addr().String()
	}
	if ip, err := netip.ParseAddr(value); err == nil {
		return ip.Unmap().String()
	}
	switch {
	case path.IsAbs(value):
		return path.Clean(value)
	case parameter == "unit":
		return strings.TrimSuffix(value, ".service")
	case strings.ContainsAny(value, "/.:"), strings.HasPrefix(value, "UUID="), strings.HasPrefix(value, "LABEL="):
		return value
	}
	return ""
}

// Marks are what a parameter's value names, as [Mark] has it. A command line also names each path in
// it but those of the system's own programs, which many have in common.
func Marks(parameter, value string) []string {
	whole := Mark(parameter, value)
	if whole == "" {
		return nil
	}
	marks := []string{whole}
	words := strings.Fields(value)
	if len(words) < 2 {
		return marks
	}
	for _, word := range words {
		if _, given, ok := strings.Cut(word, "="); ok { // --data=/var/lib/app
			word = given
		}
		word = strings.Trim(word, `"'`)
		if program := path.Dir(word); path.IsAbs(word) && word != "/" && !slices.Contains([]string{"/bin", "/sbin", "/usr/bin", "/usr/sbin"}, program) {
			marks = append(marks, path.Clean(word))
		}
	}
	return marks
}

// Former is a running resource that still holds a mark which its configuration no longer
// gives it.
type Former struct {
	Resource string // the primitive
	Node     string
}

// FormerOwners finds, for each wanted mark, the resources that still hold it from their
// last start although they are no longer configured with it.
func (s *State) FormerOwners(c *policy.Config, wanted map[string]bool) map[string][]Former {
	out := map[string][]Former{}
	for _, node := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[node]
		if n.Phase == PhaseDown {
			continue
		}
		var instances []string // few or none of all that have a history
		for instance, h := range n.History {
			if h.wasGiven(wanted) {
				instances = append(instances, instance)
			}
		}
		slices.Sort(instances)
		for _, instance := range instances {
			h := n.History[instance]
			for _, name := range mapkeys.Sorted(h.Last.Params) {
				for _, mark := range Marks(name, h.Last.Params[name]) {
					if !wanted[mark] || !h.mayRun(instance) || speaksOf(c, BaseName(instance), mark) {
						continue
					}
					if f := (Former{BaseName(instance), node}); !slices.Contains(out[mark], f) {
						out[mark] = append(out[mark], f)
					}
				}
			}
		}
	}
	return out
}

// wasGiven says whether a resource was started last with one of some marks.
func (h *ResourceHistory) wasGiven(marks map[string]bool) bool {
	if h.Last == nil {
		return false
	}
	for name, value := range h.Last.Params {
		if slices.ContainsFunc(Marks(name, value), func(mark string) bool { return marks[mark] }) {
			return true
		}
	}
	return false
}

// speaksOf says whether a primitive that stays is configured with a mark.
func speaksOf(c *policy.Config, name, mark string) bool {
	r := FindResource(c, name)
	if r == nil || Removing(r) {
		return false
	}
	for _, set := range expanded(r, c).Params {
		for _, p := range set.Pairs {
			if slices.Contains(Marks(p.Name, p.Value), mark) {
				return true
			}
		}
	}
	return false
}
