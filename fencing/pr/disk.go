package pr

import "errors"

// Disk is a shared disk as one machine sees it. Its methods return when the disk has
// answered, however long that takes.
type Disk interface {
	// Keys are all keys that are registered. One that came by several paths may be
	// there several times.
	Keys() ([]uint64, error)
	// Reservation says how the disk is reserved, and by whose key.
	Reservation() (Reservation, error)
	// Register replaces whatever this machine had registered.
	Register(key uint64) error
	// Reserve refuses writes from hosts that are not registered. [ErrConflict] if the disk is
	// reserved by another key, or this machine is not registered by this one.
	Reserve(key uint64) error
	// Preempt takes away every registration by the key theirs and aborts what came by
	// it. [ErrConflict] if this machine is not registered by the key mine.
	Preempt(mine, theirs uint64) error
	Close() error
}

// Type is a kind of reservation, by its SCSI code.
type Type uint8

// The kinds of reservations that let only registered hosts write.
const (
	None            Type = 0
	RegistrantsOnly Type = 5 // write exclusive, registrants only: what this package makes
)

// String is the kind in the standard's words.
func (t Type) String() string {
	switch t {
	case None:
		return "none"
	case 1:
		return "write exclusive"
	case 3:
		return "exclusive access"
	case RegistrantsOnly:
		return "write exclusive, registrants only"
	case 6:
		return "exclusive access, registrants only"
	case 7:
		return "write exclusive, all registrants"
	case 8:
		return "exclusive access, all registrants"
	}
	return "unknown"
}

// Reservation is how a disk is reserved. Its zero value: it is not.
type Reservation struct {
	Type Type
	Key  uint64 // of the holder
}

// ErrConflict means that another node's reservation forbids the command, or that this machine is not registered with the
// key that it named.
var ErrConflict = errors.New("reservation conflict")
