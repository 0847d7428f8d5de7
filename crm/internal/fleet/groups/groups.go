// Package groups resolves node selectors, as used by commands such as "crm run", to cluster members.
//
// The selector @all matches every node, and @up, @voters, @standby and @failed match nodes by their state.
// @NAME matches the nodes that run the resource NAME, or the resources with that tag. @NAME=VALUE matches
// nodes by attribute, and a pattern such as web* matches them by name.
//
// Witnesses, which only vote and run no resources, are never selected.
package groups

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/nodeset"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Builtin are the groups that every cluster has. They hide a resource of the same name.
var Builtin = []string{"@all", "@up", "@voters", "@standby", "@failed"}

// Resolve is [Source.Resolve] for a caller who has made no run, so that @failed is empty.
func Resolve(expr string, st *state.State, c apitypes.Cluster) ([]string, error) {
	return Source{State: st, Cluster: c}.Resolve(expr)
}

// Source is where groups come from.
type Source struct {
	State   *state.State
	Cluster apitypes.Cluster
	Failed  []string // where the caller's last run has failed
}

// Resolve returns the members that a node set names, in the order of [nodeset.Compare]. An unknown name
// and an empty set are errors, of the type *apitypes.Error.
func (s Source) Resolve(expr string) ([]string, error) {
	names, err := nodeset.Parse(expr, s.meaning)
	switch {
	case errors.As(err, new(*apitypes.Error)):
		return nil, err
	case err != nil:
		return nil, apitypes.Errorf(apitypes.BadRequest, "%v", err)
	case len(names) == 0:
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s currently contains no nodes", plain.Line(expr, 80))
	}
	return names, nil
}

func (s Source) meaning(word string) ([]string, error) {
	switch word {
	case "@all":
		return s.all(), nil
	case "@up":
		return s.members(func(m apitypes.Member) bool { return m.State == "up" }), nil
	case "@voters":
		return s.members(func(m apitypes.Member) bool { return m.Voter }), nil
	case "@standby":
		values := s.attribute("standby")
		return s.members(func(m apitypes.Member) bool { return policy.IsTrue(values[m.Name]) }), nil
	case "@failed":
		return s.members(func(m apitypes.Member) bool { return slices.Contains(s.Failed, m.Name) }), nil
	}
	group, isGroup := strings.CutPrefix(word, "@")
	if !isGroup {
		return s.named(word)
	}
	if name, value, is := strings.Cut(group, "="); is {
		return s.having(name, value)
	}
	return s.running(group)
}

func (s Source) members(which func(apitypes.Member) bool) (names []string) {
	for _, m := range s.Cluster.Members {
		if !m.Witness && which(m) {
			names = append(names, m.Name)
		}
	}
	return names
}

func (s Source) all() []string { return s.members(func(apitypes.Member) bool { return true }) }

func (s Source) named(pattern string) ([]string, error) {
	names := s.members(func(m apitypes.Member) bool { matches, _ := path.Match(pattern, m.Name); return matches })
	switch {
	case len(names) > 0:
		return names, nil
	case slices.ContainsFunc(s.Cluster.Members, func(m apitypes.Member) bool { return m.Name == pattern }):
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s is a witness and cannot run commands or resources", pattern)
	}
	return nil, unknown("node", pattern, s.all())
}

func (s Source) having(attribute, value string) ([]string, error) {
	values := s.attribute(attribute)
	if names := s.members(func(m apitypes.Member) bool { has, is := values[m.Name]; return is && has == value }); len(names) > 0 {
		return names, nil
	}
	var known []string
	for has := range maps.Values(values) {
		known = append(known, attribute+"="+has)
	}
	return nil, unknown("node with", attribute+"="+value, known)
}

// attribute has the values of a node attribute, by node. One that lasts until a reboot comes first.
// Sets that depend on a rule do not count.
func (s Source) attribute(name string) map[string]string {
	values := map[string]string{}
	for node, attrs := range policy.NodeAttributes(s.State.Effective(lookup.Time(s.State.Clock))) {
		if value, is := attrs[name]; is {
			values[node] = value
		}
	}
	for _, node := range s.State.Nodes {
		if value, is := node.Attributes[name]; is {
			values[node.Name] = value
		}
	}
	return values
}

func (s Source) running(name string) ([]string, error) {
	config := s.State.Config.Policy
	resources := state.ExpandTags(config, []string{name})
	if !slices.ContainsFunc(resources, func(r string) bool { return state.FindResource(config, r) != nil }) {
		known := slices.Clone(Builtin)
		state.EachResource(config, func(r *policy.Resource) { known = append(known, "@"+r.ID) })
		for _, tag := range config.Tags {
			known = append(known, "@"+tag.ID)
		}
		return nil, unknown("group", "@"+name, known)
	}
	return s.members(func(m apitypes.Member) bool {
		return slices.ContainsFunc(resources, func(r string) bool { return lookup.RunsOn(s.State, r, m.Name) })
	}), nil
}

func unknown(kind, given string, known []string) error {
	text := "there is no " + kind + " " + plain.Line(given, 80)
	if near := nearest.Name(given, known); near != "" && near != given {
		text += ": did you mean " + plain.Line(near, 80) + "?"
	}
	return apitypes.Errorf(apitypes.NoSuch, "%s", text)
}
