package filesystem

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// trace is what the kernel called a file system while it was mounted. It is kept
// from the start, or from the first time that it was seen, until a stop has found
// its device free. By it a mount is recognised although the device's link has
// vanished or a helper has changed the name; and a stop knows that there is
// something to make sure of although the mount is gone from the directory.
type trace struct {
	Boot      string `json:"boot"`
	Device    string `json:"device"`    // as configured
	Directory string `json:"directory"` // as configured

	Block  uint64 `json:"block,omitempty"` // number of the block device
	FS     uint64 `json:"fs,omitempty"`    // number of the file system, st_dev
	Type   string `json:"type,omitempty"`
	Source string `json:"source,omitempty"`
	Root   string `json:"root,omitempty"`   // what of the file system the mount shows
	Mounts []int  `json:"mounts,omitempty"` // identifiers of its mounts
}

// traces are those of this boot. They are kept in a directory, for the next
// daemon, and in memory, for where that can not be written.
type traces struct {
	dir string // "": in memory only
	log hclog.Logger

	mu    sync.Mutex
	known map[string]trace // by file name
}

func traceName(c config) string {
	sum := sha256.Sum256([]byte(c.device + "\x00" + c.directory))
	return hex.EncodeToString(sum[:16]) + ".json"
}

// of is the trace of a file system, or nil when it has not been mounted since
// this boot, or has been released since.
func (ts *traces) of(c config) *trace {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	return ts.named(traceName(c))
}

// named is the trace in a file, for a caller that has the lock.
func (ts *traces) named(name string) *trace {
	t, ok := ts.known[name]
	if !ok && ts.dir != "" {
		boot, _ := proc.BootID()
		text, err := os.ReadFile(filepath.Join(ts.dir, name))
		if err != nil || json.Unmarshal(text, &t) != nil || t.Boot != boot {
			return nil
		}
		ts.known[name] = t
		ok = true
	}
	if !ok {
		return nil
	}
	t.Mounts = slices.Clone(t.Mounts)
	return &t
}

// others are the traces of a block device that other file systems have left.
func (ts *traces) others(c config, device uint64) []trace {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.recall()
	var out []trace
	for _, name := range slices.Sorted(maps.Keys(ts.known)) {
		if t := ts.known[name]; name != traceName(c) && t.Block == device {
			out = append(out, t)
		}
	}
	return out
}

// mounted says whether a mount is one that the cluster has made or looked after here.
func (ts *traces) mounted(m *mountinfo.Info) bool {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.recall()
	for _, t := range ts.known {
		if t.FS == numberOf(m) && t.Source == m.Source && slices.Contains(t.Mounts, m.ID) {
			return true
		}
	}
	return false
}

// recall reads what earlier daemons have noted, for a caller that has the lock. Without the
// files, what this process knows still counts.
func (ts *traces) recall() {
	if ts.dir == "" {
		return
	}
	files, _ := os.ReadDir(ts.dir)
	for _, f := range files {
		ts.named(f.Name())
	}
}

// begin notes that a file system is about to be mounted: from now on its device
// counts as used, whatever becomes of the daemon meanwhile.
func (ts *traces) begin(c config, s source) {
	t := ts.of(c)
	if t == nil {
		t = &trace{}
	}
	if s.kind == block {
		t.Block = s.dev
	}
	ts.keep(c, *t)
}

// see notes a mount that was found to be the configured one.
func (ts *traces) see(c config, s source, m *mountinfo.Info) {
	fs := numberOf(m)
	t := ts.of(c)
	if t != nil && t.FS == fs && t.Source == m.Source && slices.Contains(t.Mounts, m.ID) {
		return
	}
	if t == nil {
		t = &trace{}
	}
	var st unix.Stat_t
	switch {
	case s.kind != block:
	case s.dev != 0:
		t.Block = s.dev
	case m.Major != 0:
		t.Block = fs
	case unix.Stat(m.Source, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFBLK: // btrfs has a number of its own
		t.Block = st.Rdev
	}
	t.FS, t.Type, t.Source, t.Root = fs, m.FSType, m.Source, m.Root
	if t.Mounts = append(t.Mounts, m.ID); len(t.Mounts) > maxMounts {
		t.Mounts = t.Mounts[1:]
	}
	ts.keep(c, *t)
}

// maxMounts bounds the mounts that are remembered of one file system, which was
// mounted again and again without a stop in between.
const maxMounts = 100

func (ts *traces) keep(c config, t trace) {
	t.Device, t.Directory = c.device, c.directory
	t.Boot, _ = proc.BootID()
	ts.mu.Lock()
	defer ts.mu.Unlock()
	name := traceName(c)
	ts.known[name] = t
	if ts.dir == "" {
		return
	}
	text, err := json.Marshal(t)
	if err == nil {
		err = os.MkdirAll(ts.dir, 0o700)
	}
	if err == nil {
		err = durable.WriteFile(filepath.Join(ts.dir, name), text, 0o600)
	}
	if err != nil {
		ts.log.Warn("cannot record the mount; the daemon will not know about it after a restart", "directory", c.directory, "error", err)
	}
}

// end forgets a file system whose device is free.
func (ts *traces) end(c config) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	name := traceName(c)
	delete(ts.known, name)
	if ts.dir == "" {
		return
	}
	if err := os.Remove(filepath.Join(ts.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		ts.log.Warn("cannot delete the mount record of an unmounted file system", "directory", c.directory, "error", err)
	}
}
