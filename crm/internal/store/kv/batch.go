package kv

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// Op is one operation in the log. Exactly one field is set, apart from Epoch. The JSON names are permanent.
type Op struct {
	Txn  *pb.TxnRequest `json:"-"` // a put or a deletion is a transaction of one step
	Tree znode.Ops      `json:"-"`

	Compact *int64   `json:"compact,omitempty"` // drops the history before this revision
	Alarm   *Alarm   `json:"alarm,omitempty"`
	Grant   *Session `json:"grant,omitempty"`
	Renew   int64    `json:"renew,omitempty"`  // a keepalive of this session
	Revoke  int64    `json:"revoke,omitempty"` // its client ends it
	Expire  *Expiry  `json:"expire,omitempty"`
	Gone    int64    `json:"gone,omitempty"` // its node says that this guarded session has no process left
	Load    *Load    `json:"load,omitempty"`

	Auth   *auth.Change `json:"auth,omitempty"`
	Tokens *auth.Report `json:"tokens,omitempty"`
	// Epoch is the [Store.Epoch] in which the client's permissions were checked. In another epoch the operation is refused.
	Epoch *uint64 `json:"epoch,omitempty"`
}

// Batch is one entry of the data lane: what one member's clients have asked since its last one.
type Batch struct {
	At  int64 // Unix milliseconds, the only time that the store sees
	Ops []Op
}

// A batch is a varint for its time, and for each operation one of these tags, a length and the bytes.
const (
	tagTxn  = 1 // protobuf
	tagJSON = 2 // all others
	tagTree = 3 // jute

	tagCheckedTxn  = 4 // the epoch as a varint, then protobuf
	tagCheckedTree = 5 // the epoch as a varint, then jute
)

// Encode renders an operation for [EncodeBatch].
func (op Op) Encode() ([]byte, error) {
	if op.Txn != nil {
		tag, size, epoch := byte(tagTxn), proto.Size(op.Txn), make([]byte, 0, binary.MaxVarintLen64)
		if op.Epoch != nil {
			tag, epoch = tagCheckedTxn, protowire.AppendVarint(epoch, *op.Epoch)
		}
		size += len(epoch)
		b := append(protowire.AppendVarint(append(make([]byte, 0, size+6), tag), uint64(size)), epoch...)
		return proto.MarshalOptions{}.MarshalAppend(b, op.Txn)
	}
	if len(op.Tree) > 0 {
		tag, body := byte(tagTree), make([]byte, 0, 512*len(op.Tree))
		if op.Epoch != nil {
			tag, body = tagCheckedTree, protowire.AppendVarint(body, *op.Epoch)
		}
		return protowire.AppendBytes([]byte{tag}, zkwire.Append(body, &op.Tree)), nil
	}
	text, err := json.Marshal(op)
	return protowire.AppendBytes([]byte{tagJSON}, text), err
}

// EncodeBatch renders a batch of encoded operations.
func EncodeBatch(at int64, ops ...[]byte) []byte {
	return bytes.Join(append([][]byte{protowire.AppendVarint(nil, uint64(at))}, ops...), nil)
}

var errCutShort = errors.New("the data is truncated")

// DecodeBatch reads an entry. It refuses what it does not know, which must not be half understood.
func DecodeBatch(b []byte) (Batch, error) {
	at, n := protowire.ConsumeVarint(b)
	if n < 0 {
		return Batch{}, fmt.Errorf("cannot decode a batch of store operations: %w", errCutShort)
	}
	batch := Batch{At: int64(at)}
	for b = b[n:]; len(b) > 0; b = b[1+n:] {
		var body []byte
		if body, n = protowire.ConsumeBytes(b[1:]); n < 0 {
			return Batch{}, fmt.Errorf("cannot decode a batch of store operations: %w", errCutShort)
		}
		op, err := decodeOp(b[0], body)
		if err != nil {
			return Batch{}, fmt.Errorf("cannot decode a batch of store operations: operation %d: %w", len(batch.Ops)+1, err)
		}
		batch.Ops = append(batch.Ops, op)
	}
	return batch, nil
}

func decodeOp(tag byte, body []byte) (op Op, err error) {
	if tag == tagCheckedTxn || tag == tagCheckedTree {
		epoch, n := protowire.ConsumeVarint(body)
		if n < 0 {
			return op, errCutShort
		}
		op.Epoch, body = &epoch, body[n:]
	}
	switch tag {
	case tagTxn, tagCheckedTxn:
		op.Txn = &pb.TxnRequest{}
		return op, proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(body, op.Txn)
	case tagTree, tagCheckedTree:
		err = zkwire.Decode(body, &op.Tree)
		return op, err
	case tagJSON:
		err = decodeJSON(body, &op)
		return op, err
	}
	return op, fmt.Errorf("unknown kind %d", tag)
}

func decodeJSON(b []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	return d.Decode(into)
}
