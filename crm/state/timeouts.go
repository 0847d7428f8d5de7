package state

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// timeoutCorrected are the resources of which an operation ran out of time and has another
// timeout in the next configuration. Like a corrected parameter, that calls for another
// try: fixing a mistyped timeout brings the service back without a cleanup.
func timeoutCorrected(from *State, next *policy.Config) []string {
	last := from.Config.Policy
	if last == nil {
		return nil
	}
	olds, _ := index(last)
	nexts, _ := index(next)
	names := map[string]bool{}
	for _, n := range from.Nodes {
		for rsc, h := range n.History {
			name := BaseName(rsc)
			was, is := olds[name], nexts[name]
			if was == nil || is == nil || names[name] {
				continue
			}
			for _, r := range h.Records {
				if r.Status == policy.OpTimeout && timeoutText(was, last, r.Operation) != timeoutText(is, next, r.Operation) {
					names[name] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// timeoutText is the timeout of an operation as it is written, with the resource or as a default.
func timeoutText(r *policy.Resource, c *policy.Config, operation string) string {
	for _, op := range expanded(r, c).Operations.List {
		if text := attribute(op, "timeout"); op.Name == operation && text != "" {
			return text
		}
	}
	for _, set := range c.OpDefaults {
		for _, p := range set.Pairs {
			if p.Name == "timeout" {
				return p.Value
			}
		}
	}
	return ""
}
