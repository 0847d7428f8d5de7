package collect

import (
	"github.com/prometheus/procfs"
)

// process is one of this boot, whose number may be used again.
type process struct {
	pid  int
	born uint64
}

// relatives are those of a process when it was first seen. So only new processes have to be read.
type relatives struct{ parent, session int }

// stat is zero for a process that has gone.
func (m *Meter) stat(pid int) (stat procfs.ProcStat) {
	if p, err := m.proc.Proc(pid); err == nil {
		stat, _ = p.Stat()
	}
	return stat
}

// findMains asks for a main process only if the last one has ended.
func (m *Meter) findMains(running []Resource) {
	mains := map[string]process{}
	for _, rsc := range running {
		if rsc.Main == nil {
			continue
		}
		main, known := m.resources.mains[rsc.Name]
		if !known || m.stat(main.pid).Starttime != main.born {
			main.pid, _ = ask(&m.aside, rsc.Name, rsc.Main)
			main.born = m.stat(main.pid).Starttime
		}
		if main.pid > 1 && main.born != 0 {
			mains[rsc.Name] = main
		}
	}
	m.resources.mains = mains
}

// families lists each main process with its descendants and its session.
func (m *Meter) families(running []Resource) map[int][]int {
	r := &m.resources
	if m.findMains(running); len(r.mains) == 0 {
		r.relatives = nil
		return nil
	}
	families := map[int][]int{}
	for _, main := range r.mains {
		families[main.pid] = nil
	}
	all, _ := m.proc.AllProcs() // then the families are empty
	before := r.relatives
	r.relatives = make(map[int]relatives, len(all))
	for _, p := range all {
		rel, known := before[p.PID]
		if !known {
			stat, _ := p.Stat() // one that has gone is nobody's child
			rel = relatives{stat.PPID, stat.Session}
		}
		r.relatives[p.PID] = rel
	}
	for _, p := range all {
		if main := r.mainOf(p.PID, families); main != 0 {
			families[main] = append(families[main], p.PID)
		}
	}
	return families
}

// deepest ends the search for an ancestor: numbers that were used again can form a circle.
const deepest = 32

func (r *resources) mainOf(pid int, families map[int][]int) int {
	for depth := 0; pid > 1 && depth < deepest; depth++ {
		rel := r.relatives[pid]
		for _, candidate := range []int{pid, rel.session} {
			if _, isMain := families[candidate]; isMain {
				return candidate
			}
		}
		pid = rel.parent
	}
	return 0
}
