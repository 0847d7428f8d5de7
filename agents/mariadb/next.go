package mariadb

import (
	"slices"
	"time"
)

// scene is a primary's view of itself. [next] relies on its parts being queried in this order.
type scene struct {
	me, system  string
	data        string // the folder's identity
	record      Record
	runs        []string      // the other nodes' servers
	waits       bool          // each commit waits for a replica, however long that takes
	caught      bool          // a replica that is named in the record has all that was in the log after the above was seen
	ready       bool          // a replica has caught up, so that commits may wait for it
	stuck       time.Duration // how long commits have waited, or would wait, without a confirmation
	syncTimeout time.Duration
	mode        string
}

// step is the next thing to do. The zero value means that nothing is needed.
type step struct {
	write *Record // bring this to the log
	wait  *bool   // let commits wait for a replica, or not
}

// next says what a primary has to do.
func next(v scene) step {
	truth := v.record
	if truth.Primary != v.me || truth.System != v.system {
		return step{write: &Record{Primary: v.me, System: v.system, With: v.runs, Data: v.data}}
	}
	if truth.Data != v.data && v.data != "" { // a folder that was emptied has none
		truth.Data = v.data
		return step{write: &truth}
	}
	alone := v.mode == Sync && v.waits && (v.stuck > v.syncTimeout || len(v.runs) == 0) // without any other server there is nothing to wait for
	if truth.Whole && (alone || !v.waits) {                                             // before commits stop waiting
		truth.Whole = false
		return step{write: &truth}
	}
	if alone {
		return step{wait: new(bool)}
	}
	if !v.waits && (v.ready || v.mode == Strict) {
		yes := true
		return step{wait: &yes}
	}
	// A replica is recorded before it may connect. One that is gone stays recorded until
	// another has caught up, because it may be the only one with some commit.
	truth.With = v.runs
	if !v.caught {
		truth.With = union(v.record.With, v.runs)
	}
	truth.Whole = v.record.Whole || v.waits && v.caught
	if truth.Whole == v.record.Whole && slices.Equal(truth.With, v.record.With) {
		return step{}
	}
	return step{write: &truth}
}

// asks says whether next needs to know what the replicas have.
func (v scene) asks() bool { return !v.record.Whole && v.waits || !slices.Equal(v.record.With, v.runs) }

func union(a, b []string) []string {
	all := append(slices.Clone(a), b...)
	slices.Sort(all)
	return slices.Compact(all)
}
