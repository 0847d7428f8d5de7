package zookeeper

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/tlsfiles"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkserve"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// conn joins a socket to its connection in the core.
type conn struct {
	*Server
	Port
	c      *zkserve.Conn
	socket net.Conn
	stream net.Conn // the socket, or TLS on it
	nonce  string   // of the SASL challenge that awaits a response

	peer    *tlsfiles.Peer // nil without TLS
	subject string         // of its certificate, as ACLs name it

	life           context.Context // ends when the core has closed it
	output, resume chan struct{}   // one value: look again
	answering      bool            // under the lock: the reader will see to the output
}

// accept returns nil for a connection that is refused.
func (s *Server) accept(socket net.Conn, port Port) *conn {
	life, end := context.WithCancel(context.Background())
	c := &conn{Server: s, Port: port, socket: socket, stream: socket, life: life, output: make(chan struct{}, 1), resume: make(chan struct{}, 1)}
	peer := zkserve.Peer{Address: socket.RemoteAddr().(*net.TCPAddr).AddrPort(), Local: port.Local, Wake: func(woken *zkserve.Conn) {
		if woken.Closed() {
			end()
		}
		if !c.answering || woken.Closed() {
			notify.Send(c.output)
		}
		notify.Send(c.resume)
	}}
	rand.Read(peer.Random[:])
	if s.do(func(now time.Time) { c.c = s.core.Accept(now, peer) }); life.Err() != nil {
		socket.Close()
		return nil
	}
	return c
}

func (c *conn) close() { c.do(func(time.Time) { c.core.Close(c.c, "") }) }

func (c *conn) run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	defer c.close()
	work.Go(func() {
		select {
		case <-c.life.Done():
		case <-ctx.Done():
			c.close()
		}
		c.socket.Close()
	})
	if c.TLS && !c.secure(&work) {
		return
	}
	in := bufio.NewReader(c.stream)
	if first, err := in.Peek(4); err == nil && isWord(first) {
		c.answerWord(string(first), in)
		return
	}
	work.Go(c.write)
	c.read(in)
	c.do(func(time.Time) { c.core.HangUp(c.c) })
	<-c.life.Done()
}

func (c *conn) read(in *bufio.Reader) {
	for head, greeted := make([]byte, 4), false; ; greeted = true {
		if _, err := io.ReadFull(in, head); err != nil {
			return
		}
		length, full := binary.BigEndian.Uint32(head), false
		if int64(length) > int64(in.Buffered()) { // it may be too large, or long in coming
			c.do(func(time.Time) { c.core.Expect(c.c, length) })
		}
		if c.life.Err() != nil {
			return
		}
		frame := make([]byte, length)
		if _, err := io.ReadFull(in, frame); err != nil {
			return
		}
		if greeted {
			c.authenticate(frame)
		}
		var out []byte
		c.do(func(now time.Time) {
			out, full = c.receive(now, frame, in.Buffered() == 0), c.c.Full()
		})
		c.flush(out)
		for full {
			<-c.resume
			c.do(func(time.Time) { full = c.c.Full() })
		}
	}
}

// smallOutput is what the reader writes itself. That spares a switch of goroutines for each simple read.
const smallOutput = 4 << 10

// receive returns the output that is the reader's to write.
func (c *conn) receive(now time.Time, frame []byte, idle bool) []byte {
	c.answering = true
	c.core.Receive(now, c.c, frame)
	c.answering = false
	if idle && c.c.Unsent() <= smallOutput {
		return c.core.Output(now, c.c)
	}
	notify.Send(c.output)
	return nil
}

// flush writes some output, and leaves what has come meanwhile to the writer.
func (c *conn) flush(out []byte) {
	if out == nil {
		return
	}
	if _, err := c.stream.Write(out); err != nil {
		c.close()
	}
	c.do(func(now time.Time) {
		if c.core.Flushed(now, c.c); c.c.Unsent() > 0 {
			notify.Send(c.output)
		}
	})
}

func (c *conn) write() {
	for c.life.Err() == nil {
		var out []byte
		c.do(func(now time.Time) { out = c.core.Output(now, c.c) })
		if c.flush(out); c.life.Err() == nil {
			<-c.output
		}
	}
}
