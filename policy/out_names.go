package policy

import (
	"strconv"
	"strings"
)

// texts puts many short texts behind each other into few pieces of memory.
type texts struct{ b strings.Builder }

func (t *texts) join(parts ...string) string {
	need := 0
	for _, p := range parts {
		need += len(p)
	}
	if t.b.Cap()-t.b.Len() < need {
		size := min(max(2*t.b.Cap(), 1<<10), 1<<16)
		t.b = strings.Builder{} // what is in the full one stays valid
		t.b.Grow(max(need, size))
	}
	from := t.b.Len()
	for _, p := range parts {
		t.b.WriteString(p)
	}
	return t.b.String()[from:]
}

// taken finds names that are in the plan already. It keeps places in the plan,
// not names: a map would need six times the memory.
type taken []int32

func newTaken(n int) taken {
	size := 16
	for size < 2*n {
		size *= 2
	}
	return make(taken, size)
}

// add notes the name of the action at a place; false if there is one of that
// name before.
func (t taken) add(list []Action, name string, place int) bool {
	i := uint32(2166136261) // FNV-1a
	for k := range len(name) {
		i = (i ^ uint32(name[k])) * 16777619
	}
	for mask := uint32(len(t) - 1); ; i++ {
		switch at := &t[i&mask]; {
		case *at == 0:
			*at = int32(place + 1)
			return true
		case list[*at-1].ID == name:
			return false
		}
	}
}

// names gives every action its place in the plan, and an id that is stable
// between equal plans.
func (m *model) names(list []*action, out []Action) {
	known := newTaken(len(list))
	again := map[string]int{}
	for i, a := range list {
		name := m.actionID(a)
		if !known.add(out, name, i) {
			again[name]++
			name = m.texts.join(name, "#", strconv.Itoa(1+again[name]))
		}
		out[i].ID, a.place = name, int32(i)
	}
}

func (m *model) actionID(a *action) string {
	if a.rsc == nil {
		switch {
		case a.special().fenceOp == TaskOn:
			return "unfence_" + a.node.name
		case a.task == "stonith":
			return "fence_" + a.node.name
		case a.task == TaskShutdown:
			return "shutdown_" + a.node.name
		}
		return a.key.task
	}
	interval, cancel, at, where := "0", "", "", ""
	if a.key.interval != 0 {
		interval = itoa(a.key.interval)
	}
	if a.task == TaskCancel {
		cancel = "cancel-"
	}
	if a.node != nil && (!a.is(actPseudo) || a.rsc.kind == Primitive) {
		at, where = "@", a.node.name
	}
	return m.texts.join(a.rsc.id, "_", cancel, a.key.task, "_", interval, at, where)
}
