package replicated

import (
	"strings"
	"testing"
)

type addressed struct{ Cluster }

func (addressed) ServiceAddresses(string) []string { return []string{"192.0.2.7", "192.0.2.8"} }

func TestAServerHasToListenAtItsServiceAddresses(t *testing.T) {
	i := Instance{Cluster: addressed{}, Name: "db"}
	for _, c := range []struct{ now, next, want string }{
		{"*", "0.0.0.0", ""},
		{"db.example.org", "192.0.2.7, 192.0.2.8", ""},
		{"localhost,192.0.2.1", "*", "clients cannot connect at 192.0.2.7, 192.0.2.8,"},
		{"::", "192.0.2.7", "after the server's next start clients will be unable to connect at 192.0.2.8,"},
	} {
		if got := i.NotServing(c.now, c.next, "more"); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
