package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Rights are what a person may do.
type Rights struct {
	Name      string   `json:"name"`
	Role      Role     `json:"role"`                // the highest that holds for everything; "": none
	Resources []string `json:"resources,omitempty"` // may be operated beyond that, with what they contain; sorted

	// Verbs are single commands that Pacemaker's permissions allow beyond that, such as
	// "resource stop", with their objects; "*" is all of them.
	Verbs map[string][]string `json:"verbs,omitempty"`

	// Groups are those of a local user, as the daemon has found them.
	Groups []string `json:"groups,omitempty"`
}

// Has says whether a role holds for everything.
func (r Rights) Has(role Role) bool { return rights.Includes(string(r.Role), string(role)) }

// MayOperate says whether a resource may be started, stopped, moved and cleaned up.
func (r Rights) MayOperate(resource string) bool {
	return r.Has(RoleOperate) || slices.Contains(r.Resources, resource)
}

// RightsOf is what a person may do under the configuration in force, as this node knows it. It
// needs no quorum, and is cheap.
func (s *Server) RightsOf(p Person) Rights {
	if slices.Contains(p.Roles, string(RoleAll)) { // root never waits for the text to be read
		return rightsIn(rights.Table{}, p)
	}
	return rightsIn(s.acls.of(&s.backend.State().Config), p)
}

func rightsIn(t rights.Table, p Person) Rights {
	g := t.Of(rights.Holder{User: p.User, Groups: p.Groups, Roles: p.Roles, AtMost: string(p.AtMost)})
	return Rights{Name: p.Name, Role: Role(g.Role), Resources: g.Resources, Verbs: g.Verbs, Groups: p.Groups}
}

// compiledACLs are the acl blocks in force. The text is read once for each configuration.
type compiledACLs struct {
	mu    sync.Mutex
	from  *policy.Config
	table rights.Table
}

func (a *compiledACLs) of(c *state.Config) rights.Table {
	if !c.Cluster.ACLs {
		return rights.Table{}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.from != c.Policy {
		a.from, a.table = c.Policy, decodeStored(c.Documents).Rights()
	}
	return a.table
}

// decodeStored reads a text for its acl blocks, which depend on no node and no agent.
func decodeStored(docs []state.Document) *config.Decoded {
	dec, _ := config.Decode(setOf(docs), config.Options{NoLints: true, Former: anyNode})
	return dec
}

// The first release stored enable-acl = true and let nobody in. Invariant: neither an upgrade
// nor an unrelated change opens the cluster to the users of such a text. Its acl blocks count
// from the change that switches the option on.

// aclsWait says whether enable-acl is on and was never switched on under a version that enforces it.
func aclsWait(c *state.Config) bool { return !c.Cluster.ACLs && config.ACLsEnabled(c.Policy) }

const aclsWaitText = "enable-acl was set under a version that did not enforce it, so the acl blocks grant nothing yet: " +
	"review them with 'crm access list', then run 'crm configure property enable-acl=false' and the same with true"

// enforcesACLs says whether the acl blocks of the next configuration count.
func enforcesACLs(now *state.Config, next *policy.Config) bool {
	return config.ACLsEnabled(next) && !aclsWait(now)
}

func (s *Server) getWhoami(r *http.Request) (any, error) {
	p, _ := PersonOf(r.Context())
	return s.RightsOf(p), nil
}

// Whoami is who the daemon takes the caller for, and what they may do.
func (c *Client) Whoami(ctx context.Context) (*Rights, error) {
	return call[Rights](ctx, c, http.MethodGet, "whoami", nil)
}

// AccessList says who may do what by the acl blocks and by valid certificates.
type AccessList struct {
	Enforced bool     `json:"enforced"`
	Note     string   `json:"note,omitempty"` // why the acl blocks are not
	Holders  []Holder `json:"holders"`
}

// Holder is a local user or group with the rights that its block gives, an acl_role with
// those that it gives to a credential, or a certificate with those that it has now.
type Holder struct {
	Kind  string   `json:"kind"`            // user, group, role or certificate
	Roles []string `json:"roles,omitempty"` // as written
	Rights
}

func (s *Server) getAccess(*http.Request) (any, error) {
	st := s.backend.State()
	c := st.Config
	out, table := &AccessList{Enforced: c.Cluster.ACLs, Holders: []Holder{}}, s.acls.of(&c)
	if !out.Enforced {
		table = decodeStored(c.Documents).Rights()
		if out.Note = "enable-acl is not true, so root is the only local user with access"; aclsWait(&c) {
			out.Note = aclsWaitText
		}
	}
	add := func(kind, name string, written, roles []string) {
		out.Holders = append(out.Holders, Holder{Kind: kind, Roles: written, Rights: rightsIn(table, Person{Name: name, Roles: roles})})
	}
	for _, name := range mapkeys.Sorted(table.Users) {
		add("user", name, table.Users[name], table.Users[name])
	}
	for _, name := range mapkeys.Sorted(table.Groups) {
		add("group", name, table.Groups[name], table.Groups[name])
	}
	for _, name := range mapkeys.Sorted(table.Roles) {
		g := table.Roles[name]
		out.Holders = append(out.Holders, Holder{Kind: "role", Rights: Rights{Name: name, Role: Role(g.Role), Resources: g.Resources, Verbs: g.Verbs}})
	}
	out.Holders = append(out.Holders, s.certificateHolders(st)...)
	return out, nil
}

// certificateHolders are the valid certificates by name. Those with equal names and roles count once.
func (s *Server) certificateHolders(st *state.State) []Holder {
	var out []Holder
	for _, c := range st.Certificates {
		if certificateInfo(c).State == "valid" {
			out = append(out, Holder{Kind: "certificate", Roles: c.Roles, Rights: s.RightsOf(Person{Name: c.Name, Roles: c.Roles})})
		}
	}
	order := func(a, b Holder) int { return cmp.Or(cmp.Compare(a.Name, b.Name), slices.Compare(a.Roles, b.Roles)) }
	slices.SortFunc(out, order)
	return slices.CompactFunc(out, func(a, b Holder) bool { return order(a, b) == 0 })
}

// Access says who may do what by the acl blocks and by valid certificates.
func (c *Client) Access(ctx context.Context) (*AccessList, error) {
	return call[AccessList](ctx, c, http.MethodGet, "access", nil)
}
