package state

import "github.com/holdfast-ha/holdfast/fencing"

// Waking is the second half of a reboot: the node is confirmed off and its executor is to
// switch it on again. The state keeps this until it is done or the node is back, so that
// another executor can finish the job if the first one dies.
type Waking struct {
	Target      string          `json:"target"`
	Boot        uint64          `json:"boot"` // that was fenced
	Executor    string          `json:"executor"`
	Incarnation uint64          `json:"incarnation,omitempty"` // of the executor
	Attempt     int             `json:"attempt"`               // 0 is the fencing's own
	Running     bool            `json:"running"`
	Since       int64           `json:"since"`           // begin or end of this attempt, by the proposer's clock
	Retry       int64           `json:"retry,omitempty"` // not before, Unix milliseconds
	LastError   string          `json:"last-error,omitempty"`
	Receipt     fencing.Receipt `json:"receipt"`
}

// Wake hands the switching on of a fenced node to another executor. The attempt
// must be one higher than the last one.
type Wake struct {
	Target   string `json:"target"`
	Boot     uint64 `json:"boot"`
	Executor string `json:"executor"`
	Attempt  int    `json:"attempt"`
}

// Woken is the outcome of one attempt to switch a fenced node on.
type Woken struct {
	Target  string `json:"target"`
	Boot    uint64 `json:"boot"`
	Attempt int    `json:"attempt"`
	Error   string `json:"error,omitempty"`
	Retry   int64  `json:"retry,omitempty"` // not before, Unix milliseconds; without an error: if the node has not come by then
}

func (w *Woken) looksAgain() bool { return w.Error == "" && w.Retry != 0 }

func (t *transition) powerOns() map[string]*Waking {
	if t.once("waking") {
		t.s.Waking = clone(t.s.Waking)
	}
	return t.s.Waking
}

// expectPowerOn notes that the executor of a confirmed reboot goes on to switch the node
// on. One whose daemon has been replaced since does not.
func (t *transition) expectPowerOn(f *Fencing, e *FenceEnd) {
	w := &Waking{Target: f.Target, Boot: f.Boot, Executor: e.Executor, Running: true, Since: t.c.At, Receipt: *e.Receipt}
	if f.Executor == e.Executor && f.Attempt == e.Attempt {
		w.Incarnation = f.Incarnation
	}
	t.powerOns()[f.Target] = w
}

// endPowerOn drops a pending power-on that is done or no longer needed.
func (t *transition) endPowerOn(node string) {
	if t.s.Waking[node] != nil {
		delete(t.powerOns(), node)
	}
}

func (t *transition) pendingPowerOn(target string, boot uint64) (*Waking, *Refusal) {
	w := t.s.Waking[target]
	if w == nil || w.Boot != boot {
		return nil, refuse(Stale, "node %s no longer needs to be switched on after the fencing of boot %d", target, boot)
	}
	own := *w
	return &own, nil
}

func (t *transition) powerOn(c *Wake) *Refusal {
	w, refused := t.pendingPowerOn(c.Target, c.Boot)
	e := t.s.Nodes[c.Executor]
	switch {
	case refused != nil:
		return refused
	case c.Attempt != w.Attempt+1:
		return refuse(Stale, "attempt %d to switch node %s on is out of sequence", c.Attempt, c.Target)
	case e == nil || e.Phase != PhaseMember:
		return refuse(Stale, "node %s is not a member and cannot switch %s on", c.Executor, c.Target)
	}
	w.Executor, w.Incarnation, w.Attempt = c.Executor, e.Incarnation, c.Attempt
	w.Running, w.Since, w.Retry = true, t.c.At, 0
	t.powerOns()[c.Target] = w
	return nil
}

func (t *transition) poweredOn(c *Woken) *Refusal {
	w, refused := t.pendingPowerOn(c.Target, c.Boot)
	switch {
	case refused != nil:
		return refused
	case c.Error == "" && !c.looksAgain():
		t.endPowerOn(c.Target)
	case c.Attempt != w.Attempt:
		return refuse(Stale, "attempt %d to switch node %s on was abandoned", c.Attempt, c.Target)
	default:
		w.Running, w.Since, w.Retry, w.LastError = false, t.c.At, c.Retry, c.Error
		t.powerOns()[c.Target] = w
	}
	return nil
}
