package filesystem

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unsafe"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// monitor checks the mount table and the storage. The deeper levels tolerate no error, and can write a file.
func (a *Agent) monitor(ctx context.Context, req agents.Request, c config) agents.Result {
	t, err := readTable()
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "cannot read the mount table: %v", err)
	}
	s := a.find(c)
	r, top := c.judge(t, s)
	if r.Code == agents.NotRunning {
		if why := a.leftBehind(c, s, t.place(c.directory)); why != "" {
			return outcome.Of(agents.ErrGeneric, "%s", why)
		}
		r.Aside = c.writtenAt(t, s, a.tools.list)
		if c.hasServers() {
			return outcome.Probe(c.servers(), req, r)
		}
	}
	if r.Code != agents.OK {
		return r
	}
	a.traces.see(c, s, top)
	if c.serverDied(top) {
		return outcome.Of(agents.ErrGeneric, "%s is mounted on %s, but its FUSE server has exited", c.device, top.Mountpoint)
	}
	if s.kind == block {
		r = a.disks.check(ctx, c, func() (error, error) { return readDisk(s), shutDown(top) })
		if r.Code == agents.ErrGeneric {
			return r
		}
	}
	if req.Interval > 0 && r.Code == agents.OK {
		if why := a.hidden.find(c.directory, top); why != "" {
			r = outcome.Of(agents.Degraded, "%s", why)
		} else if s.kind == block && !readOnly(top) && isFull(top.Mountpoint) {
			r = outcome.Of(agents.Degraded, "%s is full", c.directory)
		} else if top.FSType == "xfs" && a.writes.check(ctx, c, func() (error, error) { _ = beginWrite(top); return nil, nil }).Code != agents.OK {
			r = outcome.Of(agents.Degraded, "writes to %s hang; the file system may be frozen", c.directory)
		}
	}
	check := a.checks(req, c, s, top)
	if check == nil {
		return r
	}
	unlock, err := a.lock(ctx, "the disk of "+c.directory)
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	defer unlock()
	if err := check(); errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) {
		return outcome.Of(agents.Degraded, "%v", err) // it would be as full on any other node
	} else if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	return r
}

// isFull reports whether an ordinary user can no longer write to a file system. XFS refuses writes before its last block.
func isFull(dir string) bool {
	var st unix.Statfs_t
	return unix.Statfs(dir, &st) == nil && (st.Bavail*uint64(st.Bsize) < 1<<20 || st.Files > 0 && st.Ffree == 0)
}

// writtenAt is a directory on which the whole disk is mounted for writing, or a tool that writes to it, or "".
func (c config) writtenAt(t table, s source, tools func() []int) string {
	if s.kind != block || s.err != nil || c.options.subvolume {
		return ""
	}
	for _, m := range t.of(s) {
		if !readOnly(m) {
			return m.Mountpoint
		}
	}
	return toolOn(s.dev, tools())
}

// judge says what the table means for the file system.
func (c config) judge(t table, s source) (agents.Result, *mountinfo.Info) {
	dir := t.place(c.directory)
	top := t.top(dir)
	switch {
	case top == nil:
		return outcome.Of(agents.NotRunning, ""), nil
	case s.is(top):
	case len(t.at(dir).of(s)) > 0:
		return outcome.Of(agents.ErrGeneric, "%s is hidden: %s is mounted over it on %s", c.device, top.Source, dir), nil
	default:
		return outcome.Of(agents.NotRunning, "%s has %s mounted on it, not %s", dir, top.Source, c.device), nil
	}
	if (readOnly(top) || strings.Contains(top.VFSOptions, "emergency_ro")) && !c.options.readOnly { // since Linux 6.15, ext4 does not show "ro"
		return outcome.Of(agents.ErrGeneric, "%s on %s is read-only, possibly after a disk error; see the kernel log", c.device, dir), nil
	}
	return outcome.OK(), top
}

// checks is what the request's depth asks for beyond the table, or nil.
func (a *Agent) checks(req agents.Request, c config, s source, top *mountinfo.Info) func() error {
	dir, level := top.Mountpoint, req.CheckLevel()
	switch {
	case level < depthRead:
		return nil
	case level < depthWrite || c.options.readOnly:
		return func() error { return readBack(s, dir) }
	}
	name := strings.Map(func(r rune) rune {
		if r == '/' || r == 0 {
			return '_'
		}
		return r
	}, req.Node+"-"+req.Resource)
	return func() error { return writeBack(filepath.Join(dir, ".holdfast-status-"+name)) }
}

// sector is what is read and written, aligned for O_DIRECT.
const sector = 4096

// readBack reads from the disk, past the cache; or, where there is no disk of
// ours, from the directory.
func readBack(s source, dir string) error {
	if s.kind != block {
		f, err := os.Open(dir)
		if err != nil {
			return fmt.Errorf("cannot read %s: %w", dir, err)
		}
		defer f.Close()
		if _, err := f.Readdirnames(1); err != nil && err != io.EOF {
			return fmt.Errorf("cannot read %s: %w", dir, err)
		}
		return nil
	}
	f, err := open(s.name, os.O_RDONLY)
	if err != nil {
		return fmt.Errorf("cannot open %s: %w", s.name, err)
	}
	defer f.Close()
	if _, err := f.ReadAt(aligned(), 0); err != nil {
		return fmt.Errorf("cannot read %s: %w", s.name, err)
	}
	return nil
}

// writeBack writes a file, to the disk, and reads it again.
func writeBack(name string) error {
	f, err := open(name, os.O_RDWR|os.O_CREATE|os.O_SYNC|unix.O_NOFOLLOW)
	if err != nil {
		return fmt.Errorf("cannot open %s: %w", name, err)
	}
	defer f.Close()
	wrote, read := aligned(), aligned()
	copy(wrote, "Holdfast checks that this file system can be written.\n"+time.Now().UTC().Format(time.RFC3339Nano)+"\n")
	if _, err := f.WriteAt(wrote, 0); err != nil {
		return fmt.Errorf("cannot write %s: %w", name, err)
	}
	if _, err := f.ReadAt(read, 0); err != nil {
		return fmt.Errorf("cannot read %s: %w", name, err)
	}
	if !bytes.Equal(wrote, read) {
		return fmt.Errorf("the data read from %s differs from the data written: the disk or its driver is faulty", name)
	}
	return nil
}

// open opens past the cache where the file system can.
func open(name string, flags int) (*os.File, error) {
	f, err := os.OpenFile(name, flags|unix.O_DIRECT, 0o600)
	if errors.Is(err, unix.EINVAL) {
		return os.OpenFile(name, flags, 0o600)
	}
	return f, err
}

// aligned is a buffer that O_DIRECT accepts.
func aligned() []byte {
	b := make([]byte, 2*sector)
	off := int(uintptr(unsafe.Pointer(&b[0])) % sector)
	if off != 0 {
		off = sector - off
	}
	return b[off : off+sector : off+sector]
}
