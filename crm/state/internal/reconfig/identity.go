package reconfig

import (
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// Identity returns the keys by which a renamed resource is recognised: its agent with all
// parameters, and each path, device, address or unit that it names.
func Identity(r *policy.Resource, c *policy.Config) []string {
	var out, all []string
	r = static.Expanded(r, c)
	for _, p := range static.Written(r.Params) {
		all = append(all, p.Name+"="+p.Value)
		out = append(out, Marks(p.Name, p.Value)...)
	}
	slices.Sort(all)
	return append(out, tree.Agent(r, c)+" "+strings.Join(all, "\n"))
}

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

// SameButForNames reports whether two resources have the same agents with the same parameters.
// Members that keep their name may have other parameters.
func SameButForNames(a *policy.Resource, inA *policy.Config, b *policy.Resource, inB *policy.Config) bool {
	if a.Kind != b.Kind || len(a.Children) != len(b.Children) {
		return false
	}
	if a.Kind == policy.Primitive {
		return a.ID == b.ID || callOf(a, inA) == callOf(b, inB)
	}
	return slices.EqualFunc(a.Children, b.Children, func(x, y policy.Resource) bool { return SameButForNames(&x, inA, &y, inB) })
}

// callOf is the agent of a primitive with all its parameters.
func callOf(r *policy.Resource, c *policy.Config) string {
	keys := Identity(r, c)
	return keys[len(keys)-1]
}

// FormerNames returns the old names, by the new ones, of the primitives that keep their agent and parameters under
// another name. Without parameters nothing says that two are the same service.
func FormerNames(last, next *policy.Config) map[string]string {
	only := func(c, other *policy.Config) map[string][]string { // by call
		common, names := map[string]bool{}, map[string][]string{}
		tree.EachResource(other, func(r *policy.Resource) { common[r.ID] = true })
		tree.EachResource(c, func(r *policy.Resource) {
			if r.Kind == policy.Primitive && !common[r.ID] && (len(r.Params) > 0 || r.Class == "systemd") {
				call := callOf(r, c)
				names[call] = append(names[call], r.ID)
			}
		})
		return names
	}
	gone, former := only(last, next), map[string]string{}
	for call, added := range only(next, last) {
		if len(added) == 1 && len(gone[call]) == 1 {
			former[added[0]] = gone[call][0]
		}
	}
	return former
}

// SameMembers reports whether two groups or clones have members of the same names. Only then does a
// rename remove nothing that runs, so that a maintenance can go on.
func SameMembers(a, b *policy.Resource) bool {
	return len(a.Children) > 0 && slices.EqualFunc(a.Children, b.Children, func(x, y policy.Resource) bool { return x.ID == y.ID })
}
