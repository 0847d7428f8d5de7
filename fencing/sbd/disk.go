package sbd

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Disk is one disk with slots. Each access ends within the time limit; after one
// that did not, the disk fails at once until the kernel has given that one back.
type Disk struct {
	path    string
	limit   time.Duration
	file    *os.File
	hanging atomic.Bool
	lost    error // why it could not be opened; nothing else is tried then
}

// probeSize is enough for the header whatever the sector size is.
const probeSize = 4096

// OpenDisk opens a disk past the page cache: another machine's writes must be
// seen, and ours must be on the disk when they are done.
func OpenDisk(path string, limit time.Duration) (*Disk, error) {
	d := &Disk{path: path, limit: limit}
	if err := d.open(); err != nil {
		return nil, err
	}
	return d, nil
}

// open opens the disk, again if it was open: a path that was lost and is back
// needs that.
func (d *Disk) open() error {
	return d.within("open", func() error {
		flags := os.O_RDWR | unix.O_SYNC
		file, err := os.OpenFile(d.path, flags|unix.O_DIRECT, 0)
		if info, serr := os.Stat(d.path); errors.Is(err, unix.EINVAL) && serr == nil && info.Mode().IsRegular() {
			file, err = os.OpenFile(d.path, flags, 0) // a file in memory has no cache to go past
		}
		if err != nil {
			return err
		}
		old := d.file
		d.file = file
		if old != nil {
			_ = old.Close() // nothing was left unwritten: each write waits for the disk
		}
		return nil
	})
}

// Close gives the disk back.
func (d *Disk) Close() error {
	if d.hanging.Load() || d.file == nil {
		return nil // what hangs is left to the kernel
	}
	return d.file.Close()
}

// Path is the disk's name.
func (d *Disk) Path() string { return d.path }

// within bounds an access. What hangs in the kernel can not be ended: it is left
// behind, and nothing else is asked of the disk meanwhile.
func (d *Disk) within(what string, access func() error) error {
	if !d.hanging.CompareAndSwap(false, true) {
		return fmt.Errorf("%s %s: an earlier I/O request is still blocked", what, d.path)
	}
	done := make(chan error, 1)
	go func() {
		err := access()
		d.hanging.Store(false)
		done <- err
	}()
	timer := time.NewTimer(d.limit)
	defer timer.Stop()
	select {
	case err := <-done:
		if _, named := errors.AsType[*fs.PathError](err); err != nil && !named {
			err = fmt.Errorf("%s %s: %w", what, d.path, err)
		}
		return err
	case <-timer.C:
		return fmt.Errorf("%s %s: no answer within %v", what, d.path, d.limit)
	}
}

// aligned is a buffer as O_DIRECT wants it. Each access has its own: one that
// hangs may still write into it.
func aligned(size int) []byte {
	b := make([]byte, size+probeSize)
	skip := -int(uintptr(unsafe.Pointer(&b[0]))) & (probeSize - 1)
	return b[skip : skip+size : skip+size]
}

func (d *Disk) read(offset int64, size int) ([]byte, error) {
	if d.lost != nil {
		return nil, d.lost
	}
	b := aligned(size)
	err := d.within("read", func() error {
		if _, err := d.file.ReadAt(b, offset); !errors.Is(err, io.EOF) {
			return err
		}
		return nil // nothing lies behind the end
	})
	if err != nil {
		return nil, err
	}
	return b, nil
}

func (d *Disk) write(offset int64, data []byte) error {
	if d.lost != nil {
		return d.lost
	}
	b := aligned(len(data))
	copy(b, data)
	return d.within("write", func() error {
		_, err := d.file.WriteAt(b, offset)
		return err
	})
}

// Header reads the disk's header.
func (d *Disk) Header() (Header, error) {
	b, err := d.read(0, probeSize)
	if err != nil {
		return Header{}, err
	}
	h, err := DecodeHeader(b)
	if err != nil {
		return h, fmt.Errorf("%s: %w", d.path, err)
	}
	return h, nil
}

// Ends reads the first and the last bytes of the disk, whatever it holds. size is a multiple of
// 4096, and so is the offset of tail. Behind the disk's end there are zeros.
func (d *Disk) Ends(size int) (head, tail []byte, err error) {
	if head, err = d.read(0, size); err != nil {
		return nil, nil, err
	}
	end, err := d.file.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, nil, err
	}
	tail, err = d.read(max(0, end&^(probeSize-1)-int64(size)), size)
	return head, tail, err
}

// Slot is one taken slot of a disk.
type Slot struct {
	Index   int
	Node    string
	Beat    Beat // zero if the node never wrote one
	Message Message
	Err     error // the slot or its message can not be read
}

// Slots lists the taken and the damaged slots.
func (d *Disk) Slots() (Header, []Slot, error) {
	h, err := d.Header()
	if err != nil {
		return h, nil, err
	}
	b, err := d.read(0, roundUp((1+2*h.Slots)*h.SectorSize))
	if err != nil {
		return h, nil, err
	}
	var slots []Slot
	for i := range h.Slots {
		at := (1 + 2*i) * h.SectorSize
		s := Slot{Index: i}
		s.Node, s.Err = DecodeSlot(b[at : at+h.SectorSize])
		if s.Node == "" && s.Err == nil {
			continue
		}
		if s.Err == nil {
			s.Beat = beatIn(b[at : at+h.SectorSize])
			s.Message, s.Err = DecodeMessage(b[at+h.SectorSize : at+2*h.SectorSize])
		}
		slots = append(slots, s)
	}
	return h, slots, nil
}

func roundUp(size int) int { return (size + probeSize - 1) &^ (probeSize - 1) }

// Send writes a message into a node's slot and reads it back.
func (d *Disk) Send(node string, m Message) error {
	h, slots, err := d.Slots()
	if err != nil {
		return err
	}
	for _, s := range slots {
		if !strings.EqualFold(s.Node, node) {
			continue
		}
		at := int64((2 + 2*s.Index) * h.SectorSize)
		if err := d.write(at, h.EncodeMessage(m)); err != nil {
			return err
		}
		b, err := d.read(at, h.SectorSize)
		if err != nil {
			return err
		}
		if got, err := DecodeMessage(b); err != nil || got != m {
			return fmt.Errorf("%s: the slot of %s reads back differently from what was written", d.path, node)
		}
		return nil
	}
	return fmt.Errorf("%s: node %s has no slot on this disk", d.path, node)
}

// Initialize writes a header and empty slots over whatever is there.
func (d *Disk) Initialize(h Header) error {
	if info, err := d.file.Stat(); err == nil && info.Mode()&os.ModeDevice != 0 {
		size, err := unix.IoctlGetInt(int(d.file.Fd()), unix.BLKSSZGET)
		if err != nil {
			return fmt.Errorf("%s: cannot read the sector size: %w", d.path, err)
		}
		h.SectorSize = size
	}
	if err := h.Validate(); err != nil {
		return fmt.Errorf("%s: %w", d.path, err)
	}
	if _, err := rand.Read(h.UUID[:]); err != nil {
		return err
	}
	h.UUID[6], h.UUID[8] = h.UUID[6]&0x0f|0x40, h.UUID[8]&0x3f|0x80 // a random one, as RFC 9562 marks it
	// The header comes last: until it is there, nobody takes the rest for slots.
	first := h.Encode()
	if err := d.write(0, make([]byte, roundUp((1+2*h.Slots)*h.SectorSize))); err != nil {
		return err
	}
	return d.write(0, first)
}
