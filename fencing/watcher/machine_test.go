package watcher_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/fencing/watcher"
)

// machine is a node with a watchdog, as far as a test needs one.
type machine struct {
	mu      sync.Mutex
	alone   bool // the cluster does not answer it
	timeout time.Duration
	timer   *time.Timer
	how     string // how it ended; "": it runs
	at      time.Time
	off     context.CancelFunc
	leave   chan bool
	left    chan error
	pause   func() time.Duration // of the daemon, just before it feeds; nil: none
	stuck   func() bool          // the machine does not end by itself; nil: it does
	counts  time.Duration        // the timeout that the next daemon knows of
	daemons int                  // started so far
	lost    sync.Map             // by disk, as last reported
}

// boot starts a node that watches its slots.
func boot(name string, number uint64, disks []string) *machine {
	m := &machine{leave: make(chan bool, 1), left: make(chan error, 2)}
	m.start(name, number, disks)
	return m
}

// start starts the node's daemon, after it has died.
func (m *machine) start(name string, number uint64, disks []string) {
	ctx, off := context.WithCancel(context.Background())
	m.mu.Lock()
	defer m.mu.Unlock()
	m.off = off
	if m.daemons++; m.how != "" {
		return
	}
	go func() {
		m.left <- watcher.Run(ctx, watcher.Config{
			Node: name, Boot: number, Disks: disks, Timeout: m.counts, Machine: m, Vouch: m.vouch, Now: time.Now, Log: hclog.NewNullLogger(),
			DiskLost: func(path string, lost bool) { m.lost.Store(path, lost) },
		}, m.leave)
	}()
}

// End is what a message does.
func (m *machine) End(kind sbd.Kind) error {
	if m.stuck == nil || !m.stuck() {
		m.end(kind.String())
	}
	return nil
}

// Arm starts the watchdog.
func (m *machine) Arm(_ string, _ bool, timeout time.Duration) (watcher.Watchdog, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timeout = timeout
	if m.timer == nil {
		m.timer = time.AfterFunc(timeout, func() { m.end("watchdog") })
	} else if m.how == "" {
		m.timer.Reset(timeout)
	}
	return m, nil
}

// end is also what happens to a machine whose power is cut.
func (m *machine) end(how string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.how == "" {
		m.how, m.at = how, time.Now()
		if m.timer != nil {
			m.timer.Stop()
		}
		m.off()
	}
}

func (m *machine) ended() (how string, at time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.how, m.at
}

// die ends the daemon. The watchdog goes on.
func (m *machine) die() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.daemons++
	m.off()
}

func (m *machine) isolate() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.alone = true
}

func (m *machine) vouch(context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.alone {
		return errors.New("no majority")
	}
	return nil
}

func (m *machine) Disarm() error  { m.timer.Stop(); return nil }
func (m *machine) Abandon() error { return nil }

func (m *machine) Shorten(timeout time.Duration) time.Duration {
	m.timer.Reset(timeout)
	return timeout
}

func (m *machine) Timeout() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.timeout
}

func (m *machine) Feed() error {
	m.mu.Lock()
	daemon := m.daemons
	m.mu.Unlock()
	if m.pause != nil {
		time.Sleep(m.pause())
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.how == "" && m.daemons == daemon {
		m.timer.Reset(m.timeout)
	}
	return nil
}

// format makes n disks for a watchdog of a timeout.
func format(t *testing.T, n int, watchdog time.Duration) []string {
	t.Helper()
	var paths []string
	for i := range n {
		paths = append(paths, filepath.Join(t.TempDir(), string(rune('a'+i))))
		if err := os.WriteFile(paths[i], make([]byte, 1<<20), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	set, err := sbd.Open(paths, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer set.Close()
	h := sbd.DefaultHeader()
	h.Watchdog, h.MessageWait = watchdog, 2*watchdog
	for _, d := range set {
		if err := d.Initialize(h); err != nil {
			t.Fatal(err)
		}
	}
	return paths
}

// work is how long a node has worked when something happens to its disks: not at
// the same moment as one of its own looks.
const work = 5*time.Second + 300*time.Millisecond

// lose takes disks away from all their readers.
func lose(t *testing.T, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if err := os.Truncate(path, 0); err != nil {
			t.Fatal(err)
		}
	}
}

// send writes a reset for a boot of n3, as a node does that fences it.
func send(t *testing.T, disks []string, boot uint64) {
	t.Helper()
	set, err := sbd.Open(disks, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer set.Close()
	if err := set.Send("n3", sbd.Message{Kind: sbd.Reset, From: "n1", Boot: boot}); err != nil {
		t.Fatal(err)
	}
}
