package replicated

import (
	"slices"
	"time"
)

// The modes of semi-synchronous replication.
const (
	Sync   = "sync"   // a commit waits for one replica; without any replica the primary continues alone
	Strict = "strict" // without any replica, commits wait
)

// Scene is a primary's view of itself. [Next] relies on its parts being queried in this order.
type Scene struct {
	Me, System  string
	Data        string // the folder's identity
	Record      Record
	Runs        []string      // the other nodes' servers
	Waits       bool          // each commit waits for a replica, however long that takes
	Caught      bool          // a replica that is named in the record has all that was in the log after the above was seen
	Ready       bool          // a replica has caught up, so that commits may wait for it
	Stuck       time.Duration // how long commits have waited, or would wait, without a confirmation
	SyncTimeout time.Duration
	Mode        string
}

// Step is the next thing to do. The zero value means that nothing is needed.
type Step struct {
	Write *Record // bring this to the log
	Wait  *bool   // let commits wait for a replica, or not
}

// Next says what a primary has to do.
func Next(v Scene) Step {
	truth := v.Record
	if truth.Primary != v.Me || truth.System != v.System {
		return Step{Write: &Record{Primary: v.Me, System: v.System, With: v.Runs, Data: v.Data}}
	}
	if truth.Data != v.Data && v.Data != "" { // a folder that was emptied has none
		truth.Data = v.Data
		return Step{Write: &truth}
	}
	alone := v.Mode == Sync && v.Waits && (v.Stuck > v.SyncTimeout || len(v.Runs) == 0) // without any other server there is nothing to wait for
	if truth.Whole && (alone || !v.Waits) {                                             // before commits stop waiting
		truth.Whole = false
		return Step{Write: &truth}
	}
	if alone {
		return Step{Wait: new(bool)}
	}
	if !v.Waits && (v.Ready || v.Mode == Strict) {
		return Step{Wait: new(true)}
	}
	// A replica is recorded before it may connect. One that is gone stays recorded until
	// another has caught up, because it may be the only one with some commit.
	truth.With = v.Runs
	if !v.Caught {
		truth.With = union(v.Record.With, v.Runs)
	}
	truth.Whole = v.Record.Whole || v.Waits && v.Caught
	if truth.Whole == v.Record.Whole && slices.Equal(truth.With, v.Record.With) {
		return Step{}
	}
	return Step{Write: &truth}
}

// Asks says whether Next needs to know what the replicas have.
func (v Scene) Asks() bool { return !v.Record.Whole && v.Waits || !slices.Equal(v.Record.With, v.Runs) }

func union(a, b []string) []string {
	all := append(slices.Clone(a), b...)
	slices.Sort(all)
	return slices.Compact(all)
}
