package kv

import (
	"cmp"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// ZooKeeper's tree is a machine of its own. It shares the batches, the quota and the snapshot with the keys.

// Bytes is the size of keys and znodes together, which the quota bounds.
func (s *Store) Bytes() int64 { return s.bytes + s.Tree.Bytes() }

func (s *Store) step(step znode.Step) {
	s.Tree, s.Steps = step.Tree, append(s.Steps, step)
}

// applyToTree returns the last step.
func (s *Store) applyToTree(ops znode.Ops, at int64, c Cluster) *znode.Step {
	env := znode.Env{At: at, Dead: c.Dead, Closed: s.loading.Import, Shares: s.extended, SASL: s.extended}
	s.Steps = slices.Grow(s.Steps, len(ops))
	for i := range ops {
		env.Room = s.roomFor(share.ZooKeeper, s.Tree.Bytes())
		s.step(s.Tree.Apply(&ops[i], env))
	}
	return &s.Steps[len(s.Steps)-1]
}

// stageZnodes keeps those of a piece of a load.
//
// Invariant: the tree has no session from the first piece of an import to its last. So no client
// takes the old tree for its data, or writes what is then replaced.
func (s *Store) stageZnodes(l *Load) (err error) {
	w := &s.loading
	var nodes []*znode.Node
	for _, saved := range l.Keys {
		if saved.Znode != nil {
			nodes, w.Znodes, w.Bytes = append(nodes, saved.Znode), w.Znodes+1, w.Bytes+saved.Size()
		}
	}
	switch w.Import = w.Znodes > 0 && l.Mode != Replace; {
	case w.Znodes == 0:
		return nil
	case w.Import && s.Tree.SessionCount() > 0:
		return status.Errorf(codes.FailedPrecondition, "this cluster's ZooKeeper tree has %s: stop the clients, and let the sessions expire", plain.Count(s.Tree.SessionCount(), "open session"))
	case l.Mode == Add && s.Tree.Len() > 0:
		return status.Error(codes.AlreadyExists, "the ZooKeeper tree is not empty")
	}
	if w.tree, err = cmp.Or(w.tree, znode.New()).With(nodes); err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	return nil
}

// finishZnodes puts the tree of a load in place, with a zxid above floor. A restore
// changes the present tree under its clients; an import has none, and keeps nothing of it.
func (s *Store) finishZnodes(mode LoadMode, floor int64) (keptOut int) {
	loaded := cmp.Or(s.loading.tree, znode.New())
	floor = max(floor, s.Tree.Zxid)
	if mode == Replace {
		step := s.Tree.Become(loaded, floor)
		s.step(step)
		return int(step.Reply.Number)
	}
	if s.loading.Import {
		s.step(znode.New().Become(loaded, floor))
	}
	return 0
}
