// Package grant computes a user's API permissions from the acl blocks and client certificates in the current
// cluster state.
package grant

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// RightsOf is what a person may do under the configuration in force, as this node knows it. It
// needs no quorum, and is cheap.
func (a *ACLs) RightsOf(st *state.State, p apitypes.Person) apitypes.Rights {
	if slices.Contains(p.Roles, string(apitypes.RoleAll)) { // root never waits for the text to be read
		return In(rights.Table{}, p)
	}
	return In(a.of(&st.Config), p)
}

// In is what a person may do by a table.
func In(t rights.Table, p apitypes.Person) apitypes.Rights {
	g := t.Of(rights.Holder{User: p.User, Groups: p.Groups, Roles: p.Roles, AtMost: string(p.AtMost)})
	return apitypes.Rights{Name: p.Name, Role: apitypes.Role(g.Role), Resources: g.Resources, Verbs: g.Verbs, Groups: p.Groups, Site: p.Site}
}

// ACLs are the acl blocks in force. The text is read once for each configuration.
type ACLs struct {
	mu    sync.Mutex
	from  *policy.Config
	table rights.Table
}

func (a *ACLs) of(c *state.Config) rights.Table {
	if !c.Cluster.ACLs {
		return rights.Table{}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.from != c.Policy {
		a.from, a.table = c.Policy, DecodeStored(c.Documents).Rights()
	}
	return a.table
}

// DecodeStored reads a text for its acl blocks, which depend on no node and no agent.
func DecodeStored(docs []state.Document) *config.Decoded {
	dec, _ := config.Decode(apitypes.SetOf(docs), config.Options{NoLints: true, Former: func(string, string) bool { return true }})
	return dec
}

// Enforces says whether the acl blocks of the next configuration count.
func Enforces(now *state.Config, next *policy.Config) bool {
	return config.ACLsEnabled(next) && !health.AclsWait(now)
}

// List says who may do what by the acl blocks and by valid certificates.
func (a *ACLs) List(st *state.State) *apitypes.AccessList {
	c := st.Config
	out, table := &apitypes.AccessList{Enforced: c.Cluster.ACLs, Holders: []apitypes.Holder{}}, a.of(&c)
	if !out.Enforced {
		table = DecodeStored(c.Documents).Rights()
		if out.Note = "enable-acl is not true, so root is the only local user with access"; health.AclsWait(&c) {
			out.Note = health.AclsWaitText
		}
	}
	add := func(kind, name string, written, roles []string) {
		out.Holders = append(out.Holders, apitypes.Holder{Kind: kind, Roles: written, Rights: In(table, apitypes.Person{Name: name, Roles: roles})})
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
	out.Holders = append(out.Holders, a.certificateHolders(st)...)
	return out
}

// certificateHolders are the valid certificates by name. Those with equal names and roles count once.
func (a *ACLs) certificateHolders(st *state.State) []apitypes.Holder {
	var out []apitypes.Holder
	for _, c := range st.Certificates {
		if CertificateInfo(c).State == "valid" {
			out = append(out, apitypes.Holder{Kind: "certificate", Roles: c.RoleNames(), Rights: a.RightsOf(st, apitypes.Person{Name: c.Name, Roles: c.Roles, Site: c.Site})})
		}
	}
	order := func(a, b apitypes.Holder) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), slices.Compare(a.Roles, b.Roles))
	}
	slices.SortFunc(out, order)
	return slices.CompactFunc(out, func(a, b apitypes.Holder) bool { return order(a, b) == 0 })
}

// Differs says whether enable-acl or the acl blocks differ, other than by resources that a role
// no longer names: deleting a resource takes it out of roles.
func Differs(old, next *config.Decoded) bool {
	sameRole := func(a, b config.ACLRole) bool {
		return a.Name == b.Name && slices.Equal(a.Permissions, b.Permissions) &&
			!slices.ContainsFunc(b.Operate, func(name string) bool { return !slices.Contains(a.Operate, name) })
	}
	sameSubject := func(a, b config.ACLSubject) bool {
		return a.Name == b.Name && a.Account == b.Account && a.Group == b.Group && slices.Equal(a.Roles, b.Roles)
	}
	return config.ACLsEnabled(old.Policy) != config.ACLsEnabled(next.Policy) || !paired(old.Roles, next.Roles, sameRole) || !paired(old.Users, next.Users, sameSubject)
}

// paired says whether two lists of uniquely named blocks match, in any order.
func paired[T any](old, next []T, same func(a, b T) bool) bool {
	return len(old) == len(next) && !slices.ContainsFunc(next, func(b T) bool {
		return !slices.ContainsFunc(old, func(a T) bool { return same(a, b) })
	})
}

// CertificateInfo describes a certificate of the state.
func CertificateInfo(c state.Certificate) apitypes.CertificateInfo {
	info := apitypes.CertificateInfo{ID: c.ID(), Name: c.Name, Roles: c.RoleNames(), State: "valid", Expires: time.UnixMilli(c.Expires).UTC(), Author: c.Author}
	if c.Revoked != 0 {
		info.State = "revoked"
	} else if !time.Now().Before(info.Expires) {
		info.State = "expired"
	}
	return info
}

// Lacking is the code of a request for which the caller lacks a right.
const Lacking finding.Code = "right-lacking"

// Codes explains the findings of this package.
var Codes = []finding.Explanation{
	{Code: Lacking, Meaning: "The request needs a higher role than the caller has.", Remedy: "Root, or any user with the role all, can grant the role in an acl block or with a new certificate or link. 'crm access whoami' shows your permissions."},
}
