package vm

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"
)

// monitor is a connection that speaks the QEMU Machine Protocol (QMP).
type monitor struct {
	conn    io.ReadWriter
	mu      sync.Mutex // one command at a time
	replies chan message
}

// message is a reply or an event.
type message struct {
	ID    string // the command that is answered
	Error *struct{ Desc string }
	Event string
	Data  struct{ Reason string }
}

func (p *process) addMonitor() error {
	conn, fd, err := p.socketPair()
	if err != nil {
		return err
	}
	p.option("-chardev", "socket,id=qmp,fd=%d", fd)
	p.option("-mon", "chardev=qmp,mode=control")
	p.monitor = &monitor{conn: conn, replies: make(chan message, 1)}
	p.workers.Go(func() {
		defer conn.Close()
		p.readMonitor()
	})
	_, err = io.WriteString(conn, `{"execute": "qmp_capabilities"}`)
	return err
}

// readMonitor delivers replies, and kills QEMU when the machine resets or shuts down.
func (p *process) readMonitor() {
	for in := json.NewDecoder(p.monitor.conn); ; {
		var m message
		switch err := in.Decode(&m); {
		case err != nil || p.ctx.Err() != nil:
			return
		case m.ID != "":
			p.monitor.replies <- m
		case m.Event == "WATCHDOG":
			p.kill(errWatchdog)
		case m.Event == "SHUTDOWN" && m.Data.Reason == "guest-reset":
			p.kill(errReset)
		case m.Event == "SHUTDOWN":
			p.kill(errShutdown)
		}
	}
}

// execute runs a QMP command that has no arguments.
func (p *process) execute(command string) error {
	p.monitor.mu.Lock()
	defer p.monitor.mu.Unlock()
	if _, err := fmt.Fprintf(p.monitor.conn, `{"execute": %q, "id": %[1]q}`, command); err != nil {
		return err
	}
	select {
	case reply := <-p.monitor.replies:
		if reply.Error != nil {
			return fmt.Errorf("QEMU rejected %s: %s", command, reply.Error.Desc)
		}
		return nil
	case <-p.ctx.Done():
		return context.Cause(p.ctx)
	}
}
