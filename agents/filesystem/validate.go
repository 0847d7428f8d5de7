package filesystem

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// validate says whether the file system could be mounted here, and warns of what
// else may mount it. It changes nothing.
//
// A mounted file system is judged as if it had to be mounted again, since a change of its parameters does that. The
// present mount proves only that the directory exists.
func (a *Agent) validate(_ context.Context, req agents.Request, c config) agents.Result {
	t, err := readTable()
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "cannot read the mount table: %v", err)
	}
	s := a.find(c)
	own := a.traces.others(c, s.dev)
	doubts := c.doubts(s)
	unfit := c.fits(s)
	lasting := errors.Join(c.knownType(), c.refusedOption(s)) // a device or a directory may come with another resource
	if errors.As(unfit, new(errOtherType)) {
		lasting = errors.Join(lasting, unfit)
		unfit = nil
	}
	if lacks := errors.Join(lasting, s.err, unfit, a.room(c, s, t)); lacks != nil {
		r := outcome.Of(agents.ErrInstalled, "%s", strings.ReplaceAll(lacks.Error(), "\n", "; "))
		if r.Lasting = lasting != nil; errors.As(lacks, new(errNoDirectory)) {
			r.Absent = c.directory
		} else if s.err != nil && filepath.IsAbs(c.device) {
			r.Absent = c.device
		}
		return r
	}
	if req.Routine { // the rest opens the device exclusively, and searches all processes
		return outcome.Of(agents.OK, "%s", strings.Join(doubts, "; "))
	}
	if taken := c.taken(t, s, own, req.Elsewhere); taken != "" {
		r := outcome.Of(agents.ErrGeneric, "%s", strings.Join(append(doubts, taken), "; "))
		r.Aside = c.writtenAt(t, s, runningTools)
		return r
	}
	if err := t.writerBelow(c.directory); err != nil {
		return outcome.Of(agents.ErrGeneric, "%s", strings.Join(append(doubts, err.Error()), "; "))
	}
	return outcome.Of(agents.OK, "%s", strings.Join(doubts, "; "))
}

// room says whether the directory can take the mount. What the cluster itself has mounted there
// will have gone by then.
func (a *Agent) room(c config, s source, t table) error {
	dir := t.place(c.directory)
	switch top := t.top(dir); {
	case top == nil:
		return c.creatable(s)
	case s.is(top) || a.traces.mounted(top):
		return nil
	default:
		return fmt.Errorf("directory %s has %s mounted on it already, not %s", dir, top.Source, c.device)
	}
}

// errOtherType is that a device has another file system than the configured one. No start of
// another resource changes that.
type errOtherType struct{ configured, device, found string }

func (e errOtherType) Error() string {
	return fmt.Sprintf("fstype %s does not match device %s, which has the file system %s", e.configured, e.device, e.found)
}

// fits compares the type with what is on the device.
func (c config) fits(s source) error {
	if s.kind != block || s.err != nil {
		return nil
	}
	found, err := detect(s.name)
	switch {
	case c.fstype == "":
		return err
	case err != nil || found == c.fstype || c.helper != "":
	case strings.HasPrefix(found, "ext") && found != "ext4" && strings.HasPrefix(c.fstype, "ext"):
		// One driver mounts all of them, but refuses the features of ext4 under an older name.
	default:
		return errOtherType{c.fstype, c.device, found}
	}
	return nil
}

// creatable says whether the directory is there, or could be made.
func (c config) creatable(s source) error {
	err := c.place(s)
	if !errors.Is(err, fs.ErrNotExist) || !c.create {
		return err
	}
	above := filepath.Dir(c.directory)
	for {
		st, err := os.Stat(above)
		if err == nil && !st.IsDir() {
			return fmt.Errorf("directory %s cannot be created: %s is not a directory", c.directory, above)
		}
		if err == nil || above == "/" {
			return nil
		}
		above = filepath.Dir(above)
	}
}

// refusedOption tries the options on the kernel, without a device and without a
// mount. A type whose module is not loaded is left alone, and so is one that the
// kernel only asks when it mounts.
func (c config) refusedOption(s source) error {
	fstype := s.fstype
	if fstype == "" && s.kind == block && s.err == nil {
		fstype, _ = detect(s.name)
	}
	if c.helper != "" || s.kind != block && s.kind != virtual || kernelTypes()[fstype] == "" {
		return nil
	}
	ctl, err := unix.Fsopen(fstype, unix.FSOPEN_CLOEXEC)
	if err != nil {
		return nil // an old kernel, or we may not
	}
	defer unix.Close(ctl)
	if err := setOptions(ctl, c.options.data); err != nil {
		return fmt.Errorf("parameter options: %s: %w", fstype, err)
	}
	return nil
}

// doubts are what may start the file system behind the cluster's back.
func (c config) doubts(s source) []string {
	if what, line := inFstab(c, s); line != "" {
		return []string{fmt.Sprintf("%s is mounted at boot, outside the cluster, by /etc/fstab (%s); remove the line, or add noauto", what, line)}
	}
	return nil
}

// taken says what else uses the device on this node, or is "". No start succeeds until that has ended. Hosts that share
// one kernel also see another node's mount: it is recognized by the resource running there and no user here. own are the
// cluster's other mounts of the device here; they end before a start.
func (c config) taken(t table, s source, own []trace, runs bool) string {
	if s.kind != block || s.err != nil || c.options.subvolume {
		return ""
	}
	for _, m := range t.of(s) {
		if m.Mountpoint == t.place(c.directory) || slices.ContainsFunc(own, func(o trace) bool { return m.Mountpoint == t.place(o.Directory) }) {
			return "" // it is ours
		}
	}
	if busy, _ := s.held(); busy || toolOn(s.dev, runningTools()) != "" {
		u := &unmounting{cfg: c, src: s}
		var left remains
		if len(t.of(s)) == 0 { // a mount here explains its copies
			left = remains{users: u.detached().holders(), copies: u.copies()}
		}
		if !runs || len(u.usersOf(left)) > 0 {
			return fmt.Sprintf("device %s is in use now%s; release it before starting the resource", c.device, u.others(left))
		}
	}
	return ""
}

// inFstab finds the line by which the host itself mounts the directory or the device at boot.
func inFstab(c config, s source) (what, line string) {
	f, err := os.Open("/etc/fstab")
	if err != nil {
		return "", ""
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) < 4 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		switch {
		case strings.Contains(","+fields[3]+",", ",noauto,"):
			continue
		case filepath.Clean(fields[1]) == c.directory:
			what = c.directory
		case s.kind == block && (fields[0] == c.device || devicePath(fields[0]) == s.name):
			what = c.device
		default:
			continue
		}
		return what, strings.Join(fields[:4], " ")
	}
	return "", ""
}
