package postgres

import (
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// view is what a watch has seen over time.
type view struct {
	mu      sync.Mutex
	beats   map[string]beat // by replica
	waits   string          // synchronous_standby_names
	since   time.Time       // when it was first seen so
	barrier position        // see scene

	lag    uint64    // how much a replica lacked
	lagged time.Time // when that was seen

	receiver string    // the process that receives from the primary
	quiet    time.Time // since when a replica follows nobody
	attached time.Time // when the watch last pointed the replica to a primary
	examined time.Time // when the last search for the cause of a silence ended; used by the watch alone
	why      string    // why it can not follow the primary
	gone     bool      // the primary has not kept what it lacks, so that only a new copy helps

	unconfirmed replicated.Alone // of a primary
	lags        replicated.Lags  // of its replicas
	trial       replicated.Trial[position]

	alone     replicated.Trouble // why a replica follows nobody at the moment
	void      replicated.Trouble // why it may not become primary, although the record names it
	usurper   replicated.Trouble // why it is not the primary, although it takes writes
	gap       replicated.Trouble // which file the archive lacks
	unsettled replicated.Trouble // which writes the gate cannot judge yet
	conflict  replicated.Trouble // which session holds up the replay
	slotless  replicated.Trouble // which logical slot a replica lacks
	stale     replicated.Finding // why the rows are too old for readers
	backlog   replicated.Backlog[position]
	link      replicated.Link // used by the watch alone

	replicated.Flaws
}

// beat is a replica's last sign of life. Its time of day is that of its own clock, so only
// a change of it counts.
type beat struct {
	text string
	at   time.Time
}

// heard notes a sign of life, and says how long ago it changed last.
func (v *view) heard(name, text string, now time.Time) time.Duration {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.beats == nil {
		v.beats = map[string]beat{}
	}
	if b, ok := v.beats[name]; !ok || b.text != text {
		v.beats[name] = beat{text, now}
	}
	return now.Sub(v.beats[name].at)
}

// waiting notes which standbys commits wait for. It returns the barrier: the WAL position at which every server process
// had that setting, or 0. A standby that was away may return with older data, so its absence renews the barrier.
func (v *view) waiting(waits string, present bool, end position, now time.Time) position {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.waits != waits || v.since.IsZero() {
		v.waits, v.since, v.barrier = waits, now, 0
	}
	if !present {
		v.barrier = 0
	} else if v.barrier == 0 && now.Sub(v.since) >= settled {
		v.barrier = end
	}
	return v.barrier
}

// astray is why a replica can not follow the primary, or "".
func (v *view) astray() string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.why
}

// lost reports whether the data is known to have diverged from the primary's.
func (v *view) lost() bool { return v.astray() != "" }

// found forgets that.
func (v *view) found() { v.stray("", false) }

func (v *view) stray(why string, gone bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.why, v.gone, v.quiet = why, gone, time.Time{}
}

// needsCopy says whether no rewind can help.
func (v *view) needsCopy() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.gone
}

// launched gives a new server its full time to find the primary. The time without a server does not count.
func (v *view) launched() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.quiet, v.receiver = time.Time{}, ""
}

// silent returns how long the replica has followed no primary. receiver is its WAL receiver process, or "". A refused
// receiver shows as streaming for a moment and is then replaced, so the same one must be seen twice.
func (v *view) silent(receiver string, now time.Time) (silence time.Duration, follows bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	same := receiver != "" && receiver == v.receiver
	v.receiver = receiver
	if same {
		v.quiet = time.Time{}
		v.alone.Is("")
		return 0, true
	}
	if v.quiet.IsZero() {
		v.quiet = now
	}
	return now.Sub(v.quiet), false
}

func (v *view) attach() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.attached = time.Now()
}

// longSilent reports whether a replica receives nothing, although its WAL receiver has had the time to connect.
func (v *view) longSilent() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return !v.quiet.IsZero() && min(time.Since(v.quiet), time.Since(v.attached)) >= quietLimit
}

func (v *view) behind(lag uint64, now time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.lag, v.lagged = lag, now
}

// Behind is how many bytes of its primary's log a replica has not replayed yet. It is not known
// of one that follows nobody.
func (a *Agent) Behind(resource string) (lack uint64, known bool) {
	v := &a.holds.Of(resource).view
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.lag, time.Since(v.lagged) < 5*time.Second
}
