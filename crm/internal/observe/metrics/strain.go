package metrics

import (
	"cmp"
	"maps"
	"slices"
)

// Strain is a disk that fills, or lasting pressure.
type Strain struct {
	Metric Metric // [DiskFull], which includes inodes, or a node's pressure
	Of     string // the mount point
}

// Limits are the ratios above which a measurement counts towards a strain.
type Limits struct{ Disk, Pressure float64 }

// Strains follows them over time. Its zero value knows of none.
//
// A strain goes into the log and may move resources, so it must not flap. Each has a score, which a measurement above
// the limit raises and any other lowers. The strain begins at the full score and ends at zero, and while it lasts the
// limit is a little lower.
type Strains struct {
	scores map[Strain]score
}

type score struct {
	points int
	lasts  bool
}

// fullScore is a minute for a disk, and ten minutes for pressure.
func (s Strain) fullScore() int {
	if s.Metric == DiskFull {
		return 6
	}
	return 60
}

// Resume takes over a strain that an earlier daemon has reported.
func (w *Strains) Resume(s Strain) { w.set(s, score{s.fullScore(), true}) }

func (w *Strains) set(s Strain, to score) {
	if w.scores == nil {
		w.scores = map[Strain]score{}
	}
	w.scores[s] = to
}

// Step takes a measurement, and returns the strains that last.
func (w *Strains) Step(f Frame, limits Limits) []Strain {
	var above []Strain
	weigh := func(s Strain, value, limit, easing float64) {
		if w.scores[s].lasts && limit < 1 {
			limit *= easing
		}
		if value > limit && !slices.Contains(above, s) {
			above = append(above, s)
		}
	}
	for i := range f.Subjects {
		switch s := &f.Subjects[i]; s.Kind {
		case Node:
			for _, m := range []Metric{CPUPressure, MemoryPressure, IOPressure} {
				if m != IOPressure || !idleIOWait(s, f) {
					weigh(Strain{Metric: m}, s.Get(m), limits.Pressure, 0.5)
				}
			}
		case Disk:
			weigh(Strain{DiskFull, s.Name}, s.Get(DiskFull), limits.Disk, 0.97)
			weigh(Strain{DiskFull, s.Name}, s.Get(DiskInodes), limits.Disk, 0.97)
		}
	}
	for _, s := range above {
		points := min(w.scores[s].points+1, s.fullScore())
		w.set(s, score{points, w.scores[s].lasts || points == s.fullScore()})
	}
	var lasting []Strain
	for s, now := range w.scores {
		if !slices.Contains(above, s) {
			now.points--
			w.scores[s] = now
		}
		if now.lasts && now.points > 0 {
			lasting = append(lasting, s)
		}
	}
	maps.DeleteFunc(w.scores, func(_ Strain, s score) bool { return s.points == 0 })
	slices.SortFunc(lasting, func(a, b Strain) int { return cmp.Or(cmp.Compare(a.Metric, b.Metric), cmp.Compare(a.Of, b.Of)) })
	return lasting
}

// idleIOWait reports whether a node's I/O pressure is not caused by storage. The kernel also counts an idle
// server that waits in io_uring. A real wait keeps a disk busy or, as on NFS, adds to the load average
// without using a processor.
func idleIOWait(node *Subject, f Frame) bool {
	expected := node.Get(IOPressure) / 2
	busy := func(s Subject) bool { return s.Kind == Disk && s.Get(DiskBusy) >= expected }
	return node.Get(Load1)-node.Get(CPU) < expected && !slices.ContainsFunc(f.Subjects, busy)
}
