package auth

import (
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// Origin is the way in which a client has reached the store.
type Origin int

// The origins.
const (
	Network          Origin = iota // a client port on the network
	Loopback                       // a listen address
	SpaceCertificate               // the cluster's port, with a certificate that lacks the role all
	Administrator                  // the control socket or the cluster's port, with the role all
)

// Credentials identify the sender of a request.
type Credentials struct {
	Origin Origin
	Name   string // of a verified certificate
	Token  string // not verified yet
}

// Access is what a client may do. The zero value permits nothing.
type Access struct {
	Name   string   // of the user or certificate
	Login  Login    // of a valid token, even if authentication is disabled
	Roles  []string // of the user
	Root   bool     // everything is permitted
	Tenant bool     // the client uses spaces, and its leases are private

	guest  bool // all keys outside the tenants' spaces are permitted
	state  *State
	spaces []settings.Space
}

// Access authenticates a client.
func (s *State) Access(c Credentials, spaces []settings.Space) (Access, error) {
	a := Access{Name: c.Name, state: s, spaces: spaces}
	if c.Token != "" && (c.Origin == Network || c.Origin == Loopback) {
		a.Login, _ = s.Login(c.Token)
	}
	switch {
	case c.Origin == Administrator, c.Origin == Loopback && !s.Enabled:
		return Access{Root: true, Login: a.Login}, nil
	case c.Origin == SpaceCertificate:
		a.Tenant = true
		return a, nil
	case !s.Enabled:
		// As in etcd, everything is open, unless there are tenants. A client that could manage users could then read their keys.
		a.Root = !slices.ContainsFunc(spaces, hasTenants)
		a.Tenant = slices.ContainsFunc(spaces, a.listedIn)
		if a.guest = !a.Tenant; a.Root || a.Tenant || a.Login.User == "" {
			return a, nil
		}
		a.Name = a.Login.User // a user keeps the access that it has while authentication is enabled
	case c.Token != "":
		if a.Name = a.Login.User; a.Name == "" {
			return Access{}, rpctypes.ErrGRPCInvalidAuthToken
		}
	case c.Name == "":
		return Access{}, rpctypes.ErrGRPCUserEmpty
	}
	a.Roles, a.Tenant = s.Users[a.Name].Roles, slices.ContainsFunc(spaces, a.listedIn)
	a.Root = slices.Contains(a.Roles, Root) && (c.Token != "" || !a.Tenant) // a tenant's certificate never manages users
	return a, nil
}

func hasTenants(s settings.Space) bool { return len(s.Clients) > 0 }

func (a Access) listedIn(s settings.Space) bool {
	return a.Name != "" && slices.Contains(s.Clients, a.Name)
}

// May reports whether the client may read or write all keys of a range, which is given as in a [Permission].
func (a Access) May(mode Mode, key, end []byte) bool {
	wanted := Permission{mode, key, end}
	reserved := func(s settings.Space) bool { return hasTenants(s) && prefixRange(s.Prefix).overlaps(wanted) }
	return a.Root || a.guest && !slices.ContainsFunc(a.spaces, reserved) || wanted.coveredBy(a.grants)
}

// grants yields the client's spaces and the permissions of its roles.
func (a Access) grants(yield func(Permission) bool) {
	for _, s := range a.spaces {
		if a.listedIn(s) && !yield(prefixRange(s.Prefix)) {
			return
		}
	}
	for _, role := range a.Roles {
		for _, p := range a.state.Permissions(role) {
			if !yield(p) {
				return
			}
		}
	}
}

// Owner is the name that is recorded in the client's leases. Only the leases of tenants have an owner.
func (a Access) Owner() string {
	if a.Tenant {
		return a.Name
	}
	return ""
}
