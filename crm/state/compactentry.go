package state

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state/internal/deflate"
)

// Every resource is probed on every node, and every member receives all orders and results. So these commands
// are compressed, and an operation that several nodes share is written once.
//
// Invariant: the encoding loses nothing. Apply sees the same command as with plain JSON, so no rule about
// operations depends on it.

// compactFormat is the log format from which orders and results are compact.
const compactFormat = 10

// These limits bound the memory that decoding an entry takes.
const (
	maxExpandedEntry = 256 << 20 // bytes of JSON
	maxOrders        = 1 << 19   // operations; seven times what 256 nodes run concurrently by default
)

var errEntryTooLarge = errors.New("the log entry has over 256 MiB of JSON or over 524,288 operations: lower node-action-limit")

// compactEntry is a command whose Begin, if any, holds only the distinct operations.
type compactEntry struct {
	Command Command      `json:"command"`
	Orders  []nodeOrders `json:"orders,omitempty"`
}

// nodeOrders are consecutive operations of a batch on one node.
type nodeOrders struct {
	Node string `json:"node"`
	Ops  []int  `json:"ops"` // indexes of the distinct operations
}

func (e *compactEntry) operations() (n int) {
	for _, orders := range e.Orders {
		n += len(orders.Ops)
	}
	return n
}

// EntrySizer measures encoded commands for the membership.
type EntrySizer struct{}

// Size returns the size of an encoded command without compression.
func (EntrySizer) Size(data []byte) int {
	size, _ := deflate.Size(data)
	return size
}

func (c *Command) encodeCompact() ([]byte, error) {
	e := compactEntry{Command: *c}
	if c.Begin != nil {
		e.Command.Begin = new(*c.Begin)
		e.Command.Begin.Ops, e.Orders = distinctOperations(c.Begin.Ops)
	}
	plain, err := json.Marshal(e)
	if err != nil {
		return nil, err
	}
	if len(plain) > maxExpandedEntry || e.operations() > maxOrders {
		return nil, errEntryTooLarge
	}
	return deflate.Compress(plain)
}

func distinctOperations(ops []Operation) (distinct []Operation, orders []nodeOrders) {
	latest := map[string]int{} // by resource
	for _, op := range ops {
		i, known := latest[op.Action.Resource]
		if !known || !reflect.DeepEqual(distinct[i].onNode(op.Node), op) {
			i, distinct = len(distinct), append(distinct, op)
			latest[op.Action.Resource] = i
		}
		if len(orders) == 0 || orders[len(orders)-1].Node != op.Node {
			orders = append(orders, nodeOrders{Node: op.Node})
		}
		last := &orders[len(orders)-1]
		last.Ops = append(last.Ops, i)
	}
	return distinct, orders
}

// onNode returns the same operation for another node. What it replaces is part of the log's format.
func (o *Operation) onNode(node string) Operation {
	op := *o
	op.Action.Reasons = slices.Clone(op.Action.Reasons)
	texts := []*string{&op.Node, &op.Key, &op.Action.Node, &op.Action.ID}
	for i := range op.Action.Reasons {
		texts = append(texts, &op.Action.Reasons[i].Text)
	}
	for _, text := range texts {
		if head, ok := strings.CutSuffix(*text, o.Node); ok {
			*text = head + node
		}
	}
	return op
}

func (c *Command) decodeCompact(data []byte) error {
	if size, _ := deflate.Size(data); size > maxExpandedEntry {
		return errEntryTooLarge
	}
	plain, err := deflate.Expand(data)
	if err != nil {
		return err
	}
	var e compactEntry
	if err := decodeStrictly(plain, &e); err != nil {
		return err
	}
	if e.operations() > maxOrders {
		return errEntryTooLarge
	}
	if *c = e.Command; c.Begin == nil {
		return nil
	}
	distinct := c.Begin.Ops
	c.Begin.Ops = nil
	for _, orders := range e.Orders {
		for _, i := range orders.Ops {
			if i < 0 || i >= len(distinct) {
				return errors.New("an order refers to an operation that the entry does not contain")
			}
			c.Begin.Ops = append(c.Begin.Ops, distinct[i].onNode(orders.Node))
		}
	}
	return nil
}
