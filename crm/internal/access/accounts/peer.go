package accounts

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// IDs are the numbers of a process, its user and its groups.
type IDs struct {
	PID    int // 0 if it is in a namespace that this process does not see
	UID    uint32
	Groups []uint32 // the primary one first
}

// OfPeer asks the kernel who has made a connection.
func OfPeer(c *net.UnixConn) (ids IDs, err error) {
	raw, err := c.SyscallConn()
	if err == nil {
		var asking error
		err = raw.Control(func(fd uintptr) { ids, asking = ofSocket(fd) })
		err = errors.Join(err, asking)
	}
	if err != nil {
		return IDs{}, fmt.Errorf("cannot identify the socket's peer: %w", err)
	}
	return ids, nil
}

func ofSocket(fd uintptr) (IDs, error) {
	cred, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil {
		return IDs{}, err
	}
	more := slices.DeleteFunc(supplementary(fd), func(gid uint32) bool { return gid == cred.Gid })
	return IDs{PID: int(cred.Pid), UID: cred.Uid, Groups: append([]uint32{cred.Gid}, more...)}, nil
}

// supplementary are the peer's other groups; none on a kernel before 4.13. Where the room is too
// small, the kernel answers ERANGE and the size that it needs.
func supplementary(fd uintptr) []uint32 {
	const each = 4
	for size := uint32(32 * each); ; {
		list := make([]uint32, size/each)
		_, _, errno := unix.Syscall6(unix.SYS_GETSOCKOPT, fd, unix.SOL_SOCKET, unix.SO_PEERGROUPS, uintptr(unsafe.Pointer(&list[0])), uintptr(unsafe.Pointer(&size)), 0)
		switch errno {
		case 0:
			return list[:size/each]
		case unix.ERANGE:
		default:
			return nil
		}
	}
}
