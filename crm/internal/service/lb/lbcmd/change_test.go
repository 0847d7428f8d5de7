package lbcmd

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// directedAs is the socket of a daemon that accepts every change, and describes its virtual servers as vs.
func directedAs(t *testing.T, vs ...api.VirtualServer) string {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: l, Config: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var answer any = api.Change{Changed: true, Text: "it is done"}
		if r.Method == http.MethodGet {
			answer = vs
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(answer)
	})}}
	server.Start()
	t.Cleanup(server.Close)
	return socket
}

func TestOnlyAChangeInForceSucceeds(t *testing.T) {
	var all sync.WaitGroup
	for _, c := range []struct {
		vs  api.VirtualServer
		why string
	}{
		{api.VirtualServer{}, ""},
		{api.VirtualServer{Director: "n1", Counted: true}, ""},
		{api.VirtualServer{Director: "n1", Silent: "it is lost"}, "it is lost"},
		{api.VirtualServer{Director: "n1", Counted: true, Status: balance.Status{Damage: "the table was changed"}}, "the table was changed"},
	} {
		socket := directedAs(t, c.vs)
		for _, verb := range []string{"drain", "ready", "weight"} {
			all.Go(func() {
				var said strings.Builder
				a := &console.App{}
				a.Socket, a.Out, a.Err, a.Yes = socket, &said, &said, true
				err := setServer(t.Context(), a, "lb", "app1", verb, api.ServerRequest{})
				want := "it is done"
				if c.why != "" {
					want = "recorded, but not in effect"
				}
				if !strings.Contains(said.String(), want) || (err == nil) != (c.why == "") || err != nil && !strings.Contains(err.Error(), c.why) {
					t.Errorf("%s with %+v: %q, %v", verb, c.vs, said.String(), err)
				}
			})
		}
	}
	all.Wait()
}

func TestADrainThatTimesOutNamesTheOtherVirtualServers(t *testing.T) {
	using := func(name string) api.VirtualServer {
		return api.VirtualServer{
			Resource: name, Director: "n1", Counted: true, Settings: []api.ManualRule{{ID: "drain-http-app1"}},
			Status: balance.Status{Servers: []balance.ServerStatus{{Server: balance.Server{Name: "app1"}, Connections: 1}}},
		}
	}
	var said strings.Builder
	a := &console.App{}
	a.Socket, a.Err, a.Wait = directedAs(t, using("http"), using("https")), &said, 1
	if err := awaitDrained(t.Context(), a, "http", "app1"); err == nil || !strings.Contains(said.String(), "'crm lb drain https app1") {
		t.Errorf("%q, %v", said.String(), err)
	}
}
