package watcher_test

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestWhatANodeLivesBy: disks or cluster; without both the watchdog resets it.
func TestWhatANodeLivesBy(t *testing.T) {
	for name, c := range map[string]struct {
		disks, lost int
		alone       bool
		lives       bool
	}{
		"one disk":                        {1, 0, true, true},
		"its only disk lost":              {1, 1, true, false},
		"its only disk lost in a cluster": {1, 1, false, true},
		"one of two lost":                 {2, 1, true, true},
		"both lost":                       {2, 2, true, false},
		"one of three lost":               {3, 1, true, true},
		"two of three lost":               {3, 2, true, false},
		"two of three lost in a cluster":  {3, 2, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				disks := format(t, c.disks, watchdogTimeout)
				m := boot("n3", 7, disks)
				defer m.off()
				time.Sleep(work)
				lose(t, disks[:c.lost]...)
				if c.alone {
					m.isolate()
				}
				lost := time.Now()
				time.Sleep(20 * time.Second)
				how, at := m.ended()
				if (how == "") != c.lives || !c.lives && at.Sub(lost) > watchdogTimeout+3*time.Second {
					t.Errorf("ended by %q, %v after the loss", how, at.Sub(lost))
				}
			})
		})
	}
}

// TestAWatcherThatIsStartedAnewGoesOn: the daemon may be replaced while its
// watchdog counts, and a message that was written meanwhile is obeyed.
func TestAWatcherThatIsStartedAnewGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disks := format(t, 1, watchdogTimeout)
		first := boot("n3", 7, disks)
		time.Sleep(20 * time.Second)
		first.off()
		<-first.left
		send(t, disks, 7)
		time.Sleep(5 * time.Second)
		if how, _ := first.ended(); how != "" {
			t.Fatalf("ended by %s before the watchdog's time", how)
		}
		first.timer.Stop() // the next one opens the same device
		second := boot("n3", 7, disks)
		defer second.off()
		time.Sleep(3 * time.Second)
		if how, _ := second.ended(); how != "reset" {
			t.Errorf("ended by %q", how)
		}
	})
}

// TestAMessageForAnEarlierBootIsNone: the node was ended by it already.
func TestAMessageForAnEarlierBootIsNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disks := format(t, 3, watchdogTimeout)
		first := boot("n3", 7, disks)
		time.Sleep(20 * time.Second)
		first.end("power cut")
		<-first.left
		send(t, disks, 7)
		second := boot("n3", 8, disks)
		defer second.off()
		time.Sleep(20 * time.Second)
		send(t, disks, 7) // long on its way
		time.Sleep(20 * time.Second)
		if how, _ := second.ended(); how != "" {
			t.Errorf("ended by %q", how)
		}
	})
}

// TestADaemonIsReplacedWhileTheDisksAreLost, as long as the cluster is there.
func TestADaemonIsReplacedWhileTheDisksAreLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disks := format(t, 1, watchdogTimeout)
		m := boot("n3", 7, disks)
		defer func() { m.off() }()
		time.Sleep(work)
		lose(t, disks...)
		m.die()
		<-m.left
		m.counts = watchdogTimeout
		m.start("n3", 7, disks)
		time.Sleep(time.Minute)
		if lost, _ := m.lost.Load(disks[0]); lost != true {
			t.Error("the lost disk was not reported")
		}
		if how, _ := m.ended(); how != "" {
			t.Errorf("ended by %q", how)
		}
	})
}

// TestANodeCanLeaveLostDisks for others.
func TestANodeCanLeaveLostDisks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disks := format(t, 1, watchdogTimeout)
		m := boot("n3", 7, disks)
		defer m.off()
		time.Sleep(work)
		lose(t, disks...)
		time.Sleep(20 * time.Second)
		m.leave <- false
		if err := <-m.left; err != nil {
			t.Error(err)
		}
		if how, _ := m.ended(); how != "" {
			t.Errorf("ended by %q", how)
		}
	})
}

// TestANodeNoLongerWatchedIsNotReset, whether something runs there or not.
func TestANodeNoLongerWatchedIsNotReset(t *testing.T) {
	for _, idle := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			m := boot("n3", 7, format(t, 3, watchdogTimeout))
			defer m.off()
			time.Sleep(20 * time.Second)
			m.leave <- idle
			if err := <-m.left; err != nil {
				t.Error(err)
			}
			time.Sleep(20 * time.Second)
			if how, _ := m.ended(); how != "" {
				t.Errorf("ended by %q", how)
			}
		})
	}
}
