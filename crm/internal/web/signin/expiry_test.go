package signin

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestCredentialsInUseWarnBeforeTheyExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		warns := func(want string) {
			t.Helper()
			if got := strings.Join(c.n1.ExpiryWarnings(time.Now()).Sentences(), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		cert, record := c.certificate()
		c.do(state.Command{AddCertificate: record})
		ask(c.n1, "GET /v1/status", cert)
		warns("")
		time.Sleep(45 * time.Minute)
		warns("of bob is in use and expires at 2000-01-01 01:00:00 UTC")
		if unused := c.n2.Expiries(); len(unused) > 0 {
			t.Errorf("n2 has no clients, but lists %v", unused)
		}

		_, renewed := c.certificate()
		c.do(state.Command{AddCertificate: renewed})
		warns("")
		time.Sleep(30 * time.Minute)
		ask(c.n1, "GET /v1/status", cert) // the client still has the old certificate
		warns("of bob is in use and expired")
		time.Sleep(2 * time.Hour)
		warns("")

		for _, x := range []struct {
			lifetime time.Duration
			want     string
		}{{12 * time.Hour, ""}, {30 * day, "of grafana is in use and expires"}} {
			token := must(c.n2.SignSession(api.Person{Name: "grafana"}, api.Credential{Who: "grafana", Expires: time.Now().Add(x.lifetime)}))
			time.Sleep(x.lifetime * 3 / 4)
			ask(c.n1, "GET /v1/status", "Authorization: Bearer "+token)
			warns(x.want)
		}
	})
}
