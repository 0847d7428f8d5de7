package reservation

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/pr"
)

// shelf is two shared disks, and how nodes ask for them.
type shelf map[string]*pr.Target

func newShelf() shelf { return shelf{"/dev/x": pr.NewTarget(), "/dev/y": pr.NewTarget()} }

func (s shelf) device(node string, boot uint64) Device {
	return Device{
		Self: func() (string, uint64) { return node, boot },
		Open: func(path string) (pr.Disk, error) {
			if s[path] == nil {
				return nil, errors.New("open " + path + ": no such file")
			}
			return s[path].From(node), nil
		},
	}
}

// ask is what a node's daemon asks, in the words "off n2 7" (boot 7).
func (s shelf) ask(t *testing.T, node string, boot uint64, what string) string {
	t.Helper()
	req := agent.Request{Agent: Name, Params: map[string]string{"devices": "/dev/x,/dev/y"}, Timeout: time.Minute}
	var plug string
	if _, err := fmt.Sscan(what, &req.Action, &plug, &req.Boot); err != nil {
		t.Fatal(err)
	}
	req.Params["plug"] = plug
	r := s.device(node, boot).Run(t.Context(), req)
	return strings.TrimSpace(string(r.Outcome) + " " + r.Reason)
}

func (s shelf) writers() string {
	var who []string
	for _, node := range []string{"n1", "n2", "n3"} {
		x, y := s["/dev/x"].Write(node), s["/dev/y"].Write(node)
		if x == nil || y == nil {
			who = append(who, node)
		}
	}
	return strings.Join(who, " ")
}

func TestANodeIsCutOff(t *testing.T) {
	s := newShelf()
	for _, step := range []struct {
		node    string
		boot    uint64
		what    string
		want    string
		writers string
	}{
		{"n1", 4, "status n2 7", "off", "n1 n2 n3"}, // nothing is reserved yet
		{"n1", 4, "on n1 4", "ok", "n1"},
		{"n2", 7, "on n2 7", "ok", "n1 n2"},
		{"n1", 4, "status n2 7", "on", "n1 n2"},
		{"n3", 1, "off n2 7", "failed /dev/x: this node has not been unfenced, so it cannot revoke another node's disk access", "n1 n2"},
		{"n3", 1, "on n3 1", "ok", "n1 n2 n3"},
		{"n1", 4, "on n3 1", "failed a node can only unfence itself: the request is for boot 1 of n3, but was received by boot 4 of n1", "n1 n2 n3"},
		{"n1", 4, "off n2 6", "ok n2 has no key on any of 2 disks, which are reserved", "n1 n2 n3"}, // late: boot 7 stays
		{"n1", 4, "off n2 7", "ok n2 has no key on any of 2 disks, which are reserved", "n1 n3"},
		{"n1", 4, "status n2 7", "off", "n1 n3"},
		{"n1", 4, "off n2 7", "ok n2 has no key on any of 2 disks, which are reserved", "n1 n3"},
		{"n2", 8, "on n2 8", "ok", "n1 n2 n3"},
		{"n1", 4, "off n2 7", "ok n2 has no key on any of 2 disks, which are reserved", "n1 n2 n3"}, // the fresh boot is not hit
		{"n2", 8, "off n1 0", "ok n1 has no key on any of 2 disks, which are reserved", "n2 n3"},    // n1 held the reservation
		{"n1", 4, "off n2 8", "failed /dev/x: this node has not been unfenced, so it cannot revoke another node's disk access", "n2 n3"},
		{"n2", 8, "off n2 8", "failed a node cannot revoke its own disk access", "n2 n3"},
		{"n2", 7, "on n2 7", "failed /dev/x: the disk has a key for this node's boot 8, not the current boot 7: stop any other machine with this name, then preempt key 0x480480a93d000008 (sg_persist)", "n2 n3"},
	} {
		if got := s.ask(t, step.node, step.boot, step.what); got != step.want {
			t.Errorf("%s: %s:\n got %s\nwant %s", step.node, step.what, got, step.want)
		}
		if got := s.writers(); got != step.writers {
			t.Errorf("%s: %s: %q can write, want %q", step.node, step.what, got, step.writers)
		}
	}
}

// TestNobodyIsSurelyOff: what stands on a disk may be the target by another name, or
// may let everybody write.
func TestNobodyIsSurelyOff(t *testing.T) {
	for what, c := range map[string]struct {
		spoil func(shelf)
		want  string
	}{
		"a key of another program": {
			func(s shelf) { _ = s["/dev/y"].From("n2").Register(0xabcd0002) },
			"/dev/y: the key 0xabcd0002 was registered by another program",
		},
		"a disk that takes orders and does nothing": {func(s shelf) { s["/dev/z"] = s["/dev/y"] }, "/dev/y: n2 still has a registered key"},
		"a disk that is gone":                       {func(s shelf) { delete(s, "/dev/y") }, "open /dev/y: no such file"},
	} {
		t.Run(what, func(t *testing.T) {
			s := newShelf()
			s.ask(t, "n1", 4, "on n1 4")
			s.ask(t, "n2", 7, "on n2 7")
			c.spoil(s)
			d := s.device("n1", 4)
			if s["/dev/z"] != nil {
				open := d.Open
				d.Open = func(path string) (pr.Disk, error) {
					disk, err := open(path)
					if path == "/dev/y" {
						disk = lazy{disk}
					}
					return disk, err
				}
			}
			r := d.Run(t.Context(), agent.Request{Action: fencing.Off, Boot: 7, Params: map[string]string{"devices": "/dev/x /dev/y", "plug": "n2"}})
			if r.Outcome != fencing.Failure || !strings.Contains(r.Reason, c.want) {
				t.Errorf("%s: %s, want %q", r.Outcome, r.Reason, c.want)
			}
		})
	}
}

// lazy says that it has taken a key away, and has not.
type lazy struct{ pr.Disk }

func (lazy) Preempt(uint64, uint64) error { return nil }

// stuck is a disk that answers after a minute.
type stuck struct{ pr.Disk }

func (s stuck) Keys() ([]uint64, error) {
	time.Sleep(time.Minute)
	return s.Disk.Keys()
}

// TestADiskThatHangs holds up everything but the end of an "on": after a reported failure
// the cluster may cut the node off, so it must not come later.
func TestADiskThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShelf()
		d := s.device("n1", 4)
		open := d.Open
		d.Open = func(path string) (pr.Disk, error) {
			disk, err := open(path)
			return stuck{disk}, err
		}
		for action, want := range map[fencing.Action]time.Duration{fencing.Status: 5 * time.Second, fencing.On: 2 * time.Minute} {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			began := time.Now()
			r := d.Run(ctx, agent.Request{Action: action, Params: map[string]string{"devices": "/dev/x", "plug": "n1"}})
			if took := time.Since(began); took != want {
				t.Errorf("%s took %v, want %v: %+v", action, took, want, r)
			}
			cancel()
		}
		time.Sleep(5 * time.Minute) // what was left behind ends
	})
}
