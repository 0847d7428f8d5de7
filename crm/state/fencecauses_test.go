package state

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/policy"
)

// fenceFor fences a member because resources failed there.
func (h *history) fenceFor(node string, boot uint64, causes ...string) Command {
	return Command{FenceBegin: &FenceBegin{
		Target: node, Boot: boot, Action: "reboot", Reason: causes[0] + " failed there", Executor: "n1", Attempt: 1, Causes: causes,
	}}
}

func TestNobodyIsFencedForAResourceWhileAnotherNodeIsAway(t *testing.T) {
	h := begin(t)
	for _, n := range []string{"n1", "n2", "n3", "n4"} {
		h.join(n, 1, 1)
	}
	h.must(Command{Leave: &Leave{Node: "n4", Reason: "repair"}})
	h.must(Command{Left: &Left{Node: "n4", Boot: 1}})
	h.must(h.fenceFor("n2", 1, "db")) // a node that left in good order is not away
	h.refused(Stale, "while node n2 is offline", h.fenceFor("n3", 1, "web"))
	h.must(Command{FenceEnd: &FenceEnd{ID: h.s.Fencing["n2"].ID, Attempt: 1, Target: "n2", Boot: 1, Executor: "n1", Receipt: receipt("n2", 1)}})
	h.refused(Stale, "while node n2 is offline", h.fenceFor("n3", 1, "web"))
	h.join("n2", 2, 1)
	h.must(h.fenceFor("n3", 1, "web"))
	// What a lost node ran has to be recovered, even while other nodes are away.
	h.must(Command{Lost: &Lost{Node: "n2", Boot: 2}})
	h.must(Command{FenceBegin: &FenceBegin{Target: "n2", Boot: 2, Action: "reboot", Reason: "lost", Executor: "n1", Attempt: 1}})
}

func TestWhatANodeWasFencedForIsRemembered(t *testing.T) {
	h := begin(t)
	clone := policy.Resource{ID: "all", Kind: policy.Clone, Children: []policy.Resource{{ID: "e", Kind: policy.Primitive}}}
	h.must(Command{SetConfig: &SetConfig{Policy: &policy.Config{Resources: []policy.Resource{clone, {ID: "db", Kind: policy.Primitive}}}}})
	h.join("n1", 1, 1)
	h.join("n2", 1, 1)
	cause := CauseOf(h.s.Config.Policy, "e:1")
	at := h.s.Clock + 1000
	h.must(h.fenceFor("n2", 1, cause))
	n1, n2 := h.s.Nodes["n1"], h.s.Nodes["n2"]
	day := int64(24 * time.Hour / time.Second)
	for _, x := range []struct {
		what   string
		cause  string
		node   *Node
		failed int64 // Unix seconds
		spared bool
	}{
		{"another node, a minute later", "all", n1, at/1000 + 60, true},
		{"another node, at an unknown time", "all", n1, 0, true},
		{"another node, two days later", "all", n1, at/1000 + 2*day, false},
		{"another resource", "db", n1, at/1000 + 60, false},
		{"one more attempt at the same boot", "all", n2, at/1000 + 60, false},
		{"the same node after its boot", "all", &Node{Name: "n2", Boot: 2}, at/1000 + 60, true},
	} {
		if got := h.s.FencedBefore(x.cause, x.node, x.failed); (got != nil) != x.spared {
			t.Errorf("%s: %+v", x.what, got)
		}
	}

	tidied := Command{Term: 1, Cleanup: &Cleanup{Resource: "e"}} // by the controller
	h.apply(tidied)
	h.must(Command{Cleanup: &Cleanup{Resource: "db"}})
	if len(h.s.FencedFor) != 1 {
		t.Fatalf("nobody has cleaned it up: %+v", h.s.FencedFor)
	}
	h.must(Command{Cleanup: &Cleanup{Resource: "e"}})
	if len(h.s.FencedFor) != 0 {
		t.Fatalf("it was cleaned up: %+v", h.s.FencedFor)
	}
}

// Two stops fail for one mistake, and the decision to fence has seen only the first.
func TestAStopThatFailsBeforeTheOrderIsACauseToo(t *testing.T) {
	h := begin(t)
	h.join("n1", 1, 1)
	h.join("n2", 1, 1)
	for rsc, rc := range map[string]int64{"twin": 1, "db": 0} {
		stop := policy.Action{Resource: rsc, HistoryID: rsc, Task: policy.TaskStop}
		h.result(h.begin(Operation{Key: rsc + "_stop_0", Node: "n2", Action: stop}), "n2", rsc, rc)
	}
	h.must(h.fenceFor("n2", 1, "web"))
	for cause, spared := range map[string]bool{"web": true, "twin": true, "db": false} {
		if got := h.s.FencedBefore(cause, h.s.Nodes["n1"], 0); (got != nil) != spared {
			t.Errorf("%s: %+v", cause, got)
		}
	}
}
