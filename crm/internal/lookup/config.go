package lookup

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Touches says whether what is set for a resource counts for any of the parts: they are within
// it, or it is one of them.
func Touches(c *policy.Config, name string, parts map[string]bool) bool {
	for part := range static.Parts(state.FindResource(c, name)) {
		if parts[part.ID] {
			return true
		}
	}
	return false
}

func FenceDevices(st *state.State) map[string]bool {
	devices := map[string]bool{}
	for _, r := range st.Config.Policy.Resources {
		devices[r.ID] = r.Class == "stonith"
	}
	return devices
}

// Relatives are a resource and what it is a member of, the outer ones first.
func Relatives(c *policy.Config, r *policy.Resource) []*policy.Resource {
	return static.Read(c).Path(r.ID)
}

// CloneOf is the clone that a resource is, or is part of, or "".
func CloneOf(c *policy.Config, name string) string {
	if top := static.Read(c).Top(name); top != nil && top.Kind == policy.Clone {
		return top.ID
	}
	return ""
}

// FollowersOfRole are the resources that must run with the promoted instance of a primitive's clone.
func FollowersOfRole(c *policy.Config, primitive string) map[string]bool {
	followers := map[string]bool{}
	for _, k := range c.Constraints {
		x := k.Colocation
		if x == nil || x.Score != "INFINITY" || x.NodeAttribute != "" || x.WithRole != string(policy.RolePromoted) && x.WithRole != "Master" {
			continue
		}
		if state.Descendants(state.FindResource(c, x.With))[primitive] {
			maps.Copy(followers, state.Descendants(state.FindResource(c, x.Resource)))
		}
	}
	return followers
}

// Notifies reports whether the instances of the clone around a resource may be notified of each other's changes.
func Notifies(c *policy.Config, name string) bool {
	view := static.Read(c)
	top := view.Top(name)
	return top != nil && top.Kind == policy.Clone && view.Meta(top, "notify").May(policy.IsTrue)
}

// Promotable says whether a resource is, or is part of, what has instances that lead.
func Promotable(c *policy.Config, name string) bool {
	view := static.Read(c)
	top := view.Top(name)
	return view.Promotable(top) || top != nil && top.Kind == policy.Bundle
}

// Colocated says whether a mandatory colocation ties two resources, or their groups, to each other.
func Colocated(c *policy.Config, a, b string) bool {
	view := static.Read(c)
	first, second := state.Descendants(view.Top(a)), state.Descendants(view.Top(b))
	return slices.ContainsFunc(c.Constraints, func(k policy.Constraint) bool {
		x := k.Colocation
		return x != nil && x.Score == "INFINITY" && (first[x.Resource] && second[x.With] || first[x.With] && second[x.Resource])
	})
}

// FollowsPromoted is the clone with whose promoted role a resource, or its group, must run, or "".
func FollowsPromoted(c *policy.Config, name string) string {
	for _, con := range c.Constraints {
		with := con.Colocation
		if with == nil || with.WithRole != string(policy.RolePromoted) || strings.TrimPrefix(with.Score, "+") != "INFINITY" {
			continue
		}
		if r := state.FindResource(c, with.Resource); r != nil && state.Descendants(r)[name] {
			return CloneOf(c, with.With)
		}
	}
	return ""
}
