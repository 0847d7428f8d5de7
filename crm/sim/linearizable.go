package sim

import "github.com/anishathalye/porcupine"

// register is a key or a znode, as clients see it.
type register struct {
	value   string
	version int64
}

// access is a read of a register, or with a value a write. No value is written twice.
type access struct {
	key, value string
	onlyAt     int64 // the version that a write asks for; -1: any
}

// call is an access with its times. Its answer is a register, whether a write was done, or nil if there was none.
type call struct {
	access
	begun, ended int64
	answer       any
}

// moment is a time of the histories. No two are equal.
func (a *applications) moment() int64 {
	a.moments++
	return a.moments
}

// wrote notes when a value has first been in a store.
func (a *applications) wrote(value []byte) {
	if a.written[string(value)] == 0 {
		a.written[string(value)] = a.moment()
	}
}

func (w *world) beginCall(a access) *call {
	c := &call{access: a, begun: w.apps.moment()}
	w.apps.calls = append(w.apps.calls, c)
	return c
}

func (w *world) endCall(c *call, answer any) {
	c.ended, c.answer = w.apps.moment(), answer
	w.stats.Calls++
}

var registerModel = porcupine.Model{
	Init: func() any { return register{} },
	Step: func(state, input, answer any) (bool, any) {
		switch r, a := state.(register), input.(access); {
		case a.value == "":
			return answer == r, r
		case a.onlyAt >= 0 && a.onlyAt != r.version:
			return answer == false, r
		default:
			return answer != false, register{a.value, r.version + 1}
		}
	},
}

// checkHistories is I19. A write that has had an effect is placed where the log shows it, answered or not.
// That is stricter than leaving it open, and a search among dozens of open writes would take hours.
func (w *world) checkHistories() {
	for _, key := range []string{registerKey, registerPath} {
		var history []porcupine.Operation
		for _, c := range w.apps.calls {
			op, at := porcupine.Operation{Input: c.access, Call: c.begun, Output: c.answer, Return: c.ended}, w.apps.written[c.value]
			switch {
			case c.key != key:
			case c.value != "" && at > c.begun && (c.answer == nil || at < c.ended):
				op.Call, op.Return = at, at
				history = append(history, op)
			case c.answer != nil:
				history = append(history, op)
			}
		}
		if !porcupine.CheckOperations(registerModel, history) {
			w.violate("I19", "the %d calls for %s are not linearizable", len(history), key)
		}
	}
}
