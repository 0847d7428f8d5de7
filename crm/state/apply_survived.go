package state

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/fencing"
)

// Survived is a node's own report that it still runs in a boot that was confirmed off. A node that
// is cut off can not be heard while it is fenced, so only this shows that the device was wrong.
type Survived struct {
	Node string `json:"node"`
	Boot uint64 `json:"boot"`
}

// survived marks the devices that claimed to have switched the boot off.
func (t *transition) survived(c *Survived) *Refusal {
	for i, f := range slices.Backward(t.s.FenceLog) {
		if !f.OK || f.Target != c.Node || f.Boot != c.Boot {
			continue
		}
		if f.Receipt == nil || f.Receipt.Class != fencing.Power || len(f.Receipt.Devices) == 0 || f.Survived {
			break
		}
		end := &FenceEnd{Target: c.Node}
		for _, device := range f.Receipt.Devices {
			text := fmt.Sprintf("%s said that %s was off, but it kept running: what it ran may have run twice", device, c.Node)
			end.Doubts = append(end.Doubts, fencing.Doubt{Device: device, Text: text})
			t.audit("%s", text)
		}
		t.updateDoubts(end)
		t.s.FenceLog = slices.Clone(t.s.FenceLog)
		t.s.FenceLog[i].Survived = true
		t.node(c.Node).Proven = FenceProof{}
		return nil
	}
	return refuse(Stale, "no device is left to doubt for boot %d of %s", c.Boot, c.Node)
}
