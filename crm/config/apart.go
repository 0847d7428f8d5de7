package config

import "github.com/holdfast-ha/holdfast/policy"

// Apart returns a test of whether the second of two primitives may run on another node than the first, and
// on that one alone: it is not cloned, and no group or mandatory colocation ties them.
func Apart(c *policy.Config) func(primitive, other string) bool {
	ties, cloned := tiesOf(c), map[string]bool{}
	for _, r := range fullResources(c) {
		cloned[r.id] = r.cloned
	}
	return func(primitive, other string) bool { return !cloned[other] && !ties.place.same(primitive, other) }
}

// MountPoints returns the directories on which resources mount file systems, by primitive.
func MountPoints(c *policy.Config) map[string]string {
	out := map[string]string{}
	for _, m := range mountsOf(c) {
		out[m.id] = m.directory
	}
	return out
}

// NeverTogether returns a test of whether a mandatory colocation keeps two primitives on different nodes.
func NeverTogether(c *policy.Config) func(a, b string) bool {
	ties, top := tiesOf(c), map[string]string{}
	for _, r := range fullResources(c) {
		top[r.id] = r.top
	}
	return func(a, b string) bool { return ties.apart[pairOf(top[a], top[b])] }
}
