package kv

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// Cluster is what the cluster's own state says at the place of an entry in the log.
type Cluster interface {
	// Settings are those in force. They do not change; a new configuration has another pointer.
	Settings() *settings.Coordination
	// Era is the number of recoveries from a minority so far.
	Era() int
	// Format is the log format. Entries of older formats must be applied as the release that wrote them did.
	Format() uint64
	// Member says whether a node takes part in the cluster, in this boot.
	Member(node string, boot uint64) bool
	// Dead says whether a boot of a node is certainly over, with all its processes.
	Dead(node string, boot uint64) bool
	// Off says the same, and takes an operator's word for a node that is removed.
	Off(node string, boot uint64) bool
	// Revocations counts the cluster's own changes that may have taken access away.
	Revocations() uint64
}

// Result is the answer to an operation. Err is a status of gRPC, and then nothing has changed.
type Result struct {
	Revision int64           // of the store after the operation
	Txn      *pb.TxnResponse // nil unless answers were asked for
	Session  *Session        // as granted or renewed
	Loaded   Loaded
	Step     *znode.Step // the last one of an operation on the tree
	Err      error
}

// Apply returns the store after a batch. Only the member whose clients wait needs answers; the
// others skip the reads. A store has one successor, with which it shares memory.
func (s *Store) Apply(b Batch, c Cluster, answers bool) (*Store, []Result) {
	next := s.begin(b.At, c)
	next.startCeiling(b.At, c)
	results := make([]Result, len(b.Ops))
	for i, op := range b.Ops {
		results[i] = next.apply(op, b.At, c, answers)
		results[i].Revision = next.Revision
	}
	next.trim(b.At, s.Revision+1)
	next.forgetLoad(b.At, c)
	next.reviewShortage(c)
	return next, results
}

// Follow returns the store after one of the cluster's own entries, which may have recorded a
// fencing, a new boot or a recovery.
func (s *Store) Follow(at int64, c Cluster) *Store {
	if !s.InUse {
		return s
	}
	next := s.begin(at, c)
	for session := range s.Sessions() {
		if g := session.Guard; g != nil && c.Off(g.Node, g.Boot) {
			next.end(session, at)
		}
	}
	next.step(next.Tree.EndLocal(c.Dead))
	return next
}

func (s *Store) begin(at int64, c Cluster) *Store {
	next := s.successor()
	next.InUse, next.extended = true, c.Format() >= settings.ExtendedFormat
	next.divide(c.Settings())
	if era := c.Era(); era > next.Era {
		next.Era = era
		next.leap(at, c)
	}
	return next
}

func (s *Store) apply(op Op, at int64, c Cluster, answers bool) (r Result) {
	switch {
	case op.Epoch != nil && *op.Epoch != s.Epoch(c):
		r.Err = rpctypes.ErrGRPCAuthOldRevision
	case op.Auth != nil:
		r.Err = s.changeAuth(op.Auth, c)
	case op.Tokens != nil:
		s.AuthState = s.Auth().After(op.Tokens)
	case op.Txn != nil:
		r.Txn, r.Err = s.write(op.Txn, at, answers)
	case len(op.Tree) > 0:
		r.Step = s.applyToTree(op.Tree, at, c)
	case op.Compact != nil:
		r.Err = s.compact(*op.Compact)
	case op.Grant != nil:
		r.Session, r.Err = s.grant(*op.Grant, at, c)
	case op.Renew != 0:
		r.Session, r.Err = s.renew(op.Renew)
	case op.Revoke != 0:
		r.Err = s.revoke(op.Revoke, at)
	case op.Expire != nil:
		r.Err = s.expire(*op.Expire, at)
	case op.Alarm != nil:
		r.Err = s.setAlarm(*op.Alarm)
	case op.Gone != 0:
		r.Err = s.gone(op.Gone, at)
	case op.Load != nil:
		r.Loaded, r.Err = s.load(op.Load, at, c)
	default:
		r.Err = status.Error(codes.InvalidArgument, "the operation is empty")
	}
	return r
}
