package state

import "reflect"

// OnlyOperatedSince reports whether an earlier state differs from this one in nothing that a decision on
// resources looks at, apart from the operations in flight and the histories.
//
// All fields count but those that are named here, so a new one cannot be forgotten. That is cheap, since
// states share what has not changed, and DeepEqual does not look into that.
func (s *State) OnlyOperatedSince(was *State) bool {
	return max(s.Changed["config"], s.Changed["nodes"]) <= was.Index && reflect.DeepEqual(was.withoutOperations(), s.withoutOperations())
}

func (s *State) withoutOperations() *State {
	var none State
	rest := *s
	rest.Index, rest.Clock, rest.Changed, rest.Pending, rest.Untried = 0, 0, nil, nil, nil
	rest.Jobs, rest.Attributes, rest.Verdicts, rest.Alerted, rest.AlertsBehind = none.Jobs, nil, nil, 0, nil
	rest.Nodes = make(map[string]*Node, len(s.Nodes))
	for name, n := range s.Nodes {
		own := *n
		own.History, own.Awaited, own.Unseen, own.Incoming = nil, nil, nil, nil
		rest.Nodes[name] = &own
	}
	return &rest
}
