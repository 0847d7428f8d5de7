package atomicfile

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/nss"
)

// Access is the mode and the owner of a file.
type Access struct {
	Mode     fs.FileMode
	UID, GID int
}

// specialBits are the bits above 0777, which Go keeps elsewhere than the kernel.
var specialBits = map[uint32]fs.FileMode{unix.S_ISUID: fs.ModeSetuid, unix.S_ISGID: fs.ModeSetgid, unix.S_ISVTX: fs.ModeSticky}

// Mode converts a mode as chmod takes it.
func Mode(bits uint32) fs.FileMode {
	mode := fs.FileMode(bits).Perm()
	for bit, own := range specialBits {
		if bits&bit != 0 {
			mode |= own
		}
	}
	return mode
}

func accessOf(st unix.Statx_t) Access { return Access{Mode(uint32(st.Mode)), int(st.Uid), int(st.Gid)} }

// String is "-rw-r----- 0:106".
func (a Access) String() string { return fmt.Sprintf("%v %d:%d", a.Mode, a.UID, a.GID) }

// Owner is "0:106".
func (a Access) Owner() string { return fmt.Sprintf("%d:%d", a.UID, a.GID) }

// With changes what is given of mode and owner. A user without a group brings its own.
func (a Access) With(mode fs.FileMode, owner string) (Access, error) {
	if mode != 0 {
		a.Mode = mode
	}
	name, group, _ := strings.Cut(owner, ":")
	if id, err := strconv.ParseUint(name, 10, 31); err == nil {
		a.UID = int(id)
	} else if name != "" {
		u, err := nss.User(name)
		if err != nil {
			return a, lookupError("user", name, err)
		}
		a.UID, _ = strconv.Atoi(u.Uid) // they are numbers on Linux
		a.GID, _ = strconv.Atoi(u.Gid)
	}
	if id, err := strconv.ParseUint(group, 10, 31); err == nil {
		a.GID = int(id)
	} else if group != "" {
		g, err := nss.Group(group)
		if err != nil {
			return a, lookupError("group", group, err)
		}
		a.GID, _ = strconv.Atoi(g.Gid)
	}
	return a, nil
}

func lookupError(kind, name string, err error) error {
	if errors.Is(err, nss.ErrNotFound) {
		return fmt.Errorf("there is no %s %q", kind, name)
	}
	return err
}
