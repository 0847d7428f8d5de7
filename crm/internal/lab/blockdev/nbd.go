package blockdev

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
)

// Constants of the Network Block Device protocol. Its "oldstyle" handshake suffices for one disk per connection.
const (
	greetingMagic = 0x4e42444d41474943
	oldstyleMagic = 0x00420281861253
	requestMagic  = 0x25609513
	replyMagic    = 0x67446698
	flagsFlush    = 1<<0 | 1<<2 // NBD_FLAG_HAS_FLAGS, NBD_FLAG_SEND_FLUSH

	commandRead       = 0
	commandWrite      = 1
	commandDisconnect = 2
	commandFlush      = 3

	errorIO    = 5
	maxRequest = 32 << 20
)

type greeting struct {
	Magic, Style, Size uint64
	Flags              uint32
	_                  [124]byte
}

type request struct {
	Magic          uint32
	Flags, Command uint16
	Handle, Offset uint64
	Length         uint32
}

type reply struct {
	Magic, Error uint32
	Handle       uint64
}

// Serve executes the requests of an NBD client in order, until the client disconnects.
// Once ctx is canceled, no further request reaches the disk.
func (e *Export) Serve(ctx context.Context, conn io.ReadWriter) error {
	if err := binary.Write(conn, binary.BigEndian, greeting{Magic: greetingMagic, Style: oldstyleMagic, Size: uint64(e.size), Flags: flagsFlush}); err != nil {
		return err
	}
	in, header := bufio.NewReader(conn), binary.Size(reply{})
	var buffer []byte // the reply, followed by the data
	for {
		var r request
		if err := binary.Read(in, binary.BigEndian, &r); err != nil || r.Command == commandDisconnect {
			return err
		}
		if r.Magic != requestMagic || r.Length > maxRequest {
			return fmt.Errorf("invalid NBD request %+v", r)
		}
		buffer = slices.Grow(buffer[:0], header+int(r.Length))[:header+int(r.Length)]
		if r.Command == commandWrite {
			if _, err := io.ReadFull(in, buffer[header:]); err != nil {
				return err
			}
		}
		answer := reply{Magic: replyMagic, Handle: r.Handle}
		if e.execute(ctx, r, buffer[header:]) != nil {
			answer.Error = errorIO
		}
		if r.Command != commandRead || answer.Error != 0 {
			buffer = buffer[:header]
		}
		if _, err := binary.Encode(buffer, binary.BigEndian, answer); err != nil {
			return err
		}
		if _, err := conn.Write(buffer); err != nil {
			return err
		}
	}
}

func (e *Export) execute(ctx context.Context, r request, data []byte) error {
	err := e.admit(ctx)
	switch size := uint64(e.size); {
	case err != nil:
	case r.Offset > size || uint64(r.Length) > size-r.Offset:
		err = io.ErrUnexpectedEOF
	case r.Command == commandRead:
		_, err = e.storage.ReadAt(data, int64(r.Offset))
	case r.Command == commandWrite:
		_, err = e.storage.WriteAt(data, int64(r.Offset))
	case r.Command != commandFlush: // a lab does not outlive this machine's page cache, so a flush has nothing to do
		err = fmt.Errorf("unknown NBD command %d", r.Command)
	}
	return err
}
