package signin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/telemetry"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

const (
	day = 24 * time.Hour
	// maxTracked and maxWarnings limit the memory, and the size of a node's report in the log.
	maxTracked, maxWarnings = 2000, 10
)

// usage records the last use of a credential on this node.
type usage struct {
	telemetry.Expiry
	issued, used time.Time
	remedy       string
	key          string // of a client certificate
	token        *token
}

// notice is how long before the expiry the warning starts.
func (u usage) notice() time.Duration { return min(u.At.Sub(u.issued)/3, 30*day) }

// usages holds the credentials that clients have presented to this node, by ID.
type usages struct {
	mu  sync.Mutex
	all map[string]usage
}

func (us *usages) record(u usage) {
	us.mu.Lock()
	defer us.mu.Unlock()
	if _, known := us.all[u.ID]; known || len(us.all) < maxTracked {
		u.used = time.Now()
		us.all[u.ID] = u
	}
}

func (us *usages) recordCertificate(c state.Certificate) {
	us.record(usage{
		Expiry: telemetry.Expiry{Kind: "certificate", Name: c.Name, ID: c.ID(), At: time.UnixMilli(c.Expires)},
		issued: time.UnixMilli(c.At), key: c.Key, remedy: "replace it with 'crm access issue'",
	})
}

// recordToken ignores browser sessions and tokens that last a day or less, which are meant to expire.
func (us *usages) recordToken(t *token) {
	if issued, expires := time.Unix(t.Issued, 0), time.Unix(t.Expires, 0); t.Issued != 0 && expires.Sub(issued) > day {
		us.record(usage{
			Expiry: telemetry.Expiry{Kind: "token", Name: t.Who, ID: t.Session[:min(len(t.Session), 8)], At: expires},
			issued: issued, token: t, remedy: "replace it with 'crm access token'",
		})
	}
}

// inUse returns the credentials in use, ordered by expiry, and forgets the others. A credential is no longer
// in use if it is revoked or idle, or if its holder has not used it since receiving a newer one.
func (s *Server) inUse(now time.Time) []usage {
	st := s.cfg.Cluster.State()
	newestCertificate, newestToken := map[string]int64{}, map[string]int64{}
	for _, c := range st.Certificates {
		if c.Revoked == 0 {
			newestCertificate[c.Name] = max(newestCertificate[c.Name], c.At)
		}
	}
	s.usages.mu.Lock()
	defer s.usages.mu.Unlock()
	for _, u := range s.usages.all {
		if u.token != nil {
			newestToken[u.Name] = max(newestToken[u.Name], u.issued.UnixMilli())
		}
	}
	maps.DeleteFunc(s.usages.all, func(_ string, u usage) bool {
		revoked, newest := st.Certificates[u.key].Revoked != 0, newestCertificate[u.Name]
		if t := u.token; t != nil {
			revoked, newest = st.SignedOut(t.Who, t.Session, t.Term, t.Index), newestToken[u.Name]
		}
		replaced := newest > max(u.used.UnixMilli(), u.issued.UnixMilli())
		return revoked || replaced || now.Sub(u.used) > min(max(u.notice(), time.Hour), 8*day)
	})
	out := slices.Collect(maps.Values(s.usages.all))
	if leaf := s.site.leaf.Load(); leaf != nil {
		out = append(out, usage{
			Expiry: telemetry.Expiry{Kind: "certificate", Name: "the HTTPS server", ID: siteCertificateFile, At: leaf.NotAfter},
			// ACME clients renew when a third of the lifetime is left, so the warning starts at a sixth.
			issued: leaf.NotBefore.Add(leaf.NotAfter.Sub(leaf.NotBefore) / 2), remedy: "renew it in " + s.site.dir,
		})
	}
	slices.SortFunc(out, func(a, b usage) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.ID, b.ID)) })
	return out
}

// Expiries lists the certificates and tokens in use on this node.
func (s *Server) Expiries() []telemetry.Expiry {
	return lists.Map(s.inUse(time.Now()), func(u usage) telemetry.Expiry { return u.Expiry })
}

// ExpiryWarnings reports the credentials in use that expire soon or have expired.
func (s *Server) ExpiryWarnings(now time.Time) (out fault.List) {
	for _, u := range s.inUse(now) {
		verb := "expires"
		if !now.Before(u.At) {
			verb = "expired"
		}
		if u.At.Sub(now) < u.notice() && len(out) < maxWarnings {
			text := fmt.Sprintf("%s %s of %s is in use and %s at %s: %s", u.Kind, u.ID, u.Name, verb, when(u.At), u.remedy)
			out = append(out, fault.Fault{Code: fault.CredentialExpiring, Object: u.ID, Text: text})
		}
	}
	return out
}
