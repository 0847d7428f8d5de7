package sbd

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"
)

// magic begins the header's sector.
const magic = "SBD_SBD_"

// version is the only one that is in use; minor versions added the UUID.
const version = 2

// nameSize is the room for a name, with the zero byte that ends it.
const nameSize = 64

// Header describes a disk.
type Header struct {
	Slots       int
	SectorSize  int
	Watchdog    time.Duration // after which a node that reads nothing is reset
	Allocate    time.Duration // between taking a slot and believing to have it
	Loop        time.Duration // between two looks at a slot
	MessageWait time.Duration // after which a message counts as obeyed
	UUID        [16]byte      // zero on disks of version 2.0
}

// DefaultHeader has the timeouts that suit most storage. MessageWait is twice
// Watchdog: a node that cannot read its slot is reset within the one, and the
// other gives a slow read as much again.
func DefaultHeader() Header {
	return Header{
		Slots: 255, SectorSize: 512, Watchdog: 15 * time.Second, Allocate: 2 * time.Second, Loop: time.Second, MessageWait: 30 * time.Second,
	}
}

// Validate says what can not be right.
func (h Header) Validate() error {
	switch {
	case h.Slots < 1 || h.Slots > 255:
		return fmt.Errorf("%d slots: the number must be from 1 to 255", h.Slots)
	case h.SectorSize < 512 || h.SectorSize > 64<<10 || h.SectorSize&(h.SectorSize-1) != 0:
		return fmt.Errorf("invalid sector size of %d bytes", h.SectorSize)
	}
	for _, t := range []struct {
		name string
		time time.Duration
	}{{"watchdog", h.Watchdog}, {"allocate", h.Allocate}, {"loop", h.Loop}, {"msgwait", h.MessageWait}} {
		if t.time < time.Second || t.time > 24*time.Hour || t.time%time.Second != 0 {
			return fmt.Errorf("timeout %s = %v: it must be whole seconds, at least 1", t.name, t.time)
		}
	}
	return nil
}

// Fresh is the maximum age of the slot read that allows a node to feed a watchdog with the
// given timeout. Slots are read every second.
func Fresh(watchdog time.Duration) time.Duration { return max(2*time.Second, watchdog/5) }

// ResetTime is how long after a message was written its node is surely reset, by a
// watchdog of a given timeout.
//
// The last read that missed the message began before it was written, and allowed one
// watchdog feed within Fresh. A process paused just before that feed may make it late, but
// at most one timeout after the previous feed, or the watchdog has already fired. It fires
// one timeout after the last feed. One more second covers clock drift.
func (h Header) ResetTime(watchdog time.Duration) time.Duration {
	return max(h.MessageWait, Fresh(watchdog)+2*watchdog+time.Second)
}

// Encode is the header's sector.
func (h Header) Encode() []byte {
	b := append([]byte(magic), version, byte(h.Slots), 0, 0)
	b = binary.BigEndian.AppendUint32(b, uint32(h.SectorSize))
	for _, t := range []time.Duration{h.Watchdog, h.Allocate, h.Loop, h.MessageWait} {
		b = binary.BigEndian.AppendUint32(b, uint32(t/time.Second))
	}
	minor := byte(0)
	if h.UUID != [16]byte{} {
		minor = 1
	}
	b = append(append(b, minor), h.UUID[:]...)
	return append(b, make([]byte, h.SectorSize-len(b))...)
}

// headerSize is how much of the first sector means something.
const headerSize = len(magic) + 4 + 5*4 + 1 + 16

// DecodeHeader reads the first sector, or as much as is there.
func DecodeHeader(b []byte) (Header, error) {
	if len(b) < headerSize || !bytes.HasPrefix(b, []byte(magic)) {
		return Header{}, fmt.Errorf("the disk has no SBD slots: it was never initialized, or it was overwritten")
	}
	if b[8] != version {
		return Header{}, fmt.Errorf("the SBD header has version %d, but only %d is supported", b[8], version)
	}
	number := func(i int) time.Duration { return time.Duration(binary.BigEndian.Uint32(b[12+4*i:])) }
	h := Header{
		Slots: int(b[9]), SectorSize: int(number(0)),
		Watchdog: number(1) * time.Second, Allocate: number(2) * time.Second, Loop: number(3) * time.Second, MessageWait: number(4) * time.Second,
	}
	if b[32] > 0 {
		copy(h.UUID[:], b[33:])
	}
	if err := h.Validate(); err != nil {
		return Header{}, fmt.Errorf("the SBD header is damaged: %w", err)
	}
	return h, nil
}

// EncodeSlot is the sector that gives a slot to a node; "" gives it to nobody.
func (h Header) EncodeSlot(node string) []byte {
	b := make([]byte, h.SectorSize)
	if node != "" {
		b[0] = 1
		copy(b[1:nameSize], node)
	}
	return b
}

// DecodeSlot reads whose slot it is; "" is nobody's.
func DecodeSlot(b []byte) (string, error) {
	switch {
	case len(b) < 1+nameSize:
		return "", fmt.Errorf("the sector is truncated")
	case b[0] == 0:
		return "", nil
	case b[0] != 1:
		return "", fmt.Errorf("the sector is corrupt (it begins with %#x)", b[0])
	}
	name, err := decodeName(b[1 : 1+nameSize])
	if err == nil && name == "" {
		err = fmt.Errorf("the slot is marked as used, but its node name is empty")
	}
	return name, err
}

func decodeName(b []byte) (string, error) {
	end := bytes.IndexByte(b, 0)
	if end < 0 || CheckName(string(b[:end])) != nil {
		return "", fmt.Errorf("the sector is corrupt (%q is not a valid node name)", b[:min(len(b), 16)])
	}
	return string(b[:end]), nil
}

// CheckName says why a slot can not have a node's name. "" is no error.
func CheckName(name string) error {
	if len(name) >= nameSize {
		return fmt.Errorf("the name %q is longer than the %d bytes that fit into a slot", name, nameSize-1)
	}
	if strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return fmt.Errorf("%q is not a valid node name", name)
	}
	return nil
}

// Kind is what a message asks for.
type Kind byte

// The kinds, by their number on the disk.
const (
	Clear     Kind = iota // nothing
	Test                  // a line in the log
	Reset                 // reset at once
	Off                   // switch off at once
	Exit                  // watch no longer
	Crashdump             // reset, with a dump of the memory
)

var kinds = []string{"clear", "test", "reset", "off", "exit", "crashdump"}

// ParseKind reads a kind's name.
func ParseKind(text string) (Kind, error) {
	if i := slices.Index(kinds, text); i >= 0 {
		return Kind(i), nil
	}
	return 0, fmt.Errorf("%q is not an SBD message: use one of %s", text, strings.Join(kinds, ", "))
}

// String is the name.
func (k Kind) String() string {
	if int(k) < len(kinds) {
		return kinds[k]
	}
	return fmt.Sprintf("message %d", byte(k))
}

// Message is what lies in a slot.
type Message struct {
	Kind Kind
	From string // the sender; "" if the slot was never written
	// Boot is the boot of the node that it is for; 0, as the sbd program leaves
	// it, is whichever reads it.
	Boot uint64
}

// EncodeMessage is the message's sector.
func (h Header) EncodeMessage(m Message) []byte {
	b := make([]byte, h.SectorSize)
	b[0] = byte(m.Kind)
	copy(b[1:nameSize], m.From)
	if m.Boot != 0 {
		Beat{Boot: m.Boot}.put(b)
	}
	return b
}

// DecodeMessage reads the message's sector.
func DecodeMessage(b []byte) (Message, error) {
	if len(b) < 1+nameSize {
		return Message{}, fmt.Errorf("the sector is truncated")
	}
	if int(b[0]) >= len(kinds) {
		return Message{}, fmt.Errorf("the sector is corrupt (unknown message type %d)", b[0])
	}
	from, err := decodeName(b[1 : 1+nameSize])
	return Message{Kind: Kind(b[0]), From: from, Boot: beatIn(b).Boot}, err
}
