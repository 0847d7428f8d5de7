package kv

import (
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// Limits of log format 9, which still determine how its entries are applied.
const (
	MaxKey     = 1 << 10       // also limits the name of a guarded lock
	MaxRequest = 1<<20 + 4<<10 // a value of 1 MiB with its key
)

// MessageOverhead is the number of bytes by which etcd's limit on a gRPC message exceeds its limit on a write.
const MessageOverhead = 512 << 10

// maxDepth limits nesting even if max-txn-ops is raised, so that every member can decode the log entry.
const maxDepth = 256

// Check refuses a transaction that is invalid or exceeds the configured limits. The log holds only those that have passed.
func Check(r *pb.TxnRequest, c *settings.Coordination) error {
	switch size, limit := proto.Size(r), c.RequestLimit(); {
	case size > limit+MessageOverhead:
		return status.Errorf(codes.ResourceExhausted, "grpc: received message larger than max (%d vs. %d)", size, limit+MessageOverhead)
	case size > limit && Writes(r):
		return rpctypes.ErrGRPCRequestTooLarge
	}
	if err := checkSteps(r, c.TxnLimit(), 0); err != nil {
		return err
	}
	if len(r.Success) == 1 && len(r.Failure) == 0 && r.Success[0].GetRequestTxn() == nil {
		return nil
	}
	_, err := writesOf(r)
	return err
}

func checkSteps(r *pb.TxnRequest, room, depth int) error {
	if room -= max(len(r.Compare), len(r.Success), len(r.Failure)); room < 0 || depth > maxDepth {
		return rpctypes.ErrGRPCTooManyOps
	}
	if slices.ContainsFunc(r.Compare, func(c *pb.Compare) bool { return len(c.Key) == 0 }) {
		return rpctypes.ErrGRPCEmptyKey
	}
	for _, step := range slices.Concat(r.Success, r.Failure) {
		err := checkStep(step)
		if inner := step.GetRequestTxn(); inner != nil {
			err = checkSteps(inner, room, depth+1)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func checkStep(step *pb.RequestOp) error {
	get, put := step.GetRequestRange(), step.GetRequestPut()
	switch {
	case step.GetRequest() == nil:
		return rpctypes.ErrGRPCKeyNotFound
	case len(spanOf(step).Key) == 0:
		return rpctypes.ErrGRPCEmptyKey
	case sortTargets[get.GetSortTarget()] == nil, pb.RangeRequest_SortOrder_name[int32(get.GetSortOrder())] == "":
		return rpctypes.ErrGRPCInvalidSortOption
	case put.GetIgnoreValue() && len(put.Value) > 0:
		return rpctypes.ErrGRPCValueProvided
	case put.GetIgnoreLease() && put.Lease != 0:
		return rpctypes.ErrGRPCLeaseProvided
	}
	return nil
}

// spanOf is the keys of a step that is no transaction.
func spanOf(step *pb.RequestOp) Span {
	switch step := step.Request.(type) {
	case *pb.RequestOp_RequestRange:
		return Span{step.RequestRange.GetKey(), step.RequestRange.GetRangeEnd()}
	case *pb.RequestOp_RequestDeleteRange:
		return Span{step.RequestDeleteRange.GetKey(), step.RequestDeleteRange.GetRangeEnd()}
	}
	return Span{Key: step.GetRequestPut().GetKey()}
}

// Steps yields the ranges, puts and deletions of all branches, with their keys.
func Steps(r *pb.TxnRequest) func(yield func(*pb.RequestOp, Span) bool) {
	return func(yield func(*pb.RequestOp, Span) bool) {
		walk(r, func(r *pb.TxnRequest) bool {
			ends := func(step *pb.RequestOp) bool { return step.GetRequestTxn() == nil && !yield(step, spanOf(step)) }
			return !slices.ContainsFunc(r.Success, ends) && !slices.ContainsFunc(r.Failure, ends)
		})
	}
}

// Compared yields the keys that a transaction and its nested transactions compare.
func Compared(r *pb.TxnRequest) func(yield func(Span) bool) {
	return func(yield func(Span) bool) {
		walk(r, func(r *pb.TxnRequest) bool {
			return !slices.ContainsFunc(r.Compare, func(c *pb.Compare) bool { return !yield(Span{c.Key, c.RangeEnd}) })
		})
	}
}

// Spans yields all keys that a transaction may compare, read or write.
func Spans(r *pb.TxnRequest) func(yield func(Span) bool) {
	return func(yield func(Span) bool) {
		for span := range Compared(r) {
			if !yield(span) {
				return
			}
		}
		Steps(r)(func(_ *pb.RequestOp, span Span) bool { return yield(span) })
	}
}

// walk visits a transaction and all within it, until visit says false.
func walk(r *pb.TxnRequest, visit func(*pb.TxnRequest) bool) bool {
	ends := func(step *pb.RequestOp) bool {
		return step.GetRequestTxn() != nil && !walk(step.GetRequestTxn(), visit)
	}
	return visit(r) && !slices.ContainsFunc(r.Success, ends) && !slices.ContainsFunc(r.Failure, ends)
}

// Writes says whether some branch puts or deletes.
func Writes(r *pb.TxnRequest) bool {
	for step := range Steps(r) {
		if step.GetRequestRange() == nil {
			return true
		}
	}
	return false
}

// Single is the transaction of one range, put or deletion.
func Single[R *pb.RangeRequest | *pb.PutRequest | *pb.DeleteRangeRequest](r R) *pb.TxnRequest {
	step := &pb.RequestOp{}
	switch r := any(r).(type) {
	case *pb.RangeRequest:
		step.Request = &pb.RequestOp_RequestRange{RequestRange: r}
	case *pb.PutRequest:
		step.Request = &pb.RequestOp_RequestPut{RequestPut: r}
	case *pb.DeleteRangeRequest:
		step.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r}
	}
	return &pb.TxnRequest{Success: []*pb.RequestOp{step}}
}
