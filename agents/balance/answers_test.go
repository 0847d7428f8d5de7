package balance

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// Whatever a server answers, it is failed with one line that says why.
func TestBadAnswersAreExplained(t *testing.T) {
	gigabyte := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		for range 1 << 14 {
			if _, err := w.Write(make([]byte, 1<<16)); err != nil {
				return
			}
		}
	})
	for _, c := range []struct {
		check, want string
		start       func(*httptest.Server)
	}{
		{"http port=8080 tls=true", "certificate", (*httptest.Server).StartTLS},
		{"http port=8080 body=ready", "ready", (*httptest.Server).Start},
		{"tcp port=8081", "connection refused", (*httptest.Server).Start},
	} {
		t.Run(c.want, func(t *testing.T) {
			n := newNetwork(t, false)
			web := &httptest.Server{Listener: n.servers.listen(n.ip("in", 9), 8080), Config: &http.Server{Handler: gigabyte, ErrorLog: log.New(io.Discard, "", 0)}}
			c.start(web)
			defer web.Close()
			lb := newNode(t, newCluster(), with("server", "a=10.0.1.9", "checks", c.check+" fail-after=1 interval=1m timeout=1m")).start()
			lb.await(Failed)
			reason := lb.status().Servers[0].Reason
			if t.Log(reason); !strings.Contains(reason, c.want) || len(reason) > 400 {
				t.Errorf("want a short reason with %q", c.want)
			}
		})
	}
}
