package sim

import (
	"math"

	"github.com/anishathalye/porcupine"
)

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

func (w *world) beginCall(a access) *call {
	c := &call{access: a, begun: int64(w.elapsed()), ended: math.MaxInt64}
	w.apps.calls = append(w.apps.calls, c)
	return c
}

func (w *world) endCall(c *call, answer any) {
	c.ended, c.answer = int64(w.elapsed()), answer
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

// checkHistories is I19. A write without an answer stays open to the end, unless the log shows that it has had no effect.
func (w *world) checkHistories() {
	for _, key := range []string{registerKey, registerPath} {
		var history []porcupine.Operation
		for _, c := range w.apps.calls {
			if c.key == key && (c.answer != nil || c.value != "" && w.apps.written[c.value]) {
				history = append(history, porcupine.Operation{Input: c.access, Call: c.begun, Output: c.answer, Return: c.ended})
			}
		}
		if !porcupine.CheckOperations(registerModel, history) {
			w.violate("I19", "the %d calls for %s have no order that explains their answers", len(history), key)
		}
	}
}
