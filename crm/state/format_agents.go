package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// agentFormat says that resources of some kind need a log format, because older programs could not
// probe or stop them, or would run them in another way. An empty field matches all.
type agentFormat struct {
	format      uint64
	class, name string
	params      []string // any of these is given
}

var agentFormats = []agentFormat{
	{format: 8, class: "lsb"},
	{format: 8, class: "service"},
	{format: 8, class: "holdfast", name: "postgres"},
	{format: 8, class: "holdfast", name: "mariadb"},
	{format: 8, class: "holdfast", name: "virtual_server"},
	{format: 8, class: "holdfast", name: "vip", params: []string{"routes", "rules", "mac", "namespace", "track-interfaces", "link-wait", "announce-every"}},
	{format: 9, class: "holdfast", name: "track"},
}

func (a agentFormat) matches(r *policy.Resource) bool {
	given := func(name string) bool { _, ok := tree.Param(r, name); return ok }
	return a.class == r.Class && (a.name == "" || a.name == r.Type) && (a.params == nil || slices.ContainsFunc(a.params, given))
}

// agentsFormat returns the log format that the resources and templates of a configuration need.
func agentsFormat(c *policy.Config) uint64 {
	format := uint64(1)
	if c == nil {
		return format
	}
	look := func(r *policy.Resource) {
		r = tree.Expanded(r, c)
		for _, a := range agentFormats {
			if a.matches(r) {
				format = max(format, a.format)
			}
		}
		// Before format 8, a health check is taken for a plain monitor.
		if slices.ContainsFunc(r.Operations.List, func(op policy.Op) bool { return op.Check() != "" }) {
			format = max(format, 8)
		}
	}
	tree.Each(c.Resources, look)
	tree.Each(c.Templates, look)
	return format
}
