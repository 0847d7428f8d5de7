package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"

	"github.com/holdfast-ha/holdfast/crm/state/internal/deflate"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Nearly all histories of a large cluster say only that a probe found the resource stopped. A compact snapshot
// holds each such result once, and for each node the set of results that it has.
//
// Invariant: the encoding loses nothing. A member that restores it has the state of one that applied the log.

// stoppedSets are the histories that a compact snapshot keeps outside its state.
type stoppedSets struct {
	Results []stoppedResult        `json:"results"`
	Nodes   map[string]*stoppedSet `json:"nodes"`
}

// stoppedResult is a history of one record, without the node's name and the record's [varyingFields].
type stoppedResult struct {
	Resource string          `json:"resource"`
	Class    string          `json:"class"`
	Provider string          `json:"provider,omitempty"`
	Type     string          `json:"type"`
	Record   policy.OpRecord `json:"record"`
}

// stoppedSet is a table with a row for each history, stored by column. Each cell holds the difference from the one above.
type stoppedSet [stoppedColumns][]int64

const stoppedColumns = 7

// varyingFields returns a row of a stoppedSet. result is an index of stoppedSets.Results.
func varyingFields(result *int64, r *policy.OpRecord) [stoppedColumns]*int64 {
	return [...]*int64{result, &r.CallID, &r.TransitionID, &r.LastChange, &r.LastRun, &r.ExecMS, &r.QueueMS}
}

// CompactSnapshot is like [State.Snapshot], but much smaller. Only programs that know log format 10 can restore it.
func (s *State) CompactSnapshot() ([]byte, error) {
	rest, sets, known := *s, stoppedSets{Nodes: map[string]*stoppedSet{}}, map[stoppedResult]int64{}
	rest.Nodes = map[string]*Node{}
	for _, name := range mapkeys.Sorted(s.Nodes) {
		rest.Nodes[name] = sets.extract(name, *s.Nodes[name], known)
	}
	plain, err := rest.AppendSnapshot(nil)
	stopped, failed := json.Marshal(sets)
	if err = errors.Join(err, failed); err != nil {
		return nil, err
	}
	return deflate.Compress(fmt.Appendf(plain[:len(plain)-len("}")], `,"stopped":%s}`, stopped))
}

// extract adds a node's set, and returns the node with its other histories. known is the index of Results.
func (s *stoppedSets) extract(node string, n Node, known map[stoppedResult]int64) *Node {
	var set stoppedSet
	var above [stoppedColumns]int64
	others := map[string]*ResourceHistory{}
	for _, name := range mapkeys.Sorted(n.History) {
		h := n.History[name]
		rec, ok := h.LastRecord(name)
		if !ok || rec.OnNode != node || !h.hasOnlyOneRecord() {
			others[name] = h
			continue
		}
		result := stoppedResult{name, h.Class, h.Provider, h.Type, rec}
		result.Record.OnNode = ""
		for _, field := range varyingFields(new(int64), &result.Record) {
			*field = 0
		}
		index, ok := known[result]
		if !ok {
			index = int64(len(s.Results))
			known[result], s.Results = index, append(s.Results, result)
		}
		for i, field := range varyingFields(&index, &rec) {
			set[i], above[i] = append(set[i], *field-above[i]), *field
		}
	}
	s.Nodes[node], n.History = &set, others
	return &n
}

// hasOnlyOneRecord reports whether a stoppedResult can hold the history. All fields count but those that are named
// here, so a new one cannot be forgotten.
func (h *ResourceHistory) hasOnlyOneRecord() bool {
	rest := *h
	rest.Class, rest.Provider, rest.Type, rest.Records = "", "", "", nil
	return len(h.Records) == 1 && reflect.ValueOf(rest).IsZero()
}

// restore puts the histories back into a state that has just been decoded.
func (s *stoppedSets) restore(into *State) error {
	for node, set := range s.Nodes {
		if n := into.Nodes[node]; n == nil || set == nil || !set.restore(node, n, s.Results) {
			return fmt.Errorf("the snapshot of the state is damaged: the stopped resources of node %q cannot be read", node)
		}
	}
	return nil
}

func (set *stoppedSet) restore(node string, n *Node, results []stoppedResult) (ok bool) {
	n.History = clone(n.History)
	var values [stoppedColumns]int64
	for row := range set[0] {
		for i, column := range set {
			if len(column) != len(set[0]) {
				return false
			}
			values[i] += column[row]
		}
		if values[0] < 0 || values[0] >= int64(len(results)) {
			return false
		}
		r := results[values[0]]
		r.Record.OnNode = node
		for i, field := range varyingFields(new(int64), &r.Record) {
			*field = values[i]
		}
		n.History[r.Resource] = &ResourceHistory{Class: r.Class, Provider: r.Provider, Type: r.Type, Records: map[string]policy.OpRecord{lastID(r.Resource): r.Record}}
	}
	return true
}
