package filesystem

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// start mounts the file system.
func (a *Agent) start(ctx context.Context, _ agents.Request, c config) agents.Result {
	a.hidden.forget(c.directory)
	a.disks.forget(c.directory)
	a.writes.forget(c.directory)
	unlock, err := a.lock(ctx, c.directory)
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	defer unlock()
	s := a.find(c)
	unlockDevice, err := a.lockDevice(ctx, c, s)
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	defer unlockDevice()
	t, err := readTable()
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "cannot read the mount table: %v", err)
	}
	dir := t.place(c.directory)
	if top := t.top(dir); top != nil && s.is(top) {
		if readOnly(top) && !c.options.readOnly {
			return outcome.Of(agents.ErrGeneric, "%s is mounted on %s already, but read-only", c.device, dir)
		}
		a.traces.see(c, s, top)
		return outcome.OK()
	} else if top != nil {
		return outcome.Of(agents.ErrGeneric, "%s has %s mounted on it already, not %s", dir, top.Source, c.device)
	}
	if hidden := t.under(dir); len(hidden) > 0 {
		return outcome.Of(agents.ErrGeneric, "%s is mounted on %s and would be hidden by a mount on %s; unmount it first, or configure it to start after this resource", hidden[0].Source, hidden[0].Mountpoint, dir)
	}
	if err := a.taken(c, s, t); err != nil {
		return outcome.Of(agents.ErrConfigured, "%v", err)
	}
	if err := c.endServers(ctx, a.grace); err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	if s, err = c.usable(s, t); err == nil {
		err = cmp.Or(c.prepare(s), t.writerBelow(dir))
	}
	if err != nil {
		r := outcome.Of(agents.ErrInstalled, "%v", err)
		r.Lacks, r.Aside = true, c.writtenAt(t, s, runningTools)
		return r
	}
	if err := a.attach(ctx, c, s, t.place(c.directory)); err != nil { // the directory may have come to be just now
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	a.started(c.directory)
	return outcome.OK()
}

// attach mounts the file system, and notes that before and after. Whatever is on
// the directory then is our mount: nothing was there before.
func (a *Agent) attach(ctx context.Context, c config, s source, dir string) error {
	a.traces.begin(c, s)
	err := a.mount(ctx, c, s, dir)
	t, tableErr := readTable()
	top := t.top(dir)
	switch {
	case err == nil && tableErr == nil && top == nil:
		err = fmt.Errorf("the mount reported success, but nothing is mounted")
	case err == nil && tableErr == nil:
		a.traces.see(c, s, top)
	}
	if err != nil {
		err = fmt.Errorf("cannot mount %s on %s: %w", c.device, dir, err)
	} else if ctx.Err() != nil { // the caller has given up on this start
		err = errTooLate
	}
	if err == nil {
		return nil
	}
	if top != nil {
		if left := unix.Unmount(dir, unix.UMOUNT_NOFOLLOW); left != nil {
			return fmt.Errorf("%w; undoing the mount also failed: %w", err, left)
		}
	} else if ctx.Err() == nil && s.trace == nil {
		a.traces.end(c) // it was refused: somebody else may have the device
	}
	return err
}

// usable says whether this node has what the mount needs, and completes the source.
func (c config) usable(s source, t table) (source, error) {
	if err := c.knownType(); err != nil {
		return s, err
	}
	if s.err != nil {
		return s, s.err
	}
	if s.kind != block {
		return s, nil
	}
	if other := t.of(s); len(other) > 0 && !c.options.subvolume {
		return s, fmt.Errorf("device %s is mounted on %s already%s; unmount it there first", c.device, other[0].Mountpoint, alias(other[0].Source, c.device, s.name))
	}
	if tool := toolOn(s.dev, runningTools()); tool != "" {
		return s, fmt.Errorf("device %s is in use by %s; release the device first", c.device, tool)
	}
	if s.fstype == "" {
		found, err := detect(s.name)
		if err != nil {
			return s, err
		}
		s.fstype = found
	}
	return s, nil
}

// prepare sees to the directory.
func (c config) prepare(s source) error {
	err := c.place(s)
	if errors.Is(err, fs.ErrNotExist) && c.create {
		if err = os.MkdirAll(c.directory, 0o755); err != nil {
			return fmt.Errorf("directory %s cannot be created: %w", c.directory, err)
		}
	}
	return err
}

// errNoDirectory is place's error for a directory that could be made.
type errNoDirectory struct{ path string }

func (e errNoDirectory) Error() string {
	return fmt.Sprintf("directory %s does not exist; create it, or set create-directory=true", e.path)
}

func (errNoDirectory) Is(target error) bool { return target == fs.ErrNotExist }

// place looks at the directory.
func (c config) place(s source) error {
	st, err := os.Stat(c.directory)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return errNoDirectory{c.directory}
	case err != nil:
		return fmt.Errorf("directory %s cannot be used: %w", c.directory, err)
	case !st.IsDir() && s.kind != binding:
		return fmt.Errorf("directory %s is not a directory", c.directory)
	}
	return nil
}
