package watcher_test

import (
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
)

// chaos is a node whose power fails, whose daemon dies and pauses, and whose
// cluster and disks are lost, while others fence it.
type chaos struct {
	t      *testing.T
	rng    *rand.Rand
	paused chan struct{}
	disks  []string

	mu       sync.Mutex
	boots    []*machine
	fencings int // under way
	sure     int // boots that were called off
}

// TestANodeReportedOffIsOff, whatever happens to the node, its disks, and its executors.
func TestANodeReportedOffIsOff(t *testing.T) {
	sure := 0
	for seed := range uint64(10) {
		synctest.Test(t, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 1))
			c := &chaos{t: t, rng: rng, paused: make(chan struct{}), disks: format(t, 1+rng.IntN(3), 5*time.Second)}
			c.boot()
			var all sync.WaitGroup
			for range 2 {
				all.Go(c.fence)
			}
			c.breakThings()
			all.Wait()
			c.now().off()
			time.Sleep(10 * time.Second) // what was under way ends
			sure += c.sure
		})
	}
	if sure < 10 {
		t.Errorf("only %d fencings succeeded: nothing was put to the test", sure)
	}
}

func (c *chaos) between(from, to float64) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Duration((from + (to-from)*c.rng.Float64()) * float64(time.Second))
}

func (c *chaos) now() *machine {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.boots[len(c.boots)-1]
}

func (c *chaos) boot() {
	m := &machine{leave: make(chan bool, 1), left: make(chan error, 100)}
	m.pause = c.pause
	m.stuck = func() bool { return c.between(0, 1) < 300*time.Millisecond }
	c.mu.Lock()
	c.boots = append(c.boots, m)
	number := uint64(len(c.boots))
	m.alone = c.fencings > 0
	c.mu.Unlock()
	m.start("n3", number, c.disks)
}

// pause is how long the daemon hangs before it feeds the watchdog. Now and then that is
// almost the watchdog's timeout, and the worst moment to be fenced.
func (c *chaos) pause() time.Duration {
	if c.between(0, 1) > 30*time.Millisecond {
		return 0
	}
	select {
	case c.paused <- struct{}{}:
	default:
	}
	return c.between(3, 5.2)
}

// breakThings breaks things for five minutes.
func (c *chaos) breakThings() {
	lost := 0
	for end := time.Now().Add(5 * time.Minute); time.Now().Before(end); time.Sleep(c.between(1, 15)) {
		m := c.now()
		how, _ := m.ended()
		switch what := c.between(0, 6); {
		case how != "":
			c.boot()
		case what < time.Second:
			m.end("power cut")
		case what < 3*time.Second:
			m.die()
			time.Sleep(c.between(0, 8)) // or never again: then the watchdog fires
			m.start("n3", uint64(len(c.boots)), c.disks)
		case what < 4*time.Second && lost < len(c.disks)-1:
			lose(c.t, c.disks[lost])
			lost++
		}
	}
}

// fence fences the node again and again.
func (c *chaos) fence() {
	for end := time.Now().Add(5 * time.Minute); time.Now().Before(end); {
		select {
		case <-time.After(c.between(1, 60)):
		case <-c.paused:
		}
		c.mu.Lock()
		m, number := c.boots[len(c.boots)-1], uint64(len(c.boots))
		c.fencings++
		c.mu.Unlock()
		m.isolate() // the fencing is in the log
		res, _ := ask(c.t, fencing.Reboot, number, c.disks)
		how, _ := m.ended()
		c.mu.Lock()
		c.fencings--
		if res.Outcome == fencing.Succeeded {
			c.sure++
			if how == "" {
				c.t.Errorf("boot %d was called off and runs: %s", number, res.Reason)
			}
		}
		c.mu.Unlock()
	}
}
