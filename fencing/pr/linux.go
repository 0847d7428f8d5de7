package pr

import (
	"errors"
	"fmt"
	"io/fs"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// device is a block device of this machine.
type device struct {
	path string
	fd   int
	// gentle leaves what is under way alone when a key is taken away. Only tests want
	// that: the kernel's loopback target waits for itself when it is to abort.
	gentle bool
}

// Open opens a shared disk, /dev/disk/by-id/...: SCSI, NVMe, or a multipath device
// of either. It is not opened for writing, for that would make udev look at it anew.
func Open(path string) (Disk, error) {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	return &device{path: path, fd: fd}, nil
}

func (d *device) Close() error { return unix.Close(d.fd) }

// The kernel's ioctls, <linux/pr.h>.
const (
	iocRegister     = 0x401870c8
	iocReserve      = 0x401070c9
	iocPreempt      = 0x401870cb
	iocPreemptAbort = 0x401870cc

	ignoreKey       = 1 // whatever was registered before
	registrantsOnly = 3 // the kernel's own number for the type
)

type (
	registration struct {
		old, key uint64
		flags, _ uint32
	}
	reservation struct {
		key         uint64
		kind, flags uint32
	}
	preemption struct {
		mine, theirs uint64
		kind, flags  uint32
	}
)

// Register also passes a key as the old key. It is ignored, but without it an NVMe driver makes a first registration
// instead of replacing one.
func (d *device) Register(key uint64) error {
	r := registration{old: key, key: key, flags: ignoreKey}
	return d.order("register with", iocRegister, unsafe.Pointer(&r), outRegisterAnyway, 0, key)
}

func (d *device) Reserve(key uint64) error {
	r := reservation{key: key, kind: registrantsOnly}
	return d.order("reserve", iocReserve, unsafe.Pointer(&r), outReserve, key, 0)
}

func (d *device) Preempt(mine, theirs uint64) error {
	p := preemption{mine: mine, theirs: theirs, kind: registrantsOnly}
	ioctl, action := uintptr(iocPreemptAbort), uint8(outPreemptAbort)
	if d.gentle {
		ioctl, action = iocPreempt, outPreempt
	}
	return d.order("remove a key from", ioctl, unsafe.Pointer(&p), action, mine, theirs)
}

// attentions is how often an order is given again because the disk first had to tell
// that something had happened to it, which it does once for each event.
const attentions = 10

// order gives an order by an ioctl, or by a SCSI command if the driver does not know
// the ioctl.
func (d *device) order(what string, ioctl uintptr, arg unsafe.Pointer, action uint8, key, actionKey uint64) error {
	var err error
	for range attentions {
		status, errno := d.ioctl(ioctl, arg)
		switch {
		case errno == unix.ENOTTY || errno == unix.EOPNOTSUPP:
			return d.named(what, d.scsiOut(action, key, actionKey))
		case errno != 0:
			return d.named(what, errno)
		}
		if err = kernelStatus(status); !errors.Is(err, errAttention) {
			break
		}
	}
	return d.named(what, err)
}

func (d *device) named(what string, err error) error {
	if err == nil {
		return nil
	}
	return &fs.PathError{Op: what, Path: d.path, Err: err}
}

// ioctl returns what the kernel says: an error of its own, or the disk's status.
func (d *device) ioctl(request uintptr, arg unsafe.Pointer) (uintptr, unix.Errno) {
	for {
		status, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(d.fd), request, uintptr(arg))
		runtime.KeepAlive(arg)
		if errno != unix.EINTR {
			return status, errno
		}
	}
}

// errAttention asks for the same command again. A reservation ioctl does not tell an
// event from a refusal.
var errAttention = errors.New("the disk rejected the command; see the kernel log")

// kernelStatus reads the status that a reservation ioctl returns. Before Linux 6.4 it
// is the driver's own: SCSI's in the lowest byte, or NVMe's.
func kernelStatus(status uintptr) error {
	const nvmeConflict = 0x83
	switch {
	case status == 0:
		return nil
	case status&0xff == statusConflict || status&0x7ff == nvmeConflict:
		return ErrConflict
	case status&0xff == statusCheck:
		return errAttention
	}
	return fmt.Errorf("the disk rejected the command (status %#x)", status)
}

// Keys asks the disk, by SCSI or by NVMe.
func (d *device) Keys() ([]uint64, error) {
	keys, err := d.scsiKeys()
	if foreign(err) {
		var report nvmeReport
		report, err = d.nvmeReport()
		keys = report.keys
	}
	return keys, d.named("read the keys of", err)
}

// Reservation asks the disk, by SCSI or by NVMe.
func (d *device) Reservation() (Reservation, error) {
	r, err := d.scsiReservation()
	if foreign(err) {
		var report nvmeReport
		report, err = d.nvmeReport()
		r = report.reservation
	}
	return r, d.named("read the reservation of", err)
}

// foreign says that a driver does not speak this language.
func foreign(err error) bool {
	return errors.Is(err, unix.ENOTTY) || errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.EINVAL)
}
