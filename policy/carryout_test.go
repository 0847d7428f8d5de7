package policy

import (
	"fmt"
	"slices"
	"strings"
)

// carryOut is a cluster in which everything goes well: it writes into a status
// what the plan's actions would leave there. Agents answer as expected.
func carryOut(in Input, plan *Plan) {
	for i := range plan.Actions {
		a := &plan.Actions[i]
		s := slices.IndexFunc(in.Status.Nodes, func(s NodeState) bool { return s.Name == a.Node })
		switch {
		case a.Kind == PseudoAction || a.Task == TaskNotify:
		case s < 0: // fenced before it was ever seen
			in.Status.Nodes = append(in.Status.Nodes, switchedOff(a.Node))
		case a.Kind == FenceAction, a.Kind == NodeAction:
			in.Status.Nodes[s] = switchedOff(a.Node)
		default:
			carryOutOn(&in.Status.Nodes[s], a, int64(i), in.Now.Unix())
		}
	}
}

func switchedOff(node string) NodeState {
	return NodeState{ID: node, Name: node, InCCM: new("false"), Online: new("offline"), Join: new("down"), Expected: new("down")}
}

func carryOutOn(s *NodeState, a *Action, number, now int64) {
	i := slices.IndexFunc(s.History, func(h ResourceHistory) bool { return h.ID == a.HistoryID })
	switch {
	case a.Task == TaskClearFailCount:
		for j := range s.Attributes {
			s.Attributes[j].Pairs = slices.DeleteFunc(s.Attributes[j].Pairs, func(p Pair) bool {
				return strings.HasPrefix(p.Name, "fail-count-"+a.HistoryID+"#")
			})
		}
		return
	case a.Task == TaskDelete || a.Task == TaskLRMDelete:
		if i >= 0 {
			s.History = slices.Delete(s.History, i, i+1)
		}
		return
	case i < 0:
		i = len(s.History)
		s.History = append(s.History, ResourceHistory{ID: a.HistoryID, Class: a.Class, Provider: a.Provider, Type: a.Type})
	}
	h := &s.History[i]
	for j := range h.Ops {
		if o := &h.Ops[j]; o.Status == OpError {
			o.ID = a.HistoryID + "_last_failure_0"
		}
	}
	h.Ops = slices.DeleteFunc(h.Ops, func(o OpRecord) bool { return replaced(&o, a) })
	if a.Task == TaskCancel {
		return
	}
	key := fmt.Sprintf("%s_%s_%d", a.HistoryID, a.Task, a.IntervalMS)
	h.Ops = append(h.Ops, OpRecord{
		ID: key, Key: key, Operation: a.Task, IntervalMS: a.IntervalMS, CallID: 1000 + number, RC: int64(a.ExpectedRC), ExpectedRC: int64(a.ExpectedRC),
		OnNode: s.ID, MagicOK: true, Decider: "d", TransitionID: 1000 + number, LastChange: now, Digest: a.Digest,
		MigrateSource: a.MigrateSource, MigrateTarget: a.MigrateTarget,
	})
}

// replaced tells whether an entry is no longer kept once an action has ended:
// there is one entry for what happened once, and one for each recurring monitor
// until the resource changes. Failures are remembered until somebody cleans up.
func replaced(o *OpRecord, a *Action) bool {
	switch {
	case o.Status == OpError:
		return false
	case o.IntervalMS > 0:
		return o.IntervalMS == a.IntervalMS || a.Task != TaskMonitor && a.Task != TaskCancel
	}
	return a.IntervalMS == 0
}
