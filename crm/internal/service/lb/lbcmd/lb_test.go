package lbcmd

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

func TestADamagedTableShowsInThefirstLine(t *testing.T) {
	vs := api.VirtualServer{Resource: "web_lb", Director: "n1", Status: balance.Status{Good: 3, Damage: "the table was removed"}}
	if first, _, _ := strings.Cut(virtualServerText(vs, time.Now()), "\n"); !strings.HasSuffix(first, "on n1  not balancing as configured") {
		t.Error(first)
	}
}

func TestServersThatNoClientReachesShowInThefirstLine(t *testing.T) {
	vs := api.VirtualServer{Director: "n1", Status: balance.Status{Good: 3, Servers: []balance.ServerStatus{{Silent: true}, {}, {Silent: true}}}}
	if first, _, _ := strings.Cut(virtualServerText(vs, time.Now()), "\n"); !strings.HasSuffix(first, "3 of 3 servers good, but clients get no answer from 2 of the servers") {
		t.Error(first)
	}
}

func TestHowADrainEnds(t *testing.T) {
	drain := api.ManualRule{Undo: "crm lb ready web_lb app2"}
	if got := drainEnd(drain); got != "returns to service with 'crm lb ready web_lb app2'" {
		t.Error(got)
	}
	drain.Expires = time.Unix(1e9, 0)
	if got := drainEnd(drain); got != "returns to service automatically at "+console.Stamp(drain.Expires) {
		t.Error(got)
	}
}

func TestASettingThatOutlivedItsServer(t *testing.T) {
	vs := api.VirtualServer{Resource: "lb", Status: balance.Status{Servers: []balance.ServerStatus{{Server: balance.Server{Name: "new"}}}}}
	for name, gone := range map[string]bool{"old": true, "new": false} {
		text := serverSettingText(vs, api.ManualRule{ID: "drain-lb-" + name}, time.Now())
		if strings.Contains(text, "no server has that name") != gone {
			t.Errorf("%s: %s", name, text)
		}
	}
	vs.Clone = "nginx"
	if text := serverSettingText(vs, api.ManualRule{ID: "drain-lb-n3"}, time.Now()); !strings.HasSuffix(text, "; nginx is not running on that server") {
		t.Error(text)
	}
}

func TestNoAllClearForConnectionsThatCannotBeCounted(t *testing.T) {
	app1, removed := balance.ServerStatus{Server: balance.Server{Name: "app1"}}, []balance.Remnant{{Address: "10.0.0.3:80", Connections: 6}}
	for _, c := range []struct {
		vs     api.VirtualServer
		server balance.ServerStatus
		doubt  string
	}{
		{api.VirtualServer{}, app1, ""},
		{api.VirtualServer{Adopts: true}, app1, "is not running"},
		{api.VirtualServer{Adopts: true, Director: "n1", Status: balance.Status{Removed: removed}}, app1, ""},
		{api.VirtualServer{Adopts: true, Director: "n1", Status: balance.Status{Takeover: &balance.Takeover{}}}, balance.ServerStatus{Server: app1.Server, Uncounted: true}, "idle since balancing started on n1"},
		{api.VirtualServer{Adopts: true, Director: "n1", Status: balance.Status{Takeover: &balance.Takeover{}}}, app1, ""},
		{api.VirtualServer{Director: "n1", Status: balance.Status{Removed: removed}}, balance.ServerStatus{}, "the server was removed"},
	} {
		for _, yes := range []bool{false, true} {
			var said strings.Builder
			a := &console.App{}
			a.Err, a.Yes = &said, yes
			err := endDrainWait(a, c.vs, c.server, "app1", api.ManualRule{})
			if sure := c.doubt == ""; !strings.Contains(said.String(), c.doubt) || strings.Contains(said.String(), "is ready for maintenance") != sure || (err == nil) != (sure || yes) {
				t.Errorf("%+v, -y %v: %q, %v", c.vs, yes, said.String(), err)
			}
		}
	}
}

func TestTheTableSaysWhatItLacksAndWhatRemains(t *testing.T) {
	st := balance.Status{Takeover: &balance.Takeover{}, Removed: []balance.Remnant{{Address: "10.0.0.3:80", Connections: 6}}}
	text := strings.Join(strings.Fields(virtualServerText(api.VirtualServer{Director: "n1", Counted: true, Status: st}, time.Now())), " ")
	if !strings.Contains(text, "(removed) 10.0.0.3:80 6") || !strings.Contains(text, "may omit connections") {
		t.Error(text)
	}
}

func TestAServerByItsAddress(t *testing.T) {
	at := func(name, ip string, port uint16) balance.ServerStatus {
		return balance.ServerStatus{Server: balance.Server{Name: name, Address: netip.MustParseAddr(ip), Port: port}}
	}
	servers := []balance.ServerStatus{at("a", "10.0.0.1", 80), at("b", "10.0.0.2", 80), at("c", "10.0.0.2", 81), at("d", "10.0.0.4", 0), at("10.0.0.4", "10.0.0.5", 0), at("e", "fd00::a", 80)}
	for word, want := range map[string]string{"10.0.0.1": "a", "10.0.0.2:81": "c", "10.0.0.2": "10.0.0.2", "10.0.0.4": "10.0.0.4", "10.0.0.9": "10.0.0.9", "FD00:0::A": "e", "[fd00::0a]:80": "e"} {
		if got := nameAt(servers, word); got != want {
			t.Errorf("%s: got %s, want %s", word, got, want)
		}
	}
}

func TestAFailedServerShowsItsLatestAnswer(t *testing.T) {
	const first = "/health: 503 (3 in a row)"
	for answer, want := range map[string]string{"": first, "/health: 503": first, "/health: connection refused": "/health: connection refused; initially " + first} {
		if got := serverRemark(balance.ServerStatus{State: balance.Failed, Reason: first, Answer: answer}, time.Now()); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestADirectorThatDoesNotAnswerShowsInThefirstLine(t *testing.T) {
	vs := api.VirtualServer{Resource: "web_lb", Director: "n1", Silent: "it does not run on this node"}
	if first, _, _ := strings.Cut(virtualServerText(vs, time.Now()), "\n"); !strings.Contains(first, "last known on n1 (unconfirmed)") {
		t.Error(first)
	}
}

func TestADrainGivesNoAllClearWhileAnotherVirtualServerUsesTheServer(t *testing.T) {
	drained := balance.ServerStatus{Server: balance.Server{Name: "app1"}}
	using := func(name string, connections int) api.VirtualServer {
		return api.VirtualServer{Resource: name, Director: "n1", Status: balance.Status{Servers: []balance.ServerStatus{{Server: drained.Server, Connections: connections}}}}
	}
	all := []api.VirtualServer{using("http", 0), using("https", 4), using("idle", 0)}
	var said strings.Builder
	a := &console.App{}
	a.Err = &said
	err := endDrainWait(a, all[0], drained, "app1", api.ManualRule{}, alsoUsing(all, "http", drained)...)
	if err != nil || !strings.Contains(said.String(), "'crm lb drain https ") || strings.Contains(said.String(), "is ready for maintenance") {
		t.Errorf("%q, %v", said.String(), err)
	}
	said.Reset()
	err = endDrainWait(a, api.VirtualServer{Adopts: true}, drained, "app1", api.ManualRule{}, alsoUsing(all, "http", drained)...)
	if err == nil || !strings.Contains(said.String(), "'crm lb drain https ") {
		t.Errorf("with an uncertain count: %q, %v", said.String(), err)
	}
}
