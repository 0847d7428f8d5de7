package postgres

import (
	"cmp"
	"slices"
	"time"
)

// nobody is a standby name that no replica has, so commits wait. It is used between a promotion and its record, and in
// the mode "strict" while there is no replica.
const nobody = "holdfast_nobody"

// scene is what a primary sees of itself.
type scene struct {
	me        string
	system    string
	timeline  uint64
	record    Record
	mode      string
	maxLag    uint64
	waits     string   // the standbys that commits wait for; "" for none at all
	barrier   position // the WAL position at which every server process had that setting; 0 until then
	end       position // how far the log is
	replicas  []replica
	connected bool // the one that commits wait for streams
	marked    bool // the last checkpoint is on the current timeline
	data      string

	failovers []failover
	archive   *archiveState
	age       time.Duration // of the record
}

// replica is one that follows this primary.
type replica struct {
	name     string
	folder   string // the identity of its data folder
	flushed  position
	healthy  bool // it streams, and has answered a moment ago
	hindered bool // it could not take writes after a promotion
	wanted   bool // an operator is about to promote it
}

// step is the next thing to do. The zero value means that nothing is needed.
type step struct {
	write *Record // bring this to the log
	wait  *string // let commits wait for this replica
}

// settled is how long after a change of synchronous_standby_names some process of the
// server may still go by the old value: each takes it over for itself.
const settled = 300 * time.Millisecond

// Positions advance with every commit, so the record follows them only at intervals.
const (
	reachedEvery  = 5 * time.Second
	archivedEvery = time.Second
)

// next says what a primary has to do.
func next(v scene) step {
	do := v.nextRoles()
	if do == (step{}) {
		archived := v.archive == v.record.Archive || v.archive != nil && v.record.Archive != nil && *v.archive == *v.record.Archive
		if v.age >= reachedEvery && v.reached(v.record.May) != v.record.Reached || v.age >= archivedEvery && !archived {
			do.write = &v.record
		}
	}
	if r := do.write; r != nil {
		r.Reached, r.Failovers, r.Archive = v.reached(r.May), v.failovers, v.archive
	}
	return do
}

// reached is the position that the primary and some replicas have all flushed.
func (v scene) reached(replicas []string) string {
	at := v.end
	for _, name := range replicas {
		at = min(at, v.flushed(name))
	}
	return at.String()
}

// nextRoles decides for which replica commits wait, and which may take over.
func (v scene) nextRoles() step {
	truth := Record{Primary: v.me, System: v.system, Timeline: v.timeline, Data: v.data}
	if v.record.Primary != v.me || v.record.System != v.system || v.record.Timeline != v.timeline || v.record.End != "" || v.record.Data != v.data {
		return step{write: &truth}
	}
	if v.mode == Async {
		return v.nextAsync(truth)
	}
	best := v.best()
	if !v.healthy(v.waits) {
		switch {
		case len(v.record.May) > 0: // before commits stop waiting for it
			return step{write: &truth}
		case best != "":
			return step{wait: &best}
		case v.mode == Sync && v.waits != "":
			return step{wait: new(string)}
		case v.mode == Strict && v.waits == "": // the mode was changed while the primary was alone
			absent := nobody
			return step{wait: &absent}
		}
		return step{}
	}
	with := truth
	with.admit(v.find(v.waits))
	// A replica that has less than the record says may have returned with an older copy of its data.
	reached, _ := parsePosition(v.record.Reached) // 0 if there is none
	whole := v.flushed(v.waits) >= reached
	if v.record.admitsAs(with) && whole {
		return step{}
	}
	if len(v.record.May) > 0 {
		return step{write: &truth}
	}
	if whole && v.barrier != 0 && v.flushed(v.waits) >= v.barrier {
		return step{write: &with}
	}
	return step{}
}

// nextAsync keeps in the record the replicas that are not far behind. A dropped replica is
// added again at half the distance, so that the log is not written at each swing.
func (v scene) nextAsync(truth Record) step {
	if v.waits != "" {
		return step{wait: new(string)}
	}
	for _, r := range v.replicas {
		limit := v.maxLag
		if !slices.Contains(v.record.May, r.name) {
			limit /= 2
		}
		if r.healthy && uint64(v.end-min(v.end, r.flushed)) <= limit {
			truth.admit(r)
		}
	}
	slices.Sort(truth.May)
	if v.record.admitsAs(truth) {
		return step{}
	}
	return step{write: &truth}
}

func (v scene) find(name string) replica {
	for _, r := range v.replicas {
		if r.name == name {
			return r
		}
	}
	return replica{}
}

func (v scene) healthy(name string) bool     { return name != "" && v.find(name).healthy }
func (v scene) flushed(name string) position { return v.find(name).flushed }

// best is the healthy replica that is furthest ahead.
func (v scene) best() string {
	all := slices.DeleteFunc(slices.Clone(v.replicas), func(r replica) bool { return !r.healthy })
	if len(all) == 0 {
		return ""
	}
	return slices.MaxFunc(all, func(a, b replica) int {
		return cmp.Or(cmp.Compare(a.flushed, b.flushed), cmp.Compare(b.name, a.name))
	}).name
}
