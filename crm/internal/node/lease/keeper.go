package lease

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/policy"
)

// Watchdog is an open watchdog whose countdown can be interrupted.
type Watchdog interface {
	Timeout() time.Duration
	Feed() error
	Suspend() error
	Resume() error
}

// Keeper holds the lease of one daemon. It is not safe for concurrent use.
type Keeper struct {
	Node              string
	Boot, Incarnation uint64

	Now      func() time.Time     // a monotonic clock
	Runs     func() executor.Runs // the resources that may be running on this node
	Commands func() bool          // whether a job or the holder of a lock may be running

	watchdog  Watchdog
	suspended bool
	renewed   time.Time
	holds     int
	inventory inventory
}

// Attach takes a watchdog that has just been armed, or nil before that watchdog is closed.
func (k *Keeper) Attach(w Watchdog) { k.watchdog, k.suspended = w, false }

// Renew records a confirmation of membership that was requested at the given time.
func (k *Keeper) Renew(asked time.Time) { k.renewed = asked }

func (k *Keeper) valid() bool { return k.Now().Sub(k.renewed) <= sbd.Fresh(k.watchdog.Timeout()) }

// Lapsed reports whether the lease is too old to feed the watchdog.
func (k *Keeper) Lapsed() bool { return k.watchdog != nil && !k.valid() }

// promised reports whether the other nodes rely on a lease of this boot, rather than on its reset.
func (k *Keeper) promised(s *state.State) bool {
	n := s.Nodes[k.Node]
	return n != nil && n.Boot == k.Boot && n.Watchdog.Lease
}

// Needs reports whether an operation needs [Keeper.Hold], because it may start a protected resource or find it running.
func (k *Keeper) Needs(s *state.State, a *policy.Action) bool {
	switch a.Task {
	case policy.TaskStop, policy.TaskNotify, policy.TaskCancel, policy.TaskDelete:
		return false
	}
	return k.inventory.of(s).protects(a.HistoryID, a)
}

// Hold reports whether protected work may begin, and if so keeps the watchdog armed until [Keeper.Release].
// The caller must then check that the latest state still orders the work.
func (k *Keeper) Hold(s *state.State) bool {
	// The daemon may pause before it arms the watchdog, so the lease is checked again afterwards.
	if k.promised(s) && (k.watchdog == nil || !k.valid()) || k.resume() != nil || k.promised(s) && !k.valid() {
		return false
	}
	k.holds++
	return true
}

// Release ends a hold. Work that continues must show in Runs or Commands by now.
func (k *Keeper) Release() { k.holds-- }

func (k *Keeper) resume() error {
	if !k.suspended {
		return nil
	}
	err := k.watchdog.Resume()
	k.suspended = err != nil
	return err
}

// Tick suspends the watchdog of an idle node, and arms that of a busy one. Call it at least twice a second.
// wall is the time for the rules of the configuration.
func (k *Keeper) Tick(s *state.State, wall time.Time) error {
	switch {
	case k.watchdog == nil:
		return nil
	case !k.idle(s, wall):
		return k.resume()
	case s.Config.Cluster.WatchdogMS > 0: // the cluster's watchdog block asks for a reset whenever the daemon hangs
		if err := k.resume(); err != nil {
			return err
		}
	case k.suspended || k.watchdog.Suspend() == nil:
		k.suspended = true
		return nil
	}
	return k.watchdog.Feed() // also if the driver cannot be stopped
}

func (k *Keeper) idle(s *state.State, wall time.Time) bool {
	if !k.promised(s) {
		return false
	}
	if n := s.Nodes[k.Node]; n.Phase == state.PhaseMember && n.Incarnation == k.Incarnation && k.valid() {
		k.inventory.of(s).review(s, n, k.Runs(), wall)
	}
	return k.holds == 0 && k.inventory.complete && len(k.protected(s)) == 0 && !k.Commands()
}

func (k *Keeper) protected(s *state.State) map[string]bool {
	names := map[string]bool{}
	for name, run := range k.Runs() {
		var order *policy.Action
		if run.Order != nil {
			order = &run.Order.Action
		}
		if k.inventory.of(s).protects(name, order) {
			names[name] = true
		}
	}
	return names
}

// Lost reports whether protected work must stop to avoid a reset, and returns the resources concerned. That is so
// while this node is being fenced, and after half of the watchdog's timeout without a renewal.
func (k *Keeper) Lost(s *state.State) (resources map[string]bool, lost bool) {
	if k.watchdog == nil || !k.promised(s) {
		return nil, false
	}
	if f := s.Fencing[k.Node]; (f == nil || !f.Running) && k.Now().Sub(k.renewed) <= k.watchdog.Timeout()/2 {
		return nil, false
	}
	return k.protected(s), true
}

// Overrun reports whether protected resources have outlived their recovery elsewhere, as on a guest that was
// paused. The machine must be reset immediately.
func (k *Keeper) Overrun(s *state.State) bool {
	return k.promised(s) && s.Nodes[k.Node].Watchdog.Expired && len(k.protected(s)) > 0
}

// LacksPromise reports whether a member must propose its watchdog promise, or extend it to a lease after an upgrade.
func LacksPromise(n *state.Node, timeout time.Duration, format uint64) bool {
	lease := state.Command{Watched: &state.Watched{Lease: true}}
	return n != nil && (n.Watchdog.TimeoutMS != timeout.Milliseconds() || !n.Watchdog.Lease && lease.TooNew(format) == nil)
}
