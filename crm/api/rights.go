package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// RightsOf is what a person may do under the configuration in force, as this node knows it. It
// needs no quorum, and is cheap.
func (s *Server) RightsOf(p apitypes.Person) apitypes.Rights {
	if slices.Contains(p.Roles, string(apitypes.RoleAll)) { // root never waits for the text to be read
		return rightsIn(rights.Table{}, p)
	}
	return rightsIn(s.acls.of(&s.backend.State().Config), p)
}

func rightsIn(t rights.Table, p apitypes.Person) apitypes.Rights {
	g := t.Of(rights.Holder{User: p.User, Groups: p.Groups, Roles: p.Roles, AtMost: string(p.AtMost)})
	return apitypes.Rights{Name: p.Name, Role: apitypes.Role(g.Role), Resources: g.Resources, Verbs: g.Verbs, Groups: p.Groups}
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
	dec, _ := config.Decode(apitypes.SetOf(docs), config.Options{NoLints: true, Former: anyNode})
	return dec
}

// enforcesACLs says whether the acl blocks of the next configuration count.
func enforcesACLs(now *state.Config, next *policy.Config) bool {
	return config.ACLsEnabled(next) && !health.AclsWait(now)
}

func (s *Server) getWhoami(r *http.Request) (any, error) {
	p, _ := PersonOf(r.Context())
	return s.RightsOf(p), nil
}

// Whoami is who the daemon takes the caller for, and what they may do.
func (c *Client) Whoami(ctx context.Context) (*apitypes.Rights, error) {
	return call[apitypes.Rights](ctx, c, http.MethodGet, "whoami", nil)
}

func (s *Server) getAccess(*http.Request) (any, error) {
	st := s.backend.State()
	c := st.Config
	out, table := &apitypes.AccessList{Enforced: c.Cluster.ACLs, Holders: []apitypes.Holder{}}, s.acls.of(&c)
	if !out.Enforced {
		table = decodeStored(c.Documents).Rights()
		if out.Note = "enable-acl is not true, so root is the only local user with access"; health.AclsWait(&c) {
			out.Note = health.AclsWaitText
		}
	}
	add := func(kind, name string, written, roles []string) {
		out.Holders = append(out.Holders, apitypes.Holder{Kind: kind, Roles: written, Rights: rightsIn(table, apitypes.Person{Name: name, Roles: roles})})
	}
	for _, name := range mapkeys.Sorted(table.Users) {
		add("user", name, table.Users[name], table.Users[name])
	}
	for _, name := range mapkeys.Sorted(table.Groups) {
		add("group", name, table.Groups[name], table.Groups[name])
	}
	for _, name := range mapkeys.Sorted(table.Roles) {
		g := table.Roles[name]
		out.Holders = append(out.Holders, apitypes.Holder{Kind: "role", Rights: apitypes.Rights{Name: name, Role: apitypes.Role(g.Role), Resources: g.Resources, Verbs: g.Verbs}})
	}
	out.Holders = append(out.Holders, s.certificateHolders(st)...)
	return out, nil
}

// certificateHolders are the valid certificates by name. Those with equal names and roles count once.
func (s *Server) certificateHolders(st *state.State) []apitypes.Holder {
	var out []apitypes.Holder
	for _, c := range st.Certificates {
		if certificateInfo(c).State == "valid" {
			out = append(out, apitypes.Holder{Kind: "certificate", Roles: c.Roles, Rights: s.RightsOf(apitypes.Person{Name: c.Name, Roles: c.Roles})})
		}
	}
	order := func(a, b apitypes.Holder) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), slices.Compare(a.Roles, b.Roles))
	}
	slices.SortFunc(out, order)
	return slices.CompactFunc(out, func(a, b apitypes.Holder) bool { return order(a, b) == 0 })
}

// Access says who may do what by the acl blocks and by valid certificates.
func (c *Client) Access(ctx context.Context) (*apitypes.AccessList, error) {
	return call[apitypes.AccessList](ctx, c, http.MethodGet, "access", nil)
}
