package state

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Limits of people's credentials, which every member keeps in memory and in each snapshot.
const (
	MaxCertificates = 1000                // including revoked ones, until they expire
	MaxSession      = 30 * 24 * time.Hour // how long a session may last, and a sign-out is kept

	maxSignOutsOf = 32 // single sessions of one person
)

// Certificate is a person's client certificate. A removed node can still sign certificates,
// so only this record grants anything: name, roles and expiry are not read from the certificate.
type Certificate struct {
	Key     string   `json:"key,omitempty"` // SHA-256 of the public key, in hex
	Name    string   `json:"name,omitempty"`
	Roles   []string `json:"roles,omitempty"`
	Expires int64    `json:"expires,omitempty"` // Unix milliseconds, as are the other times
	Author  string   `json:"author,omitempty"`
	At      int64    `json:"at,omitempty"`
	Revoked int64    `json:"revoked,omitempty"`

	// Site marks a certificate for the exchange between two sites. It is not among Roles, because an acl_role may have any name.
	Site bool `json:"site,omitempty"`
}

const accessFormat = settings.AccessFormat

func (r *RestoreBackup) hasSiteCertificate() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(r.Certificates)), func(c Certificate) bool { return c.Site })
}

// countRevocation counts every command that can take access away, including the renewal of a certificate with other roles.
func (t *transition) countRevocation() {
	c := t.c
	if c.Log >= accessFormat && (c.RevokeCertificates != nil || c.AddCertificate != nil || c.EndSessions != nil || c.SetConfig != nil || c.RestoreBackup != nil) {
		t.s.Revocations++
	}
}

// RoleNames returns the roles as people specify them.
func (c Certificate) RoleNames() []string {
	if c.Site {
		return []string{"site"}
	}
	return c.Roles
}

// ID is the start of the key's hash, by which people tell certificates of one name apart.
func (c Certificate) ID() string { return c.Key[:min(len(c.Key), 12)] }

// RevokeCertificates revokes certificates for good.
type RevokeCertificates struct {
	Keys []string `json:"keys,omitempty"`
}

// EndSessions ends one session of a person, all of a person's, or with neither field everybody's.
// It covers the links that lead to them.
type EndSessions struct {
	Who     string `json:"who,omitempty"`
	Session string `json:"session,omitempty"`
}

// SignOut is an applied EndSessions.
type SignOut struct {
	EndSessions
	Index uint64 `json:"index,omitempty"`
	Term  uint64 `json:"term,omitempty"`
	At    int64  `json:"at,omitempty"`
}

// SignedOut says whether a session was ended. term and index are those of the state that its
// issuer had. They order it against sign-outs, since the clocks of nodes may differ.
func (s *State) SignedOut(who, session string, term, index uint64) bool {
	return slices.ContainsFunc(s.SignOuts, func(o SignOut) bool {
		if o.Session != "" {
			return o.Session == session && o.Who == who
		}
		return (o.Who == "" || o.Who == who) && (term < o.Term || index < o.Index)
	})
}

// addCertificate replaces the record of a key that is renewed, and drops expired records.
func (t *transition) addCertificate(issued *Certificate) *Refusal {
	c := *issued
	all := clone(t.s.Certificates)
	maps.DeleteFunc(all, func(_ string, old Certificate) bool { return old.Expires < t.c.clusterTime() })
	old, renewed := all[c.Key]
	switch {
	case c.Key == "" || c.Name == "":
		return refuse(Invalid, "a certificate needs a key and a name")
	case old.Revoked != 0:
		return refuse(Conflict, "this key was revoked with the certificate %s of %s: generate a new key", old.ID(), old.Name)
	case renewed && old.Name != c.Name:
		return refuse(Conflict, "this key belongs to the certificate %s of %s: generate a new key", old.ID(), old.Name)
	case !renewed && len(all) >= MaxCertificates:
		return refuse(Conflict, "a cluster keeps at most %d certificates, including revoked ones until they expire", MaxCertificates)
	}
	c.Author, c.At, c.Revoked = t.c.By, t.c.clusterTime(), 0
	all[c.Key] = c
	t.s.Certificates = all
	t.audit(AuditRecord{Action: AuditCredential}, "issued the certificate %s to %s, with the roles %s", c.ID(), c.Name, strings.Join(c.RoleNames(), ", "))
	return nil
}

func (t *transition) revokeCertificates(r *RevokeCertificates) *Refusal {
	for _, key := range r.Keys {
		c, known := t.s.Certificates[key]
		if !known {
			return refuse(NoSuch, "there is no certificate %.12s", key)
		}
		if c.Revoked == 0 {
			c.Revoked = max(t.c.clusterTime(), 1)
			t.putCertificate(c)
			t.audit(AuditRecord{Action: AuditCredential}, "revoked the certificate %s of %s", c.ID(), c.Name)
		}
	}
	return nil
}

var certificatesBackup = backupPart{
	save:    func(from, saved *State) { saved.Certificates = from.Certificates },
	propose: func(saved *State, r *RestoreBackup) { r.Certificates = saved.Certificates },
	restore: (*transition).restoreCertificates,
}

// restoreCertificates adds the certificates of a backup that the cluster does not know. A
// revocation holds, whichever side has it.
func (t *transition) restoreCertificates(r *RestoreBackup) {
	for _, key := range mapkeys.Sorted(r.Certificates) {
		c := r.Certificates[key]
		if now, known := t.s.Certificates[key]; c.Key == key && c.Expires >= t.c.clusterTime() && (!known || now.Revoked == 0 && c.Revoked != 0) {
			t.putCertificate(c)
		}
	}
}

func (t *transition) putCertificate(c Certificate) {
	if t.once("certificates") {
		t.s.Certificates = clone(t.s.Certificates)
	}
	t.s.Certificates[c.Key] = c
}

// endSessions keeps the list short without reviving a session: a person with too many
// single sign-outs is signed out everywhere.
func (t *transition) endSessions(e *EndSessions) *Refusal {
	if e.Session != "" && e.Who == "" {
		return refuse(Invalid, "a session requires a user name")
	}
	next, singles := SignOut{EndSessions: *e, Index: t.s.Index, Term: t.s.Term, At: t.c.clusterTime()}, 0
	for _, o := range t.s.SignOuts {
		if o.Who == e.Who && o.Session != "" {
			singles++
		}
	}
	if singles >= maxSignOutsOf {
		next.Session = ""
	}
	const margin = 24 * time.Hour // for clocks that differ
	t.s.SignOuts = append(slices.DeleteFunc(slices.Clone(t.s.SignOuts), func(o SignOut) bool {
		covered := next.Who == "" || next.Who == o.Who && (next.Session == "" || next.Session == o.Session)
		return covered || o.At < t.c.clusterTime()-(MaxSession+margin).Milliseconds()
	}), next)
	// Anybody who may look can sign out, and must not push the changes of others out of the audit.
	text, n := "ended the sessions of "+cmp.Or(next.Who, "everybody"), len(t.s.Audit)
	if e.Session == "" && (n == 0 || t.s.Audit[n-1].What != text) {
		t.audit(AuditRecord{Action: AuditCredential}, "%s", text)
	}
	return nil
}
