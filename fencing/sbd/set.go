package sbd

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/parallel"
)

// Set is the disks of one cluster, one to three.
type Set []*Disk

// Open opens the disks that can be opened. The error names the others; the set
// is usable beside it when a majority is there ([Set.Send] sees to that).
func Open(paths []string, limit time.Duration) (Set, error) {
	if len(paths) < 1 || len(paths) > 3 {
		return nil, fmt.Errorf("%d disks: SBD requires one to three", len(paths))
	}
	var errs []error
	var set Set
	for i, path := range paths {
		if slices.Contains(paths[:i], path) {
			return nil, errors.Join(fmt.Errorf("disk %s is given twice", path), set.Close())
		}
		d, err := OpenDisk(path, limit)
		if err != nil {
			errs = append(errs, err)
			d = &Disk{path: path, limit: limit, lost: err}
		}
		set = append(set, d)
	}
	return set, errors.Join(errs...)
}

// Close closes the disks.
func (s Set) Close() error {
	var errs []error
	for _, d := range s {
		errs = append(errs, d.Close())
	}
	return errors.Join(errs...)
}

// Send writes a message to all disks at the same time. It succeeds when a
// majority has it.
//
// Invariant (a message that was sent is read): of n disks, any two majorities share one. So
// a node that reads a majority after Send has returned finds the message.
func (s Set) Send(node string, m Message) error {
	if err := errors.Join(CheckName(node), CheckName(m.From)); err != nil {
		return err
	}
	errs := parallel.Map(s, func(d *Disk) error { return d.Send(node, m) })
	written := lists.Count(errs, func(err error) bool { return err == nil })
	if written <= len(s)/2 {
		return fmt.Errorf("the %s message for %s was written to only %d of %d disks, which is not a majority: %w", m.Kind, node, written, len(s), errors.Join(errs...))
	}
	return nil
}
