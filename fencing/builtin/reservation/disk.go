package reservation

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/fencing/pr"
)

// register registers this node with a disk and makes sure that the disk is reserved.
func register(disk pr.Disk, self Key) error {
	keys, err := read(disk)
	if err != nil {
		return err
	}
	for _, k := range keys {
		if k&^bootMask == self&^bootMask && k > self {
			return fmt.Errorf("the disk has a key for this node's boot %d, not the current boot %d: stop any other machine with this name, then preempt key %#x (sg_persist)", k.boot(), self.boot(), uint64(k))
		}
	}
	if err := disk.Register(uint64(self)); err != nil {
		return err
	}
	if keys, err = read(disk); err != nil {
		return err
	}
	if !slices.Contains(keys, self) {
		return errors.New("this node's key is missing from the disk after it was registered")
	}
	return reserve(disk, self)
}

// cutOff takes the keys of a node away, up to the boot that is meant, and reads back
// that they are gone.
//
// Invariant: nil means that no machine writes by them, and none without a key.
func cutOff(disk pr.Disk, self Key, node string, boot uint64) error {
	keys, err := known(disk)
	switch {
	case err != nil:
		return err
	case !slices.Contains(keys, self):
		return errors.New("this node has not been unfenced, so it cannot revoke another node's disk access")
	}
	if err := reserve(disk, self); err != nil {
		return err
	}
	var refused error
	for _, k := range keys {
		if k.preemptedBy(node, boot) {
			refused = errors.Join(refused, disk.Preempt(uint64(self), uint64(k)))
		}
	}
	// Only what stands on the disk counts: another node may have been faster.
	left, err := status(disk, node, boot)
	switch {
	case err != nil:
		return err
	case left:
		return errors.Join(fmt.Errorf("%s still has a registered key", node), refused)
	}
	return reserved(disk)
}

// status says whether a boot of a node, or an earlier one, is registered.
func status(disk pr.Disk, node string, boot uint64) (bool, error) {
	keys, err := known(disk)
	return slices.ContainsFunc(keys, func(k Key) bool { return k.preemptedBy(node, boot) }), err
}

// check looks whether a disk can be reserved, and is not reserved for something else.
func check(disk pr.Disk) error {
	if _, err := read(disk); err != nil {
		return err
	}
	r, err := disk.Reservation()
	if err != nil || r.Type == pr.None {
		return err
	}
	return suits(r)
}

// reserve makes sure that only registered nodes can write.
func reserve(disk pr.Disk, self Key) error {
	r, err := disk.Reservation()
	if err != nil {
		return err
	}
	if r.Type != pr.None {
		return suits(r)
	}
	if err := disk.Reserve(uint64(self)); err != nil && !errors.Is(err, pr.ErrConflict) {
		return err
	}
	return reserved(disk) // by this node, or by another one at the same moment
}

func reserved(disk pr.Disk) error {
	r, err := disk.Reservation()
	if err != nil {
		return err
	}
	return suits(r)
}

// suits returns an error unless a reservation lets exactly the registered nodes write.
func suits(r pr.Reservation) error {
	switch r.Type {
	case pr.RegistrantsOnly, pr.RegistrantsOnly + 2: // the latter: all registrants hold it
		return nil
	case pr.None:
		return errors.New("the disk is not reserved, so any node can write to it")
	}
	return fmt.Errorf("the disk has a foreign reservation (%v, key %#x): if the disk belongs to this cluster, release that reservation", r.Type, r.Key)
}

func read(disk pr.Disk) ([]Key, error) {
	list, err := disk.Keys()
	keys := make([]Key, len(list))
	for i, k := range list {
		keys[i] = Key(k)
	}
	slices.Sort(keys)
	return slices.Compact(keys), err
}

// known returns the registered keys. It fails if one was not made by this package, because
// that key may belong to the target.
func known(disk pr.Disk) ([]Key, error) {
	keys, err := read(disk)
	for _, k := range keys {
		if err == nil && !k.ours() {
			return nil, fmt.Errorf("the key %#x was registered by another program, so fencing cannot be guaranteed until the node that owns the key joins and replaces it", uint64(k))
		}
	}
	return keys, err
}
