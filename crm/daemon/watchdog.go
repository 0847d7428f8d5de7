package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/lease"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing/watcher"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// A watchdog promise is a log entry by which this node undertakes to reset itself when no
// majority confirms its membership. With watchdog-only fencing, the others consider it off on
// that promise alone.
//
// Invariant: the promise stands only while the watchdog is armed, or package lease has suspended it. It is made after arming.
// Before disarming, the node withdraws it and confirms that no fencing of it has begun.

// minWatchdogNodes is the smallest cluster that can use watchdog-only fencing, including a witness. Of two
// nodes, the survivor has no majority and loses its lease too.
const minWatchdogNodes = 3

func enoughForWatchdogs(s *state.State, witness bool) bool {
	return len(s.Nodes) >= minWatchdogNodes || witness && len(s.Nodes)+1 == minWatchdogNodes
}

func (d *Daemon) hasWitness() bool {
	return slices.ContainsFunc(d.member.View().Members, func(m core.MemberView) bool { return m.Witness })
}

// promiseOf returns a node's watchdog promise from the log.
func (d *Daemon) promiseOf(node string) (boot uint64, timeout time.Duration, err error) {
	s := d.machine.State()
	n := s.Nodes[node]
	switch {
	case n == nil:
		return 0, 0, fmt.Errorf("%s is not in the cluster", node)
	case !enoughForWatchdogs(s, d.hasWitness()):
		return 0, 0, fmt.Errorf("a cluster of %d nodes cannot fence by watchdogs alone, because the survivor has no quorum: add a node, a witness, disks (sbd), or a power fence device", len(s.Nodes))
	case n.Watchdog.TimeoutMS == 0:
		return 0, 0, fmt.Errorf("the watchdog of %s is not armed: see the log of its daemon", node)
	}
	return n.Boot, time.Duration(n.Watchdog.TimeoutMS) * time.Millisecond, nil
}

// leaseFromPeers is confirmMembership while this daemon replays its log, which may outlast the watchdog's timeout.
func (d *Daemon) leaseFromPeers(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	roster, err := d.member.Roster(ctx) // the view is as old as the replayed state
	if err != nil {
		return err
	}
	var voters []core.Peer
	for _, m := range roster.Members {
		if m.Role == core.Voter && !m.Witness {
			voters = append(voters, m.Peer)
		}
	}
	return d.leaseFrom(ctx, voters)
}

// leaseFrom returns nil if any of the peers confirms this node's membership with a linearizable read.
func (d *Daemon) leaseFrom(ctx context.Context, peers []core.Peer) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	answers := make(chan bool, len(peers))
	for _, peer := range peers {
		d.work.Go(func() { answers <- peer.Name != d.name && d.grantsLease(ctx, peer) })
	}
	for range peers {
		if <-answers {
			return nil
		}
	}
	return errors.New("no other node confirms that this node is a member")
}

func (d *Daemon) grantsLease(ctx context.Context, peer core.Peer) bool {
	client := d.clientFor(peer.Name, peer.ID)
	defer client.Close()
	lease, err := client.WatchdogLease(ctx, d.name)
	return err == nil && lease.Granted
}

// startPromise keeps the promise in step with the watchdog. Arming the returned machine makes the
// promise. takeBack withdraws it, and then releases the watchdog. end waits until no more
// proposals are made.
func (d *Daemon) startPromise(ctx context.Context, leave chan<- bool) (machine watcher.Machine, takeBack, end func()) {
	ctx, stop := context.WithCancel(ctx)
	armed, over, done := make(chan time.Duration, 1), make(chan struct{}), make(chan struct{})
	d.work.Go(func() { d.runLease(ctx) })
	go func() {
		defer close(done)
		d.renewPromise(ctx, armed, over)
		for ctx.Err() == nil {
			if d.proposePromise(ctx, 0); d.confirmMembership(ctx) == nil {
				leave <- true
				return
			}
			_ = sleep.For(ctx, time.Second)
		}
	}()
	return armReporter{d.cfg.Machine, armed, d.lease}, func() { close(over) }, func() { stop(); <-done }
}

// renewPromise renews the promise whenever the log lacks it, as after this node was lost and has
// rejoined.
func (d *Daemon) renewPromise(ctx context.Context, armed <-chan time.Duration, over <-chan struct{}) {
	var timeout time.Duration
	for {
		changed := d.machine.Changed()
		if timeout > 0 && d.joined() && lease.LacksPromise(d.machine.State().Nodes[d.name], timeout, d.member.View().Format) {
			d.proposePromise(ctx, timeout)
		}
		select {
		case timeout = <-armed:
		case <-changed:
		case <-over:
			return
		case <-ctx.Done():
			return
		}
	}
}

// proposePromise proposes a promise, or its withdrawal if timeout is 0. A refusal means that this node is
// not a member; renewPromise repeats the promise when it is.
func (d *Daemon) proposePromise(ctx context.Context, timeout time.Duration) {
	v := d.member.View()
	d.promises++
	word := &state.Watched{Node: d.name, Boot: v.Boot, Incarnation: v.Incarnation, Count: d.promises, TimeoutMS: timeout.Milliseconds(), Lease: timeout > 0}
	if err := d.proposeWithRetry(ctx, state.Command{By: d.name, Watched: word}); err != nil && ctx.Err() == nil {
		d.log.Warn("cannot report this node's watchdog state to the cluster", "error", err)
	}
}

// armReporter wraps a machine and reports when its watchdog is armed.
type armReporter struct {
	watcher.Machine
	armed chan<- time.Duration
	lease *watchdogLease
}

// Arm starts the watchdog.
func (t armReporter) Arm(device string, virtual bool, timeout time.Duration) (watcher.Watchdog, error) {
	watchdog, err := t.Machine.Arm(device, virtual, timeout)
	if err == nil {
		watchdog = t.lease.attach(watchdog)
		t.armed <- watchdog.Timeout()
	}
	return watchdog, err
}

// timeoutSaver wraps a machine and saves the timeout of an armed watchdog until the next boot. The
// next daemon may be unable to read it from the SBD disks.
type timeoutSaver struct {
	watcher.Machine
	file string
}

func newTimeoutSaver(cfg Config) timeoutSaver {
	return timeoutSaver{cfg.Machine, filepath.Join(cfg.RunDir, "watchdog")}
}

// Arm starts the watchdog.
func (c timeoutSaver) Arm(device string, virtual bool, timeout time.Duration) (watcher.Watchdog, error) {
	watchdog, err := c.Machine.Arm(device, virtual, timeout)
	if err == nil {
		_ = os.WriteFile(c.file, []byte(strconv.Itoa(int(watchdog.Timeout()/time.Second))), 0o600) // without it the next daemon needs the disks
	}
	return watchdog, err
}

// left is the timeout of a watchdog that an earlier daemon may have left counting; 0
// if there is none.
func (c timeoutSaver) left() time.Duration {
	text, err := os.ReadFile(c.file)
	if err != nil {
		return 0
	}
	seconds, err := strconv.Atoi(string(text))
	if err != nil {
		return 0
	}
	return time.Duration(seconds) * time.Second
}

// forget removes the saved timeout after the watchdog was stopped.
func (c timeoutSaver) forget() { _ = os.Remove(c.file) }
