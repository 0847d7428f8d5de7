package daemon

import (
	"context"
	"net"

	"github.com/holdfast-ha/holdfast/crm/internal/node/handshake"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/telemetry"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/wire"
)

// countingTransport counts what the membership layer sends.
type countingTransport struct {
	*wire.Net
	traffic *telemetry.Traffic
}

// SendMessage implements membership.Transport.
func (t countingTransport) SendMessage(to core.ID, payload []byte) {
	t.traffic.Log.Add(payload)
	t.Net.SendMessage(to, payload)
}

// SendDatagram implements membership.Transport.
func (t countingTransport) SendDatagram(to core.ID, link int, payload []byte) {
	t.traffic.Heartbeat.Add(payload)
	t.Net.SendDatagram(to, link, payload)
}

// queryDialer opens connections for queries that may go to all members concurrently.
type queryDialer struct {
	net   *wire.Net
	limit handshake.Limiter
}

func (q queryDialer) dial(ctx context.Context, to core.MemberView, protocol string) (net.Conn, error) {
	open := func(ctx context.Context) (net.Conn, error) { return q.net.Dial(ctx, to.ID, protocol) }
	if to.State != core.Up { // waiting for a silent member costs no CPU, and must not delay queries to the others
		return open(ctx)
	}
	return q.limit.Dial(ctx, open)
}
