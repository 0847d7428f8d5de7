package zkwire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"
)

// Message is anything that a [Coder] reads and writes.
type Message interface{ Code(*Coder) }

// Coder reads or writes fields in jute's binary form. It keeps the first error.
//
// Invariant: writing changes no field, and reading allocates no more than a multiple of its input.
type Coder struct {
	bytes   []byte // written so far, or still to be read
	reading bool
	err     error

	sink   func([]byte)      // see StreamFrame
	source *io.LimitedReader // see DecodeStream
}

// ErrMalformed is the error of every message that can not be read.
var ErrMalformed = errors.New("the message is truncated or malformed")

// Append renders a message behind b.
func Append(b []byte, m Message) []byte {
	c := Coder{bytes: b}
	m.Code(&c)
	return c.bytes
}

// AppendFrame puts the message's length before it.
func AppendFrame(b []byte, m Message) []byte {
	framed := Append(append(b, 0, 0, 0, 0), m)
	binary.BigEndian.PutUint32(framed[len(b):], uint32(len(framed)-len(b)-4))
	return framed
}

// Decode reads a message, which shares no memory with b. As in ZooKeeper, bytes after its end are ignored.
func Decode(b []byte, into Message) error {
	c := Coder{bytes: b, reading: true}
	into.Code(&c)
	return c.err
}

// Reading says whether fields are being filled.
func (c *Coder) Reading() bool { return c.reading }

// OK says whether all has been well so far.
func (c *Coder) OK() bool { return c.err == nil }

// Fail ends a reading that has met an impossible value.
func (c *Coder) Fail() {
	if c.reading {
		c.bytes, c.err = nil, ErrMalformed
	}
}

// take returns the next n bytes, or nil.
func (c *Coder) take(n int) (b []byte) {
	if c.source != nil {
		c.refill(n)
	}
	if n < 0 || n > len(c.bytes) || c.err != nil {
		c.Fail()
		return nil
	}
	b, c.bytes = c.bytes[:n], c.bytes[n:]
	return b
}

// Int codes 32 bits.
func Int[T ~int32](c *Coder, v *T) {
	if !c.reading {
		c.bytes = binary.BigEndian.AppendUint32(c.bytes, uint32(*v))
	} else if b := c.take(4); b != nil {
		*v = T(binary.BigEndian.Uint32(b))
	}
}

// Long codes 64 bits.
func Long[T ~int64 | ~uint64](c *Coder, v *T) {
	if !c.reading {
		c.bytes = binary.BigEndian.AppendUint64(c.bytes, uint64(*v))
	} else if b := c.take(8); b != nil {
		*v = T(binary.BigEndian.Uint64(b))
	}
}

// Bool codes one byte.
func Bool(c *Coder, v *bool) {
	switch {
	case c.reading:
		b := c.take(1)
		*v = b != nil && b[0] != 0
	case *v:
		c.bytes = append(c.bytes, 1)
	default:
		c.bytes = append(c.bytes, 0)
	}
}

// null stands in place of a length.
const null = -1

func (c *Coder) length(n int) int {
	length := int32(n)
	Int(c, &length)
	return int(length)
}

// Buffer codes bytes. Null is nil, and differs from empty.
func Buffer(c *Coder, v *[]byte) {
	switch {
	case c.reading:
		if n := c.length(0); n != null {
			*v = bytes.Clone(c.take(n))
		}
	case *v == nil:
		c.length(null)
	default:
		c.length(len(*v))
		c.bytes = append(c.bytes, *v...)
	}
}

// String codes a text. Null is read as empty, since some clients send it so.
func String(c *Coder, v *string) {
	if n := c.length(len(*v)); !c.reading {
		c.bytes = append(c.bytes, *v...)
	} else if n != null {
		*v = string(c.take(n))
	}
}

// Vector codes a list.
func Vector[T any](c *Coder, v *[]T, each func(*Coder, *T)) {
	n := c.length(len(*v))
	if c.reading && n > 0 {
		*v = slices.Grow(*v, min(n, len(c.bytes)/16))
	}
	for i := 0; i < n && c.OK(); i++ {
		if c.reading {
			*v = append(*v, *new(T))
		}
		each(c, &(*v)[i])
		c.flush()
	}
}

// Of codes a message within a [Vector].
func Of[T any, P interface {
	*T
	Message
}](c *Coder, v *T) {
	P(v).Code(c)
}
