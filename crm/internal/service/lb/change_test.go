package lb

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestWhichChangesResetSilentConnections(t *testing.T) {
	service := func(way string, changed map[string]string) balance.Service {
		params := map[string]string{"address": "192.0.2.1", "listen": "tcp:80", "return": way, "server": "a=10.0.0.1:80 b=10.0.0.2:80"}
		maps.Copy(params, changed)
		s, problems := balance.Parse(params)
		if problems != nil {
			t.Fatal(problems)
		}
		return s
	}
	for _, c := range []struct{ way, name, value, want string }{
		{"route", "server", "a=10.0.0.1:80", "resets the connections to 10.0.0.2:80 that"},
		{"route", "server", "a=10.0.0.1:80 renamed=10.0.0.2:80 c=10.0.0.3:80", ""},
		{"route", "sticky", "true", "resets connections that"},
		{"masquerade", "server", "a=10.0.0.1:80", ""},
	} {
		got := resets("lb", service(c.way, nil), service(c.way, map[string]string{c.name: c.value}))
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestClosedPorts(t *testing.T) {
	service := func(text string) balance.Service {
		address, listen, _ := strings.Cut(text, " ")
		s, _ := balance.Parse(map[string]string{"address": "192.0.2." + address, "listen": listen, "server": "a=10.0.0.1"})
		return s
	}
	for after, want := range map[string]string{
		"1 tcp:70-90 udp:53":       "",
		"1 tcp:80-89, 1 udp:53":    "",
		"1 tcp:82-83 tcp:53":       "tcp:80-81, tcp:84-89, udp:53",
		"1 tcp:800 udp:53":         "tcp:80-89",
		"2 tcp:80-89, 1 udp:1-100": "tcp:80-89",
	} {
		var others []balance.Service
		for text := range strings.SplitSeq(after, ", ") {
			others = append(others, service(text))
		}
		if got := closedPorts(service("1 tcp:80-89 udp:53"), slices.Values(others)); got != want {
			t.Errorf("%s: %q, want %q", after, got, want)
		}
	}
}

func TestAWayBackThatGoesIsNamed(t *testing.T) {
	outlook := func(inner string) Outlook {
		vip := func(id, ip string) policy.Resource {
			return policy.Resource{ID: id, Kind: policy.Primitive, Class: "holdfast", Type: "vip", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "ip", Value: ip}}}}}
		}
		st := state.New()
		st.Config.Policy = &policy.Config{Resources: []policy.Resource{
			{ID: "g", Kind: policy.Group, Children: []policy.Resource{{ID: "lb", Kind: policy.Primitive}, vip("outer", "192.0.2.1"), vip("inner", inner)}},
		}}
		return Outlook{View: View{State: st}}
	}
	for inner, want := range map[string]string{"10.0.1.1": "", "10.0.1.2": "10.0.1.1"} {
		c := change{outlook("10.0.1.1"), outlook(inner), "lb", "lb", balance.Service{Address: netip.MustParseAddr("192.0.2.1")}}
		if got := c.waysBackGone(); got != want {
			t.Errorf("with %s: %q", inner, got)
		}
	}
}

func TestAnUncheckedServerDoesNotReplaceTheLastGoodOne(t *testing.T) {
	s, _ := balance.Parse(map[string]string{"address": "192.0.2.1", "listen": "tcp:80", "server": "a=10.0.0.1 b=10.0.0.2", "checks": "tcp"})
	for judged, want := range map[string]bool{"a": true, "a b": false, "": false} {
		verdicts := map[string]balance.Verdict{}
		for name := range strings.FieldsSeq(judged) {
			verdicts[name] = balance.Verdict{Good: true}
		}
		drained := map[string]balance.Setting{"a": {Drained: true}}
		if got := LosesLastServer(s.Decide(s.Servers, nil, verdicts), s.Decide(s.Servers, drained, verdicts)); got != want {
			t.Errorf("with %q good: %t", judged, got)
		}
	}
}
