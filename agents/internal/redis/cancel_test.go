package redis

import (
	"context"
	"errors"
	"net"
	"testing"

	redigo "github.com/gomodule/redigo/redis"
)

func TestAConnectionIsNotUsedAfterACanceledCommand(t *testing.T) {
	client, server := net.Pipe()
	defer server.Close()
	c := &conn{server: redigo.NewConn(client, 0, 0)}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for _, ctx := range []context.Context{canceled, t.Context()} {
		if _, err := c.do(ctx, "PING"); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the cancellation", err)
		}
	}
}
