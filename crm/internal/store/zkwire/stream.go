package zkwire

import (
	"encoding/binary"
	"io"
)

// streamBuffer is about how many bytes of a streamed message are in memory.
const streamBuffer = 64 << 10

// StreamFrame passes the bytes of [AppendFrame] to write in parts, which write must not keep.
func StreamFrame(m Message, write func([]byte)) {
	stream := func(sink func([]byte)) {
		c := Coder{sink: sink}
		m.Code(&c)
		sink(c.bytes)
	}
	size := 0
	stream(func(b []byte) { size += len(b) })
	write(binary.BigEndian.AppendUint32(nil, uint32(size)))
	stream(write)
}

// DecodeStream is [Decode] for the next size bytes of r.
func DecodeStream(r io.Reader, size int64, into Message) error {
	c := Coder{source: &io.LimitedReader{R: r, N: size}, reading: true}
	if into.Code(&c); c.err == nil {
		_, c.err = io.CopyN(io.Discard, r, c.source.N)
	}
	return c.err
}

func (c *Coder) flush() {
	if c.sink != nil && len(c.bytes) >= streamBuffer {
		c.sink(c.bytes)
		c.bytes = c.bytes[:0]
	}
}

// refill buffers at least n bytes, if the source has that many.
func (c *Coder) refill(n int) {
	if n <= len(c.bytes) || c.err != nil {
		return
	}
	b := make([]byte, min(int64(max(n, streamBuffer)), int64(len(c.bytes))+c.source.N))
	_, c.err = io.ReadFull(c.source, b[copy(b, c.bytes):])
	c.bytes = b
}
