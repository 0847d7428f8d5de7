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
}

func (c counting) Directed(context.Context, string, string, uint64) (*balance.Status, error) {
	return &balance.Status{Servers: []balance.ServerStatus{{Server: balance.Server{Name: "n2"}, State: balance.Drained, Connections: c.connections}}}, nil
}

func TestABanTellsOfAnUnfinishedDrain(t *testing.T) {
	for _, connections := range []int{0, 3} {
		f, _, _ := withBalancer(t, "servers = app", "n2")
		c := serve(t, counting{balancing{f}, connections})
		for _, dry := range []bool{true, false} {
			change, err := c.Resource(t.Context(), "app", "ban", ResourceRequest{Node: "n2"}, dry)
			if err != nil {
				t.Fatal(err)
			}
			if told := fmt.Sprint(change.Resets, change.Plan); strings.Contains(told, "that lb still has there") != (connections > 0) {
				t.Errorf("%d connections, dry run %v: %s", connections, dry, told)
			}
		}
	}
}
