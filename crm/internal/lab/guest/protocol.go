package guest

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/filecopy"
)

// The management link. Both of its ends are in private namespaces, so all machines use the same values.
const (
	MAC        = "02:00:77:ff:00:02" // of the machine's end
	AgentPort  = 1
	DaemonPort = 2 // relayed to DaemonSocket
)

// DaemonSocket is where the cluster's daemon listens in a host.
const DaemonSocket = "/run/holdfast/crm.sock"

// The addresses on the management link.
var (
	LabAddress = netip.PrefixFrom(netip.AddrFrom4([4]byte{192, 0, 2, 1}), 30)
	Address    = netip.PrefixFrom(netip.AddrFrom4([4]byte{192, 0, 2, 2}), 30)
)

// request has exactly one field set.
type request struct {
	Setup   *Setup           `json:",omitempty"`
	Run     *Command         `json:",omitempty"`
	Stop    int              `json:",omitempty"` // the process group of a command
	Pack    string           `json:",omitempty"`
	Unpack  *filecopy.Target `json:",omitempty"`
	Install []hosts.File     `json:",omitempty"`
	Clock   time.Time        `json:",omitzero"`
}

// Command is a program to run in the machine.
type Command struct {
	Args     []string
	Env      []string
	Terminal *unix.Winsize // nil: the command gets pipes
}

type result struct {
	Code  int // the exit code of a command
	Error string
}

type frameType byte

const (
	frameRequest frameType = iota
	frameInput
	frameEndOfInput
	frameResize
	frameStarted // carries the ID of the process
	frameOutput
	frameErrors
	frameResult
)

const maxFrame = 64 << 20

// stream exchanges frames: a type, a length of four bytes, and the data.
type stream struct {
	conn    io.ReadWriter
	sending sync.Mutex
}

func (s *stream) send(t frameType, data []byte) error {
	s.sending.Lock()
	defer s.sending.Unlock()
	_, err := s.conn.Write(append(binary.BigEndian.AppendUint32([]byte{byte(t)}, uint32(len(data))), data...))
	return err
}

func (s *stream) sendJSON(t frameType, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return s.send(t, data)
}

func (s *stream) receive() (frameType, []byte, error) {
	var header [5]byte
	if _, err := io.ReadFull(s.conn, header[:]); err != nil {
		return 0, nil, err
	}
	size := binary.BigEndian.Uint32(header[1:])
	if size > maxFrame {
		return 0, nil, fmt.Errorf("a frame of %d bytes is too large", size)
	}
	data := make([]byte, size)
	_, err := io.ReadFull(s.conn, data)
	return frameType(header[0]), data, err
}

// frameWriter sends each write as one frame.
type frameWriter struct {
	stream *stream
	kind   frameType
}

// Write implements io.Writer.
func (w frameWriter) Write(p []byte) (int, error) {
	if err := w.stream.send(w.kind, p); err != nil {
		return 0, err
	}
	return len(p), nil
}
