package api

import (
	"context"
	"net/http"
)

// Role is how much a person may do. Each one includes those before it.
type Role string

// The built-in roles.
const (
	RoleLook      Role = "look"      // status, history, explanations and plans of imagined events
	RoleOperate   Role = "operate"   // start, stop, move and clean up; standby and maintenance
	RoleConfigure Role = "configure" // read and change the configuration
	RoleAll       Role = "all"       // membership, fencing by hand, backups and credentials
)

// Person is a caller who is no member of the cluster: a local user, or somebody who has
// shown a client certificate or signed in by a link.
type Person struct {
	Name   string   `json:"name"`              // in the audit: "alice@n1", "alice (certificate)"
	User   string   `json:"user,omitempty"`    // the local account, for acl_user blocks
	Groups []string `json:"groups,omitempty"`  // its groups, for acl_group blocks
	Roles  []string `json:"roles,omitempty"`   // built-in roles and acl_role blocks that a credential grants
	AtMost Role     `json:"at-most,omitempty"` // a link may be worth less than its maker's rights
}

// WithPerson says who makes the requests of a context. The caller has authenticated them.
func WithPerson(ctx context.Context, p Person) context.Context {
	return context.WithValue(ctx, peerKey{}, peer{kind: UserCaller, person: func() Person { return p }})
}

// PersonOf returns who makes a request, unless that is a member or nobody known.
func PersonOf(ctx context.Context) (Person, bool) {
	if p, _ := ctx.Value(peerKey{}).(peer); p.person != nil {
		return p.person(), true
	}
	return Person{}, false
}

// Handler answers the routes of the API for the person in a request's context.
func (s *service) Handler() http.Handler { return s.http.Handler }
