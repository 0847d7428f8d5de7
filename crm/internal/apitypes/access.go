package apitypes

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/access/refusals"
	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
)

// Refusal is a request that a node has refused, perhaps several times.
type Refusal = refusals.Record

// Refusals are those of all members, the oldest first.
type Refusals struct {
	Refusals []Refusal         `json:"refusals"`
	Sessions []Refusal         `json:"sessions,omitempty"` // the links and tokens that were made
	Missing  map[string]string `json:"missing,omitempty"`  // why a node gave none
}

// Role is how much a person may do. Each one includes those before it.
type Role string

// The built-in roles.
const (
	RoleLook      Role = "look"      // status, history, explanations and plans of imagined events
	RoleOperate   Role = "operate"   // start, stop, move and clean up; standby and maintenance
	RoleConfigure Role = "configure" // read and change the configuration
	RoleAll       Role = "all"       // membership, manual fencing, backups and credentials
)

// Person is a caller who is no member of the cluster: a local user, or somebody who has
// shown a client certificate or signed in by a link.
type Person struct {
	Name   string   `json:"name"`              // in the audit: "alice@n1", "alice (certificate)"
	User   string   `json:"user,omitempty"`    // the local account, for acl_user blocks
	Groups []string `json:"groups,omitempty"`  // its groups, for acl_group blocks
	Roles  []string `json:"roles,omitempty"`   // built-in roles and acl_role blocks that a credential grants
	AtMost Role     `json:"at-most,omitempty"` // a link may be worth less than its maker's rights
	Site   bool     `json:"site,omitempty"`    // the certificate of another site
}

// Rights lists the permissions of a user.
type Rights struct {
	Name      string   `json:"name"`
	Role      Role     `json:"role"`                // the highest that holds for everything; "": none
	Resources []string `json:"resources,omitempty"` // may be operated beyond that, with what they contain; sorted

	// Verbs are single commands that Pacemaker's permissions allow beyond that, such as
	// "resource stop", with their objects; "*" is all of them.
	Verbs map[string][]string `json:"verbs,omitempty"`

	// Groups are those of a local user, as the daemon has found them.
	Groups []string `json:"groups,omitempty"`

	// Site allows the exchange between two sites, and includes no role.
	Site bool `json:"site,omitempty"`
}

// Has says whether a role holds for everything.
func (r Rights) Has(role Role) bool { return rights.Includes(string(r.Role), string(role)) }

// MayOperate says whether a resource may be started, stopped, moved and cleaned up.
func (r Rights) MayOperate(resource string) bool {
	return r.Has(RoleOperate) || slices.Contains(r.Resources, resource)
}

// AccessList says who may do what by the acl blocks and by valid certificates.
type AccessList struct {
	Enforced bool     `json:"enforced"`
	Note     string   `json:"note,omitempty"` // why the acl blocks are not
	Holders  []Holder `json:"holders"`
}

// Holder is a local user or group with the permissions that its block gives, an acl_role with
// those that it gives to a credential, or a certificate with those that it has now.
type Holder struct {
	Kind  string   `json:"kind"`            // user, group, role or certificate
	Roles []string `json:"roles,omitempty"` // as written
	Rights
}
