package state

import (
	"testing"

	"github.com/holdfast-ha/holdfast/fencing"
)

// fenceAndRejoin is one loss of a node that ends with its confirmed fencing and its
// return.
func (h *history) fenceAndRejoin(node string, boot uint64, requested string) {
	h.t.Helper()
	h.must(Command{Lost: &Lost{Node: node, Boot: boot}})
	h.must(Command{FenceBegin: &FenceBegin{Target: node, Boot: boot, Action: "reboot", Reason: "lost", Requested: requested, Executor: "n1", Attempt: 1}})
	h.must(Command{FenceEnd: &FenceEnd{
		ID: h.s.Fencing[node].ID, Attempt: 1, Target: node, Boot: boot, Executor: "n1",
		Receipt: &fencing.Receipt{Target: node, Boot: boot, Class: fencing.Power},
	}})
	h.must(Command{Join: &Join{Node: node, Boot: boot + 1, Incarnation: 1}})
}

func TestANodeThatIsFencedAgainAndAgainIsKeptEmpty(t *testing.T) {
	h := begin(t)
	for _, n := range []string{"n1", "n2", "n3"} {
		h.must(Command{Join: &Join{Node: n, Boot: 1, Incarnation: 1}})
	}
	h.fenceAndRejoin("n3", 1, "")
	h.fenceAndRejoin("n3", 2, "root@n1") // requested fencings say nothing about the node
	h.fenceAndRejoin("n3", 3, "")
	if h.s.Settings.Nodes["n3"].Standby {
		t.Fatal("two losses are no pattern yet")
	}
	h.fenceAndRejoin("n3", 4, "")
	if set := h.s.Settings.Nodes["n3"]; !set.Standby || set.Quarantine != "fenced 3 times within an hour" {
		t.Fatalf("the third loss within an hour was overlooked: %+v", set)
	}

	no := false
	h.must(Command{By: "root@n1", SetNode: &SetNode{Node: "n3", Standby: &no}})
	if set, ok := h.s.Settings.Nodes["n3"]; ok {
		t.Fatalf("a person's word did not end it: %+v", set)
	}
}

func TestQuarantineNeverLeavesTheClusterWithoutANode(t *testing.T) {
	h := begin(t)
	h.must(Command{Join: &Join{Node: "n1", Boot: 1, Incarnation: 1}})
	h.must(Command{Join: &Join{Node: "n2", Boot: 1, Incarnation: 1}})
	for boot := range uint64(3) {
		h.fenceAndRejoin("n2", boot+1, "")
	}
	if !h.s.Settings.Nodes["n2"].Standby {
		t.Fatal("n2 was fenced three times")
	}
	h.must(Command{Lost: &Lost{Node: "n1", Boot: 1}})
	if set, ok := h.s.Settings.Nodes["n2"]; ok {
		t.Fatalf("n1 is lost and n2 may run nothing: %+v", set)
	}

	yes := true
	h.must(Command{Join: &Join{Node: "n1", Boot: 2, Incarnation: 1}})
	h.must(Command{SetNode: &SetNode{Node: "n1", Standby: &yes}})
	h.fenceAndRejoin("n2", 4, "")
	if h.s.Settings.Nodes["n2"].Standby {
		t.Fatal("n1 is in standby: n2 is the last that may run anything")
	}
}

func TestFailedFencingsAreForgottenAndProofsAreNot(t *testing.T) {
	h := begin(t)
	h.must(Command{Join: &Join{Node: "n1", Boot: 1, Incarnation: 1}})
	h.must(Command{Join: &Join{Node: "n2", Boot: 1, Incarnation: 1}})
	h.must(Command{Lost: &Lost{Node: "n2", Boot: 1}})
	h.must(Command{FenceBegin: &FenceBegin{Target: "n2", Boot: 1, Action: "off", Reason: "lost", Executor: "n1", Attempt: 1}})
	end := FenceEnd{ID: h.s.Fencing["n2"].ID, Attempt: 1, Target: "n2", Boot: 1, Executor: "n1", Error: "no route to host"}
	h.must(Command{FenceEnd: &end})
	end.Receipt, end.Error = receipt("n2", 1), ""
	h.must(Command{FenceEnd: &end})
	h.must(Command{ForgetFencings: &ForgetFencings{Target: "n1"}})
	if len(h.s.FenceLog) != 2 {
		t.Fatalf("those of n2 were not meant: %+v", h.s.FenceLog)
	}
	h.must(Command{ForgetFencings: &ForgetFencings{}})
	if len(h.s.FenceLog) != 1 || !h.s.FenceLog[0].OK {
		t.Fatalf("the proof alone is to be kept: %+v", h.s.FenceLog)
	}
}

// An operator ends the automatic standby, and tests the fence device on that node.
func TestAManualFencingCausesNoQuarantine(t *testing.T) {
	h := begin(t)
	h.join("n1", 1, 1)
	h.join("n2", 1, 1)
	for boot := range uint64(3) {
		h.fenceAndRejoin("n2", boot+1, "")
	}
	h.must(Command{SetNode: &SetNode{Node: "n2", Standby: new(false)}})
	h.must(Command{FenceBegin: &FenceBegin{Target: "n2", Boot: 4, Reason: "a test", Requested: "root@n1", Manual: true}})
	h.must(Command{FenceBegin: &FenceBegin{Target: "n2", Boot: 4, Reason: "a test", Executor: "n1", Attempt: 1}})
	receipt := fencing.Receipt{Target: "n2", Boot: 4}
	h.must(Command{FenceEnd: &FenceEnd{ID: h.s.Fencing["n2"].ID, Attempt: 1, Target: "n2", Boot: 4, Receipt: &receipt}})
	h.join("n2", 5, 1)
	h.must(Command{Lost: &Lost{Node: "n2", Boot: 5}})
	receipt.Boot = 5
	h.must(Command{By: "root@n1", FenceConfirm: &FenceConfirm{Target: "n2", Boot: 5, Receipt: receipt, Manual: true}})
	if set := h.s.Settings.Nodes["n2"]; set.Standby {
		t.Errorf("n2 is in standby again: %+v", set)
	}
}
