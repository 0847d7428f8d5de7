package wire

import (
	"encoding/binary"
	"time"

	"golang.org/x/sys/unix"
)

// stampArrivals has the kernel note when each packet arrives. Without that its age
// is taken for zero.
func stampArrivals(fd int) { _ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1) }

// arrivalStamp is the wall-clock time at which a packet arrived, or zero.
func arrivalStamp(control []byte) time.Time {
	if len(control) < unix.SizeofCmsghdr { // the parser does not check this; emulators deliver no stamps
		return time.Time{}
	}
	h, data, _, err := unix.ParseOneSocketControlMessage(control)
	if err != nil || h.Level != unix.SOL_SOCKET || h.Type != unix.SCM_TIMESTAMPNS {
		return time.Time{}
	}
	switch len(data) { // a timespec of the machine's words
	case 16:
		return time.Unix(int64(binary.NativeEndian.Uint64(data)), int64(binary.NativeEndian.Uint64(data[8:])))
	case 8:
		return time.Unix(int64(binary.NativeEndian.Uint32(data)), int64(binary.NativeEndian.Uint32(data[4:])))
	}
	return time.Time{}
}
