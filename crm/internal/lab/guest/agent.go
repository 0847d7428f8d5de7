package guest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/filecopy"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/netdev"
)

type agent struct {
	ctx      context.Context
	ns       netns.NsHandle // of the management interface
	commands sync.Map       // process ID → func() that stops the command
}

// Serve runs the agent until ctx is canceled. It fails on a machine without a management interface.
func Serve(ctx context.Context) error {
	link, err := linkWithMAC(MAC)
	if err != nil {
		return fmt.Errorf("this is not a virtual machine of a lab: %w", err)
	}
	a := &agent{ctx: ctx}
	if a.ns, err = isolate(link); err != nil {
		return fmt.Errorf("cannot configure the management interface: %w", err)
	}
	daemon, err := netdev.Listen(a.ns, DaemonPort)
	if err != nil {
		return err
	}
	go a.relay(daemon, func() (net.Conn, error) { return net.Dial("unix", DaemonSocket) })
	requests, err := netdev.Listen(a.ns, AgentPort)
	if err != nil {
		return err
	}
	return netdev.Serve(ctx, requests, a.handle)
}

// isolate moves the management interface into a new namespace.
func isolate(link netlink.Link) (netns.NsHandle, error) {
	ns, err := netdev.NewNamespace()
	if err != nil {
		return ns, err
	}
	if err := netlink.LinkSetNsFd(link, int(ns)); err != nil {
		return ns, err
	}
	return ns, netdev.In(ns, func() error {
		moved, err := linkWithMAC(MAC)
		if err != nil {
			return err
		}
		return netdev.Up(moved, Address)
	})
}

func (a *agent) relay(l net.Listener, dial func() (net.Conn, error)) {
	if err := netdev.Relay(a.ctx, l, dial); err != nil {
		fmt.Fprintf(os.Stderr, "relay %s: %v\n", l.Addr(), err)
	}
}

// call is one request in progress.
type call struct {
	*stream
	ctx   context.Context // canceled when the client disconnects
	input io.Reader
	sizes chan unix.Winsize
}

func (a *agent) handle(conn net.Conn) {
	s := &stream{conn: conn}
	var r request
	if _, data, err := s.receive(); err != nil || json.Unmarshal(data, &r) != nil {
		return
	}
	ctx, disconnected := context.WithCancel(a.ctx)
	input, feed := io.Pipe()
	c := &call{s, ctx, input, make(chan unix.Winsize, 16)}
	go func() {
		defer disconnected()
		c.readInput(feed)
	}()
	code, err := a.execute(c, r)
	_ = input.Close()
	answer := result{Code: code}
	if err != nil {
		answer.Error = err.Error()
	}
	if s.sendJSON(frameResult, answer) == nil {
		<-ctx.Done() // closing with unread input would reset the connection, and discard the result
	}
}

// readInput processes the client's frames until it disconnects.
func (c *call) readInput(feed *io.PipeWriter) {
	defer feed.CloseWithError(io.ErrUnexpectedEOF)
	for {
		kind, data, err := c.receive()
		var size unix.Winsize
		switch {
		case err != nil:
			return
		case kind == frameInput:
			_, _ = feed.Write(data) // a command need not read its input
		case kind == frameEndOfInput:
			_ = feed.Close()
		case kind == frameResize && json.Unmarshal(data, &size) == nil && len(c.sizes) < cap(c.sizes):
			c.sizes <- size
		}
	}
}

func (a *agent) execute(c *call, r request) (code int, err error) {
	switch {
	case r.Run != nil:
		return a.run(c, r.Run)
	case r.Stop != 0:
		if stop, ok := a.commands.Load(r.Stop); ok {
			stop.(func())()
		}
	case r.Setup != nil:
		err = a.setUp(r.Setup)
	case r.Pack != "":
		err = filecopy.Pack(frameWriter{c.stream, frameOutput}, r.Pack)
	case r.Unpack != nil:
		if err = filecopy.Unpack(c.input, *r.Unpack); err == nil {
			err = syncFileSystem(r.Unpack.Path)
		}
	case r.Install != nil:
		err = install(r.Install)
	case !r.Clock.IsZero():
		err = setClock(r.Clock)
	default:
		err = errors.New("the guest agent does not know this request: the lab was created by another version")
	}
	return 0, err
}

func install(files []hosts.File) error {
	if err := hosts.WriteFiles("/", files); err != nil {
		return err
	}
	if err := restoreLabels(files); err != nil {
		return err
	}
	for _, f := range files {
		if err := syncFileSystem(filepath.Dir(f.Path)); err != nil {
			return err
		}
	}
	return nil
}

// restoreLabels gives new files the labels that the SELinux policy defines for their paths.
func restoreLabels(files []hosts.File) error {
	if len(files) == 0 || unix.Access("/sys/fs/selinux/enforce", unix.F_OK) != nil {
		return nil
	}
	cmd := exec.Command("restorecon", "-F")
	for _, f := range files {
		cmd.Args = append(cmd.Args, f.Path)
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("restorecon: %w: %s", err, out)
	}
	return nil
}

// syncFileSystem syncs only the file system that contains path, because another one may hang.
func syncFileSystem(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return unix.Syncfs(int(f.Fd()))
}
