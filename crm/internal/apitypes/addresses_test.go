package apitypes

import (
	"fmt"
	"strings"
	"testing"
)

func TestResolveAddresses(t *testing.T) {
	current := map[string][]string{"a": {"10.0.0.1:7"}, "b": {"10.0.0.2:7", "10.1.0.2:8"}}
	of := func(node string, addresses ...string) map[string][]string {
		return map[string][]string{node: addresses}
	}
	for _, c := range []struct {
		request AddressRequest
		want    any
	}{
		{AddressRequest{Nodes: of("b", "::ffff:10.5.0.2", "[FD00::2]")}, of("b", "10.5.0.2:7", "[fd00::2]:8")},
		{AddressRequest{Nodes: of("a", "10.1.0.1:9"), AddLink: true}, of("a", "10.0.0.1:7", "10.1.0.1:9")},
		{AddressRequest{Nodes: of("b", "10.1.0.2"), AddLink: true}, of("b", current["b"]...)},
		{AddressRequest{RemoveLink: new(1)}, of("b", "10.0.0.2:7")},
		{AddressRequest{RemoveLink: new(0)}, NotApplicable},
		{AddressRequest{RemoveLink: new(-1)}, NoSuch},
		{AddressRequest{RemoveLink: new(1), Nodes: of("a", "10.5.0.1")}, BadRequest},
		{AddressRequest{Nodes: of("c", "10.5.0.3")}, NoSuch},
		{AddressRequest{Nodes: of("a", "fd00::1")}, BadRequest},
		{AddressRequest{Nodes: of("b", "fd00::2", "10.0.0.2")}, BadRequest},
		{AddressRequest{Nodes: of("a")}, BadRequest},
		{AddressRequest{Nodes: of("a", "example.org")}, BadRequest},
		{AddressRequest{Nodes: of("a", "0.0.0.0")}, BadRequest},
		{AddressRequest{Nodes: of("a", "10.5.0.1:0")}, BadRequest},
		{AddressRequest{Nodes: of("a", "fe80::1%\x1b[2J")}, BadRequest},
		{AddressRequest{Nodes: of("a", "10.5.0.1", "10.5.0.1")}, BadRequest},
		{AddressRequest{Nodes: of("b", "10.5.0.2")}, BadRequest},
	} {
		wanted, err := c.request.Resolve(current)
		got := fmt.Sprint(wanted)
		if err != nil {
			got = fmt.Sprint(AsError(err).Kind)
		}
		if got != fmt.Sprint(c.want) {
			t.Errorf("%+v gives %s (%v), want %v", c.request, got, err, c.want)
		}
	}
}

func TestAdviceWithoutQuorumConsidersAddresses(t *testing.T) {
	for _, c := range []struct {
		observer  bool
		peer      Member
		want, not string
	}{
		{false, Member{Name: "n3", Links: []Link{{Address: "10.0.0.2:7", AnsweredBy: "n2"}}}, "n1 expects n3 at 10.0.0.2:7, but n2 answers", "recover"},
		{false, Member{Name: "n3"}, "renumber", "answers"},
		{true, Member{Name: "n3"}, "renumber", "recover"},
		{false, Member{Name: "n3", State: "up"}, "recover", "renumber"},
	} {
		got := Cluster{Self: "n1", Members: []Member{{Name: "n1", State: "up", Observer: c.observer}, c.peer}}.WithoutQuorum()
		if !strings.Contains(got, c.want) || strings.Contains(got, c.not) || len(got) > 160 {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
