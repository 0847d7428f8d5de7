package api

import (
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// withMembers adds the members that have no node block to a configuration that has some. The
// engine's check would say of them that they do not exist.
func withMembers(c *policy.Config, members []string) *policy.Config {
	if len(c.Nodes) == 0 {
		return c
	}
	all := *c
	all.Nodes = slices.Clone(c.Nodes)
	for _, name := range members {
		if !slices.ContainsFunc(all.Nodes, func(n policy.Node) bool { return n.Name == name }) {
			all.Nodes = append(all.Nodes, policy.Node{ID: name, Name: name})
		}
	}
	return &all
}
