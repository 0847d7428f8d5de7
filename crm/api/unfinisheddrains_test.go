package api

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/balance"
)

// counting is a daemon whose director has connections to the drained n2.
type counting struct {
	balancing
	connections int
	removed     []balance.Remnant
}

func (c counting) Directed(context.Context, string, string, uint64) (*balance.Status, error) {
	return &balance.Status{Displaced: c.connections, Removed: c.removed, Servers: []balance.ServerStatus{{Server: balance.Server{Name: "n2"}, State: balance.Drained, Connections: c.connections}}}, nil
}

func TestABanTellsOfAnUnfinishedDrain(t *testing.T) {
	for _, connections := range []int{0, 3} {
		f, _, _ := withBalancer(t, "servers = app", "n2")
		c := serve(t, counting{balancing{f}, connections, nil})
		for _, dry := range []bool{true, false} {
			change, err := c.Resource(t.Context(), "app", "ban", ResourceRequest{Node: "n2"}, dry)
			if err != nil {
				t.Fatal(err)
			}
			if told := fmt.Sprint(change.Resets, change.Plan); strings.Contains(told, "the connections of lb there (") != (connections > 0) {
				t.Errorf("%d connections, dry run %v: %s", connections, dry, told)
			}
		}
	}
}

func TestABanTellsOfConnectionsToAFormerServer(t *testing.T) {
	f, _, _ := withBalancer(t, twoServers)
	c := serve(t, counting{balancing{f}, 0, []balance.Remnant{{Address: "10.0.1.12:8080", Connections: 4}}})
	for node, want := range map[string]bool{"n1": false, "n2": true} {
		change, err := c.Resource(t.Context(), "app", "ban", ResourceRequest{Node: node}, true)
		if err != nil {
			t.Fatal(err)
		}
		if told := fmt.Sprint(change.Plan.Resets); strings.Contains(told, "'crm lb drain lb 10.0.1.12:8080 --wait'") != want {
			t.Errorf("%s: %s", node, told)
		}
	}
}

func TestAScriptIsToldOfTheConnectionsThatANewDirectorLoses(t *testing.T) {
	for _, verb := range []string{"ban", "move", "restart"} {
		f, _, _ := withBalancer(t, twoServers+"\nreturn = \"route\"")
		req := ResourceRequest{Force: verb == "move"}
		if at := f.on(t, "lb"); verb == "ban" {
			req.Node = at
		} else if verb == "move" {
			req.Node = map[string]string{"n1": "n2", "n2": "n1"}[at]
		}
		change, err := serve(t, counting{balancing{f}, 5, nil}).Resource(t.Context(), "lb", verb, req, false)
		if err != nil {
			t.Fatal(err)
		}
		wantWords(t, verb, fmt.Sprint(change.Resets), "reset 5 of its connections")
	}
}

// reshuffled is a daemon whose director has other servers than at its start.
type reshuffled struct{ balancing }

func (reshuffled) Directed(context.Context, string, string, uint64) (*balance.Status, error) {
	return &balance.Status{Takeover: &balance.Takeover{Reshuffled: true}}, nil
}

func TestSilentConnectionsAreToldOfAfterATakeover(t *testing.T) {
	f, _, text := withBalancer(t, twoServers+"\nreturn = \"route\"")
	c := serve(t, reshuffled{balancing{f}})
	for _, tookOver := range []bool{false, true} {
		plan, err := c.Plan(t.Context(), document(strings.Replace(text, "route", "masquerade", 1)))
		if err != nil {
			t.Fatal(err)
		}
		change, err := c.Resource(t.Context(), "lb", "restart", ResourceRequest{}, false)
		if err != nil {
			t.Fatal(err)
		}
		for _, told := range [][]string{plan.Resets, change.Resets} {
			if strings.Contains(fmt.Sprint(told), "have been idle") != tookOver {
				t.Errorf("after a takeover: %v; %q", tookOver, told)
			}
		}
	}
}

func TestAMoveWithOtherServersTellsOfResets(t *testing.T) {
	f, c, text := withBalancer(t, twoServers+"\nreturn = \"route\"")
	moved := strings.Replace(text, "return =", "avoids = ["+f.on(t, "lb")+"]\nreturn =", 1)
	for next, want := range map[string]bool{moved: false, strings.Replace(moved, "10.0.1.1:", "10.0.1.3:", 1): true} {
		plan, err := c.Plan(t.Context(), document(next))
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(fmt.Sprint(plan.Resets), "with different servers") != want {
			t.Errorf("other servers: %v; %q", want, plan.Resets)
		}
	}
}
