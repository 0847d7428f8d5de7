package kv

import (
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// Limits of one request.
const (
	MaxKey     = 1 << 10
	MaxRequest = 1<<20 + 4<<10 // a value of 1 MiB with its key
	MaxSteps   = 128           // in a branch of a transaction, with those around it

	maxParts = 4096 // comparisons and steps of all branches together
)

// Check refuses a transaction that no store would take. The log holds only those that have passed.
func Check(r *pb.TxnRequest) error {
	if proto.Size(r) > MaxRequest {
		return rpctypes.ErrGRPCRequestTooLarge
	}
	parts := 0
	if err := checkSteps(r, MaxSteps, &parts); err != nil {
		return err
	}
	_, err := writesOf(r)
	return err
}

func checkSteps(r *pb.TxnRequest, room int, parts *int) error {
	room -= max(len(r.Compare), len(r.Success), len(r.Failure))
	if *parts += len(r.Compare) + len(r.Success) + len(r.Failure); room < 0 || *parts > maxParts {
		return rpctypes.ErrGRPCTooManyOps
	}
	if slices.ContainsFunc(r.Compare, func(c *pb.Compare) bool { return len(c.Key) == 0 }) {
		return rpctypes.ErrGRPCEmptyKey
	}
	for _, step := range slices.Concat(r.Success, r.Failure) {
		err := checkStep(step)
		if inner := step.GetRequestTxn(); inner != nil {
			err = checkSteps(inner, room, parts)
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
	case len(put.GetKey()) > MaxKey:
		return status.Errorf(codes.InvalidArgument, "the key is %d bytes long, but the limit is %d bytes", len(put.Key), MaxKey)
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

// written is a put or a deletion that may happen.
type written struct {
	Span
	put bool
}

// writesOf lists the writes of both branches. A key has one version in a revision, so it refuses
// a put of a key that another step of the same branch puts or deletes.
func writesOf(r *pb.TxnRequest) (all []written, err error) {
	for _, steps := range [][]*pb.RequestOp{r.Success, r.Failure} {
		first := len(all)
		for _, step := range steps {
			var own []written
			if inner := step.GetRequestTxn(); inner != nil {
				if own, err = writesOf(inner); err != nil {
					return nil, err
				}
			} else if step.GetRequestRange() == nil {
				own = []written{{spanOf(step), step.GetRequestPut() != nil}}
			}
			for _, a := range own {
				if slices.ContainsFunc(all[first:], func(b written) bool { return a.put && b.Has(a.Key) || b.put && a.Has(b.Key) }) {
					return nil, rpctypes.ErrGRPCDuplicateKey
				}
			}
			all = append(all, own...)
		}
	}
	return all, nil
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
