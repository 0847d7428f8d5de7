package kv

import (
	"cmp"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// ZooKeeper's tree is a machine of its own. It shares the batches, the quota and the snapshot with the keys.

// Bytes is the size of keys and znodes together, which the quota bounds.
func (s *Store) Bytes() int64 { return s.bytes + s.Tree.Bytes() }

func (s *Store) step(step znode.Step) {
	s.Tree, s.Steps = step.Tree, append(s.Steps, step)
}

// applyToTree returns the last step.
func (s *Store) applyToTree(ops znode.Ops, at int64, c Cluster) *znode.Step {
	// An application that starts during an import must not take the empty tree for its data.
	env := znode.Env{At: at, Member: c.Member, Closed: s.loading.tree != nil && s.Tree.Len() == 0}
	for i := range ops {
		env.Room = s.spaces.Whole().Quota - s.Bytes()
		s.step(s.Tree.Apply(&ops[i], env))
	}
	return &s.Steps[len(s.Steps)-1]
}

// stageZnodes keeps those of a piece of a load.
func (s *Store) stageZnodes(l *Load) (err error) {
	w := &s.loading
	var nodes []*znode.Node
	for _, saved := range l.Keys {
		if saved.Znode != nil {
			nodes, w.Znodes, w.Bytes = append(nodes, saved.Znode), w.Znodes+1, w.Bytes+saved.Size()
		}
	}
	if w.Znodes == 0 {
		return nil
	} else if l.Mode == Add && s.Tree.Len() > 0 {
		return status.Error(codes.AlreadyExists, "the tree has znodes already")
	}
	if w.tree, err = cmp.Or(w.tree, znode.New()).With(nodes); err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	return nil
}

// finishZnodes puts the tree of a load in place. Its zxid lands as high as a revision does.
func (s *Store) finishZnodes(mode LoadMode, from Source, at int64) {
	if s.loading.tree != nil || mode == Replace {
		tree := cmp.Or(s.loading.tree, znode.New())
		s.step(s.Tree.Become(tree, max(at<<10, Source{tree.Zxid, from.At}.reach(at))))
	}
}
