package watcher_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/builtin/slots"
)

func ask(t *testing.T, action fencing.Action, boot uint64, disks []string) (agent.Result, time.Duration) {
	t.Helper()
	began := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	res := slots.Device{}.Run(ctx, agent.Request{
		Agent: slots.Name, Action: action, Boot: boot, Timeout: time.Minute,
		Params: map[string]string{"devices": strings.Join(disks, ","), "plug": "n3"},
	})
	return res, time.Since(began)
}

const watchdogTimeout = 15 * time.Second

func cut(m *machine) { m.end("power cut") }

// TestAMessageEndsItsTarget: what is said about the target is true when it is
// said, whichever disks are lost and whatever has become of the target.
func TestAMessageEndsItsTarget(t *testing.T) {
	for name, c := range map[string]struct {
		disks, lost int
		before      func(*machine)
		action      fencing.Action
		how, proof  string
		limit       time.Duration // for the device to know it
	}{
		"one disk":                   {1, 0, nil, fencing.Reboot, "reset", "the node read the message", 10 * time.Second},
		"switched off":               {1, 0, nil, fencing.Off, "off", "the node read the message", 19 * time.Second},
		"isolated":                   {1, 0, (*machine).isolate, fencing.Reboot, "reset", "the node read the message", 10 * time.Second},
		"one of three lost":          {3, 1, nil, fencing.Reboot, "reset", "the node read the message", 10 * time.Second},
		"two of three lost":          {3, 2, nil, fencing.Reboot, "reset", "the node read the message", 10 * time.Second},
		"dead before":                {1, 0, cut, fencing.Reboot, "power cut", "the fencing message was in the node's SBD slot for 34s", 36 * time.Second},
		"dead and one of three lost": {3, 1, cut, fencing.Reboot, "power cut", "the fencing message was in the node's SBD slot for 34s", 36 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				disks := format(t, c.disks, watchdogTimeout)
				m := boot("n3", 7, disks)
				defer m.off()
				time.Sleep(work)
				lose(t, disks[:c.lost]...)
				if c.before != nil {
					c.before(m)
				}
				sent := time.Now()
				res, took := ask(t, c.action, 7, disks)
				how, at := m.ended()
				if res.Outcome != fencing.Succeeded || !strings.HasPrefix(res.Reason, c.proof) || how != c.how || took > c.limit {
					t.Errorf("%+v after %v; the target ended by %q", res, took, how)
				}
				t.Logf("%s: the target ended by %s after %v, known after %v", name, how, at.Sub(sent), took)
			})
		})
	}
}

// TestAnUnfenceableNodeIsNotReportedOff: each of these targets lives on, or may for
// all that the disks tell.
func TestAnUnfenceableNodeIsNotReportedOff(t *testing.T) {
	for name, c := range map[string]struct {
		disks, lost int
		boot        uint64 // to fence, of a node in boot 7
		before      func(*machine)
		reason      string
	}{
		"silent and two of three lost": {3, 2, 7, cut, "watches for fencing messages on 1 of 3 disks"},
		"silent and one of two lost":   {2, 1, 7, cut, "watches for fencing messages on 1 of 2 disks"},
		"a later boot":                 {1, 0, 8, nil, "the node last monitored its SBD slot during boot 7, but the fencing request is for boot 8"},
		"an unknown boot":              {1, 0, 0, nil, "its boot number is not known"},
		"unwatched":                    {1, 0, 7, func(m *machine) { m.leave <- true; <-m.left }, "the node stopped monitoring its SBD slot"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				disks := format(t, c.disks, watchdogTimeout)
				m := boot("n3", 7, disks)
				defer m.off()
				time.Sleep(work)
				lose(t, disks[:c.lost]...)
				if c.before != nil {
					c.before(m)
				}
				res, _ := ask(t, fencing.Reboot, c.boot, disks)
				if res.Outcome != fencing.Failure || !strings.Contains(res.Reason, c.reason) {
					t.Errorf("%+v", res)
				}
			})
		})
	}
}

// TestAHangingNodeIsWaitedFor: its daemon hangs before feeding the watchdog, feeds it just
// in time, and reads the message only then; and the machine does not end when told to.
func TestAHangingNodeIsWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disks := format(t, 1, watchdogTimeout)
		m := boot("n3", 7, disks)
		defer m.off()
		time.Sleep(work)
		hangs := false
		m.mu.Lock()
		m.stuck = func() bool { return true }
		m.pause = func() time.Duration {
			if hangs {
				return 0
			}
			hangs = true
			return watchdogTimeout - 100*time.Millisecond
		}
		m.mu.Unlock()
		time.Sleep(time.Second)
		res, took := ask(t, fencing.Reboot, 7, disks)
		if how, _ := m.ended(); res.Outcome != fencing.Succeeded || how != "watchdog" {
			t.Errorf("%+v after %v; the target ended by %q", res, took, how)
		}
	})
}

// TestANewDaemonDoesNotProlongTheEnd: the machine does not end when told to, and its daemon is
// started again just before the watchdog fires.
func TestANewDaemonDoesNotProlongTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disks := format(t, 1, watchdogTimeout)
		m := boot("n3", 7, disks)
		defer func() { m.off() }()
		time.Sleep(work)
		told := make(chan struct{}, 2)
		m.mu.Lock()
		m.stuck = func() bool { told <- struct{}{}; return true }
		m.mu.Unlock()
		go func() {
			<-told
			m.die()
			time.Sleep(4900 * time.Millisecond)
			m.start("n3", 7, disks)
		}()
		res, took := ask(t, fencing.Reboot, 7, disks)
		if how, _ := m.ended(); res.Outcome != fencing.Succeeded || how != "watchdog" {
			t.Errorf("%+v after %v; the target ended by %q", res, took, how)
		}
		if len(told) != 1 {
			t.Error("the new daemon did not try to end the machine")
		}
	})
}

// A machine in boot 7 comes back as boot 3. While it is cut off, boot 7 can be fenced; as a member, boot 3 can.
func TestARevertedNodeCanBeFenced(t *testing.T) {
	for _, target := range []uint64{7, 3} {
		synctest.Test(t, func(t *testing.T) {
			disks := format(t, 1, watchdogTimeout)
			before := boot("n3", 7, disks)
			defer before.off()
			time.Sleep(work)
			cut(before)
			m := &machine{leave: make(chan bool, 1), left: make(chan error, 2)}
			if target == 7 {
				m.isolate()
			}
			m.start("n3", 3, disks)
			defer m.off()
			time.Sleep(work)
			if res, _ := ask(t, fencing.Reboot, target, disks); res.Outcome != fencing.Succeeded {
				t.Errorf("boot %d: %+v", target, res)
			}
		})
	}
}
