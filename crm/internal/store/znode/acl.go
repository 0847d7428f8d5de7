package znode

import (
	"crypto/sha1"
	"encoding/base64"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// The schemes by which a caller is known.
const (
	ByAddress     = "ip"
	ByPassword    = "digest"
	ByCertificate = "x509"
	BySASL        = "sasl"
)

var (
	anyone      = zkwire.ID{Scheme: "world", Name: "anyone"}
	openACL     = []zkwire.ACL{{Perms: zkwire.MayAll, ID: anyone}}
	readOnlyACL = []zkwire.ACL{{Perms: zkwire.MayRead, ID: anyone}}
)

// Who is all that a connection has shown itself to be.
type Who []zkwire.ID

// Digest is the identity of USER:PASSWORD. The protocol prescribes its hash.
func Digest(credentials []byte) zkwire.ID {
	user, _, _ := strings.Cut(string(credentials), ":")
	sum := sha1.Sum(credentials)
	return zkwire.ID{Scheme: ByPassword, Name: user + ":" + base64.StdEncoding.EncodeToString(sum[:])}
}

// May says whether an ACL gives one of some rights.
func (w Who) May(perms zkwire.Perms, acl []zkwire.ACL) bool {
	return slices.ContainsFunc(acl, func(a zkwire.ACL) bool {
		return a.Perms&perms != 0 && (a.ID == anyone || slices.ContainsFunc(w, func(id zkwire.ID) bool { return matches(id, a.ID) }))
	})
}

func matches(id, entry zkwire.ID) bool {
	if id.Scheme != ByAddress || entry.Scheme != ByAddress {
		return id == entry
	}
	address, _ := netip.ParseAddr(id.Name) // a server has written it
	return network(entry.Name).Contains(address)
}

// network reads an address, with or without the length of a prefix. A wrong one is not valid, and contains nothing.
func network(text string) netip.Prefix {
	if a, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(a, a.BitLen())
	}
	p, _ := netip.ParsePrefix(text)
	return p
}

// ValidID says whether a znode's ACL can name an identity.
func ValidID(id zkwire.ID) bool {
	switch id.Scheme {
	case ByAddress:
		return network(id.Name).IsValid()
	case ByPassword:
		return strings.Count(strings.TrimRight(id.Name, ":"), ":") == 1
	case BySASL: // a user, or a Kerberos principal NAME[/HOST]@REALM
		name, realm, isPrincipal := strings.Cut(id.Name, "@")
		return !isPrincipal || strings.Count(name, "/") <= 1 && !strings.ContainsAny(realm, "/@")
	case ByCertificate:
		return strings.Contains(id.Name, "=")
	}
	return id == anyone
}

// ParseACL reads one entry in the form of ZooKeeper's shell. A digest must have a hash, so that neither a password
// nor the mask of a listing is stored by mistake.
func ParseACL(text string) (entry zkwire.ACL, valid bool) {
	scheme, rest, _ := strings.Cut(text, ":")
	last := strings.LastIndexByte(rest, ':')
	if last <= 0 || len(text) > 1024 {
		return entry, false
	}
	entry.ID = zkwire.ID{Scheme: scheme, Name: rest[:last]}
	for _, letter := range rest[last+1:] {
		i := strings.IndexRune("cdrwa", letter)
		if i < 0 {
			return entry, false
		}
		entry.Perms |= []zkwire.Perms{zkwire.MayCreate, zkwire.MayDelete, zkwire.MayRead, zkwire.MayWrite, zkwire.MayAdmin}[i]
	}
	_, encoded, _ := strings.Cut(entry.Name, ":")
	hash, err := base64.StdEncoding.DecodeString(encoded)
	return entry, entry.Perms != 0 && ValidID(entry.ID) && (scheme != ByPassword || err == nil && len(hash) == sha1.Size)
}

// maxACL bounds what "auth" can make of one request.
const maxACL = 1 << 16

// resolve makes the ACL that a request means, or nil. The scheme "auth" stands for all that the caller has proven.
func (w Who) resolve(asked []zkwire.ACL, allowSASL bool) (acl []zkwire.ACL) {
	if slices.Equal(asked, openACL) {
		return openACL
	}
	proven := slices.DeleteFunc(slices.Clone(w), func(id zkwire.ID) bool { return id.Scheme == ByAddress })
	seen := map[zkwire.ACL]bool{}
	for _, a := range asked {
		switch {
		case seen[a]:
		case ValidID(a.ID) && (allowSASL || a.Scheme != BySASL):
			acl = append(acl, a)
		case a.Scheme == "auth" && len(proven) > 0 && len(acl) < maxACL:
			for _, id := range proven {
				acl = append(acl, zkwire.ACL{Perms: a.Perms, ID: id})
			}
		default:
			return nil
		}
		seen[a] = true
	}
	return acl
}

// Masked is what stands for the hash of a password where it may not be seen.
const Masked = ":x"

// Mask hides the hashes of passwords.
func Mask(acl []zkwire.ACL) []zkwire.ACL {
	acl = slices.Clone(acl)
	for i, a := range acl {
		if user, _, _ := strings.Cut(a.Name, ":"); a.Scheme == ByPassword {
			acl[i].Name = user + Masked
		}
	}
	return acl
}
