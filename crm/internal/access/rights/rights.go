package rights

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// The built-in roles. Each includes those before it.
const (
	Look      = "look"
	Operate   = "operate"
	Configure = "configure"
	All       = "all"
)

// BuiltIn lists the built-in roles, weakest first.
var BuiltIn = []string{Look, Operate, Configure, All}

// Every stands for all objects in [Grant.Verbs].
const Every = "*"

// Includes says whether one built-in role is at least another. Other names include nothing,
// and are included in nothing.
func Includes(role, other string) bool {
	needed := slices.Index(BuiltIn, other)
	return needed >= 0 && slices.Index(BuiltIn, role) >= needed
}

// Grant is what a role allows, or all roles of a person together.
type Grant struct {
	Role      string              // the built-in role that holds for everything; "": none
	Resources []string            // may be operated; sorted, with what they contain
	Verbs     map[string][]string // single commands, such as "resource stop", with their objects
}

// Add widens a grant by another, which it leaves unchanged.
func (g *Grant) Add(other Grant) {
	if !Includes(g.Role, other.Role) && other.Role != "" {
		g.Role = other.Role
	}
	g.Resources = union(g.Resources, other.Resources)
	for verb, objects := range other.Verbs {
		if g.Verbs == nil {
			g.Verbs = map[string][]string{}
		}
		g.Verbs[verb] = union(g.Verbs[verb], objects)
	}
}

func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// Operating is the grant of "operate = [names]": to look at everything, and to operate the
// resources and jobs with these names, their members, and the members of the tags among them.
func Operating(names []string, c *policy.Config) Grant {
	if len(names) == 0 {
		return Grant{}
	}
	named := lists.Set(names)
	for _, tag := range c.Tags {
		if slices.Contains(names, tag.ID) {
			for _, member := range tag.Members {
				named[member] = true
			}
		}
	}
	found := slices.DeleteFunc(slices.Clone(names), func(name string) bool { // jobs are not in c
		return slices.ContainsFunc(c.Tags, func(t policy.Tag) bool { return t.ID == name })
	})
	for r := range static.All(c.Resources) {
		if named[r.ID] {
			for part := range static.Parts(r) {
				found = append(found, part.ID)
			}
		}
	}
	return Grant{Role: Look, Resources: union(found, nil)}
}

// Table is what the acl blocks of a configuration say. The zero value knows the built-in
// roles, and gives them to nobody.
type Table struct {
	Roles         map[string]Grant    // the acl_role blocks
	Users, Groups map[string][]string // the roles of local accounts
}

// Holder is who asks.
type Holder struct {
	User   string
	Groups []string
	Roles  []string // of a credential
	AtMost string   // a built-in role; "": no limit
}

// Of is what somebody may do.
func (t Table) Of(h Holder) Grant {
	names := slices.Concat(h.Roles, t.Users[h.User])
	for _, group := range h.Groups {
		names = append(names, t.Groups[group]...)
	}
	var g Grant
	for _, name := range names {
		if slices.Contains(BuiltIn, name) {
			g.Add(Grant{Role: name})
		} else {
			g.Add(t.Roles[name])
		}
	}
	return g.limited(h.AtMost)
}

// limited applies a limit, and drops what the role includes anyway. The answer to a command
// tells about the whole cluster, so single commands count only for who may look.
func (g Grant) limited(atMost string) Grant {
	switch {
	case g.Role == "", atMost != "" && !slices.Contains(BuiltIn, atMost):
		return Grant{}
	case Includes(g.Role, atMost):
		return Grant{Role: atMost}
	case Includes(g.Role, Operate):
		return Grant{Role: g.Role}
	}
	return g
}
