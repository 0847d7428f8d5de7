package sbd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// OwnSlot is a node's own slot on one disk, as the node itself uses it. The disk
// may be away for a time, also at the beginning: each use tries again.
type OwnSlot struct {
	disk   *Disk
	node   string
	boot   uint64
	header Header
	index  int
	taken  bool // the slot is found, and what lay in it for older boots is cleared
	count  uint64
}

// NewOwnSlot is the slot of a node in its present boot. Nothing is read yet.
func NewOwnSlot(path, node string, boot uint64, limit time.Duration) *OwnSlot {
	return &OwnSlot{disk: &Disk{path: path, limit: limit}, node: node, boot: boot}
}

// Close gives the disk back.
func (s *OwnSlot) Close() error { return s.disk.Close() }

// Path is the disk's name.
func (s *OwnSlot) Path() string { return s.disk.path }

// Sight is what a node finds in its slot.
type Sight struct {
	Header  Header
	Message Message
	// Said is what the slot says about the node's present boot, written before the message was
	// read. A sender that writes a message and then still reads "watched" may rely on it;
	// after "unwatched" a node has to look once more before it stops watching.
	Said State
	// Newer reports that a later boot than the present one has written the slot.
	Newer bool
}

// Look reads the message for this boot, and takes a slot first if the node has none. Only
// one call on an OwnSlot may run at a time.
func (s *OwnSlot) Look(ctx context.Context) (Sight, error) {
	if !s.taken {
		if err := s.take(ctx); err != nil {
			return Sight{}, err
		}
	}
	size := s.header.SectorSize
	b, err := s.disk.read(s.offset(), 2*size)
	if err != nil {
		s.taken = false
		return Sight{}, err
	}
	if owner, err := DecodeSlot(b[:size]); err != nil || !strings.EqualFold(owner, s.node) {
		s.taken = false
		return Sight{}, fmt.Errorf("%s: the slot of %s was overwritten; allocating another slot", s.disk.path, s.node)
	}
	m, err := DecodeMessage(b[size:])
	if err != nil {
		return Sight{}, fmt.Errorf("%s: the message for %s: %w", s.disk.path, s.node, err)
	}
	if m.Boot != 0 && m.Boot != s.boot {
		m = Message{} // sent to an earlier boot, and written late
	}
	beat := beatIn(b[:size])
	sight := Sight{Header: s.header, Message: m, Newer: beat.Boot > s.boot}
	if beat.Boot == s.boot {
		sight.Said = beat.State
	}
	return sight, nil
}

// Say writes this boot's state and watchdog timeout into the slot.
func (s *OwnSlot) Say(state State, watchdog time.Duration) error {
	if !s.taken {
		return fmt.Errorf("%s: node %s no longer has a slot on this disk", s.disk.path, s.node)
	}
	s.count++
	beat := Beat{State: state, Watchdog: watchdog, Boot: s.boot, Count: s.count}
	return s.disk.write(s.offset(), s.header.EncodeBeat(s.node, beat))
}

func (s *OwnSlot) offset() int64 { return int64((1 + 2*s.index) * s.header.SectorSize) }

// take opens the disk and finds the node's slot.
func (s *OwnSlot) take(ctx context.Context) error {
	if err := s.disk.open(); err != nil {
		return err
	}
	h, slots, err := s.disk.Slots()
	if err != nil {
		return err
	}
	s.header = h
	for _, slot := range slots {
		if strings.EqualFold(slot.Node, s.node) {
			s.index, s.count = slot.Index, slot.Beat.Count
			return s.clear(slot)
		}
	}
	if s.index, err = free(h, slots); err != nil {
		return fmt.Errorf("%s: %w", s.disk.path, err)
	}
	return s.claim(ctx)
}

// clear removes what was written for an earlier boot. A message that ends this one stays:
// the program was started anew since, and the message is to be obeyed. A sender that waits
// for a message to work wrote it after this boot's first beat.
func (s *OwnSlot) clear(slot Slot) error {
	ours := slot.Beat.Boot == s.boot || slot.Message.Boot == s.boot
	if slot.Err != nil || slot.Message.Kind == Exit || !ours && slot.Message.Kind != Clear {
		if err := s.disk.write(s.offset()+int64(s.header.SectorSize), s.header.EncodeMessage(Message{})); err != nil {
			return err
		}
	}
	s.taken = true
	return nil
}

func free(h Header, slots []Slot) (int, error) {
	used := map[int]bool{}
	for _, slot := range slots {
		used[slot.Index] = true
	}
	for i := range h.Slots {
		if !used[i] {
			return i, nil
		}
	}
	return 0, errors.New("all slots are in use, and a disk has at most 255: recreate them with crm sbd create while no node is watching the disk")
}

// claim writes the node's name into a free slot and waits for competing nodes to write
// theirs. The node has the slot if its name is still there.
func (s *OwnSlot) claim(ctx context.Context) error {
	if err := s.disk.write(s.offset(), s.header.EncodeSlot(s.node)); err != nil {
		return err
	}
	if sleep.For(ctx, s.header.Allocate) != nil {
		return ctx.Err()
	}
	_, slots, err := s.disk.Slots()
	if err != nil {
		return err
	}
	for _, slot := range slots {
		if slot.Index == s.index && slot.Node == s.node {
			return s.clear(slot)
		}
	}
	return fmt.Errorf("%s: another node claimed slot %d first", s.disk.path, s.index)
}
