package daemon_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestNamesFollowChecksAndLeases(t *testing.T) {
	var sick atomic.Bool
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if sick.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer service.Close()
	n, listen, dns, port := newNode(t, "n1"), freeAddress(t), freeAddress(t), service.Listener.Addr().(*net.TCPAddr).Port
	formOf(t, n)
	text := fmt.Sprintf(`
options { fencing-enabled = false }
coordination {
  listen = [%q]
  dns    = [%q]
  domain = "prod.internal"
}
resource "process" "web" {
  command = "tail -f /dev/null --pid %d"
  check "http" {
    port       = %d
    interval   = "500ms"
    fail-after = 1
    pass-after = 1
    on-fail    = "ignore"
  }
}`, listen, dns, n.cmd.Process.Pid, port)
	if _, err := n.client.Commit(t.Context(), api.Candidate{Documents: []state.Document{{Name: "test.hcl", Text: text}}}); err != nil {
		t.Fatal(err)
	}
	resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, dns)
	}}
	awaitName := func(name, want string) {
		t.Helper()
		n.until(name+" at "+want, func(*api.Status) bool {
			addresses, err := resolver.LookupHost(t.Context(), name+".prod.internal.")
			if failure, ok := err.(*net.DNSError); ok && failure.IsNotFound {
				return want == "nothing"
			}
			return strings.Join(addresses, " ") == want
		})
	}
	call := func(method, path, body string) string {
		t.Helper()
		request, _ := http.NewRequest(method, "http://"+listen+path, strings.NewReader(body))
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s %s %v", path, answer.Status, text, err)
		}
		return strings.TrimSpace(string(text))
	}

	status := n.until("a status", func(*api.Status) bool { return true })
	own := netip.MustParseAddrPort(status.Cluster.Members[0].Addresses[0]).Addr().String()
	awaitName("web", own)
	if _, all, err := resolver.LookupSRV(t.Context(), "", "", "web.prod.internal."); len(all) != 1 || int(all[0].Port) != port {
		t.Errorf("the services are %v: %v", all, err)
	}
	if got, want := call("GET", "/names/web", ""), fmt.Sprintf(`{"name":"web","endpoints":[{"address":%q,"port":%d,"weight":1,"node":"n1"}]}`, own, port); got != want {
		t.Errorf("HTTP says %s, want %s", got, want)
	}
	sick.Store(true)
	awaitName("web", "nothing")
	sick.Store(false)
	awaitName("web", own)

	encoded := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	call("POST", "/v3/lease/grant", `{"ID": 7, "TTL": 600}`)
	call("POST", "/v3/kv/put", fmt.Sprintf(`{"key": %q, "value": %q, "lease": 7}`, encoded("/names/shop/a"), encoded(`{"address": "192.0.2.7"}`)))
	awaitName("shop", "192.0.2.7")
	call("POST", "/v3/lease/revoke", `{"ID": 7}`)
	awaitName("shop", "nothing")
}
