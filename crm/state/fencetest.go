package state

import (
	"fmt"
	"slices"
)

// FenceTest asks the members whether they could fence a node, without doing it.
type FenceTest struct {
	ID      string                `json:"id"`
	Target  string                `json:"target"`
	At      int64                 `json:"at"` // Unix milliseconds
	By      string                `json:"by,omitempty"`
	Asked   []string              `json:"asked"` // sorted
	Answers map[string]TestAnswer `json:"answers,omitempty"`
}

// TestAnswer is what one member found.
type TestAnswer struct {
	OK       bool           `json:"ok"` // all devices of one level answered as they should
	Devices  []DeviceAnswer `json:"devices,omitempty"`
	Problems []string       `json:"problems,omitempty"` // why a device is not used, or nothing could be asked
}

// DeviceAnswer is one answer of one device.
type DeviceAnswer struct {
	Level  int    `json:"level"`
	Device string `json:"device"`
	Action string `json:"action"`         // monitor or status
	Plug   string `json:"plug,omitempty"` // how the device knows the target
	OK     bool   `json:"ok"`
	Text   string `json:"text"` // "on", or what went wrong
	TookMS int64  `json:"took-ms"`

	Foreign bool `json:"foreign,omitempty"` // see [fencing.Doubt]
}

// FenceProof says when a node could be fenced for certain.
type FenceProof struct {
	At     int64  `json:"at"`               // Unix milliseconds; 0: never
	By     string `json:"by"`               // the node whose devices did or would do it
	Fenced bool   `json:"fenced,omitempty"` // it was fenced, not only tested
}

// testLife is how long a test waits for answers: a daemon that starts later does
// not ask the devices for a person who has long gone.
const testLife = 10 * 60 * 1000

// Awaits says whether the test still waits for a member's answer.
func (f *FenceTest) Awaits(node string, clock int64) bool {
	_, answered := f.Answers[node]
	return !answered && slices.Contains(f.Asked, node) && clock-f.At < testLife
}

// testFencing begins a test. The target is not asked, because a node cannot confirm its own
// fencing.
func (t *transition) testFencing(c *TestFencing) *Refusal {
	if t.s.Nodes[c.Target] == nil {
		return refuse(NoSuch, "there is no node %s", c.Target)
	}
	test := FenceTest{ID: fmt.Sprintf("t%d", t.s.Index), Target: c.Target, At: t.c.clusterTime(), By: t.c.By, Asked: t.s.OthersAtWork(c.Target)}
	if len(test.Asked) == 0 {
		return refuse(Conflict, "no other node is available to fence %s, and a node cannot confirm its own fencing", c.Target)
	}
	t.s.FenceTests = bounded(t.s.FenceTests, keepTests, test)
	return nil
}

// fenceTested takes an answer, the first of each member.
func (t *transition) fenceTested(c *FenceTested) *Refusal {
	i := slices.IndexFunc(t.s.FenceTests, func(f FenceTest) bool { return f.ID == c.ID })
	if i < 0 || !t.s.FenceTests[i].Awaits(c.Node, t.s.Clock) {
		return refuse(Stale, "no result is expected from %s for fencing test %q", c.Node, c.ID)
	}
	t.s.FenceTests = slices.Clone(t.s.FenceTests)
	test := &t.s.FenceTests[i]
	test.Answers = clone(test.Answers)
	test.Answers[c.Node] = c.Answer
	t.notePlugs(test, c.Answer)
	if n := t.node(test.Target); n != nil && c.Answer.OK {
		n.Proven = FenceProof{At: t.c.clusterTime(), By: c.Node}
		t.clearDoubts(test.Target)
		if c.Remember {
			t.noteTested(test, c.Answer)
		}
	}
	return nil
}

// TestFencing asks every other member whether it could fence a node.
type TestFencing struct {
	Target string `json:"target"`
}

// FenceTested is one member's answer to a test.
type FenceTested struct {
	ID     string     `json:"id"`
	Node   string     `json:"node"` // the answering member
	Answer TestAnswer `json:"answer"`

	// Remember has the devices noted in [State.Answered], which older programs cannot read.
	Remember bool `json:"remember,omitempty"`
}

func (c *FenceTested) hasForeign() bool {
	return slices.ContainsFunc(c.Answer.Devices, func(d DeviceAnswer) bool { return d.Foreign })
}

// dropForeign leaves a test that has failed, without a doubt about the device.
func (c *FenceTested) dropForeign() {
	c.Answer.Devices = slices.Clone(c.Answer.Devices)
	for i := range c.Answer.Devices {
		c.Answer.Devices[i].Foreign = false
	}
}
