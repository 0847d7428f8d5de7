package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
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
	count     int      // how many replicas commits should wait for
	waits     string   // the sorted standbys that commits wait for, with commas; "" for none at all
	barrier   position // the WAL position at which every server process had that setting; 0 until then
	end       position // how far the log is
	replicas  []replica
	connected bool // a replica that commits wait for is streaming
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
	wait  *string // let commits wait for these replicas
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

// nextRoles decides for which replicas commits wait, and which may take over.
func (v scene) nextRoles() step {
	truth := Record{Primary: v.me, System: v.system, Timeline: v.timeline, Data: v.data}
	if v.record.Primary != v.me || v.record.System != v.system || v.record.Timeline != v.timeline || v.record.End != "" || v.record.Data != v.data {
		return step{write: &truth}
	}
	if v.mode == Async {
		return v.nextAsync(truth)
	}
	// A replica that has less than the record says may have returned with an older copy of its data.
	reached, _ := parsePosition(v.record.Reached) // 0 if there is none
	chosen := v.choose()
	wait := strings.Join(chosen, ",")
	for _, name := range chosen {
		r := v.find(name)
		stays := slices.Contains(v.record.May, name) && slices.Contains(nodeList(v.waits), name) && v.record.Folders[name] == r.folder
		joins := !slices.Contains(v.record.May, name) && wait == v.waits && v.barrier != 0 && r.flushed >= v.barrier
		if r.flushed >= reached && (stays || joins) {
			truth.admit(r)
		}
	}
	switch {
	case !v.record.admitsAs(truth): // before commits stop waiting for a replica
		return step{write: &truth}
	case wait != v.waits && (wait != "" || v.mode == Sync):
		return step{wait: &wait}
	case v.mode == Strict && v.waits == "": // the mode was changed while the primary was alone
		return step{wait: new(nobody)}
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

func (v scene) flushed(name string) position { return v.find(name).flushed }

// healthy reports whether a list names replicas, and all of them are healthy.
func (v scene) healthy(names string) bool {
	return names != "" && !slices.ContainsFunc(nodeList(names), func(name string) bool { return !v.find(name).healthy })
}

// choose returns the healthy replicas for which commits should wait. It prefers the present ones, and then those that
// are furthest ahead.
func (v scene) choose() (names []string) {
	all := slices.DeleteFunc(slices.Clone(v.replicas), func(r replica) bool { return !v.healthy(r.name) })
	rank := func(r replica) position {
		if slices.Contains(nodeList(v.waits), r.name) {
			return endless
		}
		return r.flushed
	}
	slices.SortFunc(all, func(a, b replica) int { return cmp.Or(cmp.Compare(rank(b), rank(a)), cmp.Compare(a.name, b.name)) })
	for _, r := range all {
		if len(names) < v.count && !slices.Contains(names, r.name) { // a replica that has reconnected can be listed twice
			names = append(names, r.name)
		}
	}
	slices.Sort(names)
	return names
}

// standbyNames turns a list of replicas into the setting with which commits wait for all of them.
func standbyNames(waits string) string {
	names := nodeList(waits)
	switch quoted := `"` + strings.Join(names, `","`) + `"`; len(names) {
	case 0:
		return ""
	case 1:
		return quoted
	default:
		return fmt.Sprintf("%d (%s)", len(names), quoted)
	}
}

// parseStandbyNames is the inverse of [standbyNames]. Another value results in a list that is replaced.
func parseStandbyNames(setting string) string {
	_, list, _ := strings.Cut(setting, `"`)
	if waits := strings.ReplaceAll(strings.TrimSuffix(list, ")"), `"`, ""); standbyNames(waits) == setting {
		return waits
	}
	return nobody
}
