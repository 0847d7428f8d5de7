package api

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/balance"
)

// halfProven is a daemon whose director has seen server a answer, and says this of b.
type halfProven struct {
	balancing
	b balance.ServerStatus
}

func (d halfProven) Directed(context.Context, string, string, uint64) (*balance.Status, error) {
	d.b.Name = "b"
	return &balance.Status{Servers: []balance.ServerStatus{{Server: balance.Server{Name: "a"}, InRotation: true, Answered: true}, d.b}}, nil
}

func TestTheLastServerThatHasAnsweredIsNotDrainedUnawares(t *testing.T) {
	for want, b := range map[string]balance.ServerStatus{
		"sent to b have had no answer": {Connections: 1},
		"no client has connected to b": {},
		"[]":                           {Connections: 1, Answered: true},
	} {
		f, _, _ := withBalancer(t, twoServers+"\nreturn = \"route\"")
		change, err := serve(t, halfProven{balancing{f}, b}).SetServer(t.Context(), "lb", "a", "drain", ServerRequest{})
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(change.Notes)
		}
		wantWords(t, fmt.Sprint(b), got, want)
	}
}

func TestAPlanDoubtsTheWayBackOfAllNewServers(t *testing.T) {
	_, c, text := withBalancer(t, twoServers+"\nreturn = \"route\"")
	for replaced, want := range map[int]bool{1: false, 2: true} {
		plan, err := c.Plan(t.Context(), document(strings.Replace(text, "10.0.1.", "10.0.2.", replaced)))
		if err != nil || strings.Contains(fmt.Sprint(plan.Undrained), "return path") != want {
			t.Errorf("%d new: %+v, %v", replaced, plan, err)
		}
	}
}
