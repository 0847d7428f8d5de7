package api

import (
	"context"
	"net/http"
	"slices"
)

// roles are the built-in ones, weakest first.
var roles = []Role{RoleLook, RoleOperate, RoleConfigure, RoleAll}

// Rights are what a person may do.
type Rights struct {
	Name      string   `json:"name"`
	Role      Role     `json:"role"`                // the highest that holds for everything; "": none
	Resources []string `json:"resources,omitempty"` // may be operated beyond that, with what they contain; sorted
}

// Has says whether a role holds for everything.
func (r Rights) Has(role Role) bool {
	needed := slices.Index(roles, role)
	return needed >= 0 && slices.Index(roles, r.Role) >= needed
}

// MayOperate says whether a resource may be started, stopped, moved and cleaned up.
func (r Rights) MayOperate(resource string) bool {
	return r.Has(RoleOperate) || slices.Contains(r.Resources, resource)
}

// RightsOf is what a person may do under the configuration in force. It is cheap.
func (s *Server) RightsOf(p Person) Rights { return builtInRights(p) }

func builtInRights(p Person) Rights {
	r := Rights{Name: p.Name}
	for _, role := range roles {
		if slices.Contains(p.Roles, string(role)) {
			r.Role = role
		}
	}
	if p.AtMost != "" && r.Has(p.AtMost) {
		r.Role = p.AtMost
	}
	return r
}

func (s *Server) getWhoami(r *http.Request) (any, error) {
	p, _ := PersonOf(r.Context())
	return s.RightsOf(p), nil
}

// Whoami is who the daemon takes the caller for, and what they may do.
func (c *Client) Whoami(ctx context.Context) (*Rights, error) {
	return call[Rights](ctx, c, http.MethodGet, "whoami", nil)
}
