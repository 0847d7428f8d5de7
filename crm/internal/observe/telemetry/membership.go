package telemetry

import (
	"context"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// Traffic counts what this node sends to other members. It is separate from the [Registry] because
// heartbeats start before the registry exists.
type Traffic struct{ Log, Heartbeat Sent }

// Sent counts messages and their payload, without framing and encryption.
type Sent struct{ messages, bytes atomic.Uint64 }

// Add counts one message.
func (s *Sent) Add(payload []byte) {
	s.messages.Add(1)
	s.bytes.Add(uint64(len(payload)))
}

// ExportTraffic adds the counters of t to the registry.
func (r *Registry) ExportTraffic(t *Traffic) {
	export := func(name, help, channel string, value *atomic.Uint64) {
		opts := prometheus.CounterOpts{Name: name, Help: help, ConstLabels: prometheus.Labels{"channel": channel}}
		r.registry.MustRegister(prometheus.NewCounterFunc(opts, func() float64 { return float64(value.Load()) }))
	}
	for channel, sent := range map[string]*Sent{"log": &t.Log, "heartbeat": &t.Heartbeat} {
		export("holdfast_peer_sent_messages_total", "Number of messages sent to other members.", channel, &sent.messages)
		export("holdfast_peer_sent_bytes_total", "Payload sent to other members.", channel, &sent.bytes)
	}
}

// CountMemberEvents counts suspicions, losses and leader changes until ctx ends or events is closed.
func (r *Registry) CountMemberEvents(ctx context.Context, events <-chan core.Event) {
	counters := map[core.EventKind]prometheus.Counter{}
	for _, kind := range []core.EventKind{core.Suspect, core.Lost, core.LeaderChange} {
		counters[kind] = r.memberEvents.WithLabelValues(kind.String())
	}
	for {
		select {
		case <-ctx.Done():
			return
		case e, open := <-events:
			if !open {
				return
			}
			if c := counters[e.Kind]; c != nil {
				c.Inc()
			}
		}
	}
}
