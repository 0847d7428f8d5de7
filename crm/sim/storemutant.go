package sim

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkserve"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// storeMutant switches a rule of the store off.
type storeMutant struct {
	// batch changes a committed batch, which meets some store.
	batch func(*kv.Store, *kv.Batch)
	// readsAtOnce answers a linearizable read without a barrier.
	readsAtOnce bool
	// anybodyExpires has every node end sessions by its own timers, also without a majority.
	anybodyExpires bool
	// lostIsOff frees the locks of a node as soon as it is lost.
	lostIsOff bool
	// skipsAtSnapshot has a watch go on behind a snapshot.
	skipsAtSnapshot bool
	// splitsParcels has each write of a parcel under way by itself, all at the same time.
	splitsParcels bool
	// repliesFirst sends the reply to a write before its events.
	repliesFirst bool
	// confirmsAlone takes keepalives for confirmed when they are sent.
	confirmsAlone bool
}

func (m *storeMutant) mutateBatch(s *kv.Store, data []byte) []byte {
	if m.batch == nil {
		return data
	}
	b, _ := kv.DecodeBatch(data) // the simulator has written it
	m.batch(s, &b)
	return encodeBatch(b.At, b.Ops...)
}

func encodeBatch(at int64, ops ...kv.Op) []byte {
	encoded := make([][]byte, len(ops))
	for i, op := range ops {
		encoded[i], _ = op.Encode() // they have been encoded before
	}
	return kv.EncodeBatch(at, encoded...)
}

// forStore is the state as the store is shown it.
func (m *storeMutant) forStore(s *state.State) *state.State {
	if !m.lostIsOff {
		return s
	}
	shown := *s
	shown.Nodes = maps.Clone(s.Nodes)
	maps.DeleteFunc(shown.Nodes, func(_ string, n *state.Node) bool { return n.Phase == state.PhaseLost })
	return &shown
}

func (m *storeMutant) reorder(steps []znode.Step) (out []znode.Step) {
	if !m.repliesFirst {
		return steps
	}
	for _, step := range steps {
		events := znode.Step{Tree: step.Tree, Events: step.Events}
		step.Events = nil
		out = append(out, step, events)
	}
	return out
}

// sendParcel reports whether it has taken the place of the daemon's own way.
func (m *storeMutant) sendParcel(d *daemon, p *zkserve.Parcel) bool {
	for i := 0; m.confirmsAlone && i < len(p.Ops) && p.Ops[i].Kind == znode.Renew; i++ {
		d.zk.Applied(d.clock(), []znode.Step{{Tree: d.copy.Store().Tree, Op: &p.Ops[i]}})
	}
	switch {
	case m.confirmsAlone && !slices.ContainsFunc(p.Ops, func(op znode.Op) bool { return op.Kind != znode.Renew }):
		d.begin(kv.Op{Tree: p.Ops}, func(kv.Result) {})
	case m.splitsParcels:
		for i := range p.Ops {
			d.proposeData(encodeBatch(d.clock().UnixMilli(), kv.Op{Tree: p.Ops[i : i+1]}), func(reply) {})
		}
	default:
		return false
	}
	d.settle(p, true)
	return true
}
