package witness

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// TestWhatAMemberMayAskOverTheNetwork joins a node, an observer and a witness to a real
// cluster, and asks its node for every route with each one's certificate.
func TestWhatAMemberMayAskOverTheNetwork(t *testing.T) {
	node, _ := cluster(t, "rights")
	seen, err := node.Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	address := seen.Members[0].Addresses[0]
	for _, who := range []struct {
		kind  api.Caller
		place daemon.Place
	}{
		{api.NodeCaller, daemon.Place{Node: "n2"}},
		{api.ObserverCaller, daemon.Place{Node: "o1", Observer: true}},
		{api.WitnessCaller, daemon.Place{Node: "w1", Witness: true}},
	} {
		who.place.StateDir, who.place.Addresses, who.place.Version = filepath.Join(t.TempDir(), "s"), []string{freeAddress(t)}, "test"
		token, err := identity.ParseToken(token(t, node))
		if err != nil {
			t.Fatal(err)
		}
		id, err := daemon.JoinCluster(t.Context(), who.place, token)
		if err != nil {
			t.Fatal(err)
		}
		client := withCertificate(t, id, address)
		for _, r := range api.Routes() {
			status, text := request(t, client, r.Pattern)
			if refused := status == http.StatusForbidden; refused == slices.Contains(r.Callers, who.kind) {
				t.Errorf("%s asked by a %s: %d %s", r.Pattern, who.kind, status, text)
			}
		}
	}
}

// TestANodeAsksAnother: a member's question is answered about the machine that is asked, and
// says which secret it lacks.
func TestANodeAsksAnother(t *testing.T) {
	node, _ := cluster(t, "asks")
	seen, err := node.Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	token, err := identity.ParseToken(token(t, node))
	if err != nil {
		t.Fatal(err)
	}
	id, err := daemon.JoinCluster(t.Context(), daemon.Place{StateDir: filepath.Join(t.TempDir(), "s"), Node: "n2", Addresses: []string{freeAddress(t)}, Version: "test"}, token)
	if err != nil {
		t.Fatal(err)
	}
	client := api.NewNodeClient("n1", func(ctx context.Context) (net.Conn, error) { return dial(ctx, id, seen.Members[0].Addresses[0]) })
	t.Cleanup(client.Close)
	vip := agents.Spec{Class: agents.BuiltIn, Type: "vip"}
	got, err := client.Check(t.Context(), []precheck.Question{
		{Resource: "a", Agent: vip, Timeout: 5 * time.Second, Params: map[string]string{"ip": "10.0.0.320"}},
		{Resource: "b", Agent: vip, Timeout: 5 * time.Second, Params: map[string]string{"ip": secretref.Ref("where")}},
	}, 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	if got[0].Code != agents.ErrConfigured || len(got[1].Missing) != 1 || got[1].Missing[0].Name != "where" {
		t.Errorf("answered %+v", got)
	}
}

// dial connects as a member does.
func dial(ctx context.Context, id *identity.Identity, address string) (net.Conn, error) {
	all := func(string, []byte) error { return nil }
	return (&tls.Dialer{Config: id.ClientTLS("http/1.1", all)}).DialContext(ctx, "tcp", address)
}

// withCertificate is a client that shows a member's certificate, as curl could.
func withCertificate(t *testing.T, id *identity.Identity, address string) *http.Client {
	t.Helper()
	transport := &http.Transport{DialTLSContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx, id, address) }}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

func request(t *testing.T, client *http.Client, pattern string) (int, string) {
	t.Helper()
	method, path, _ := strings.Cut(pattern, " ")
	req, err := http.NewRequestWithContext(t.Context(), method, "https://n1"+strings.NewReplacer("{", "", "}", "").Replace(path), http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}
