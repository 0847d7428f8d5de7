package guest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/filecopy"
)

// Client sends requests to an agent. A request returns [hosts.ErrOff] if the machine loses power meanwhile.
type Client struct {
	Dial func(context.Context) (net.Conn, error)
}

// Streams connect a command to its caller. Each may be nil.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
	Sizes    <-chan *unix.Winsize // changes of the terminal's size
}

// Run runs a command and returns its exit code. When ctx is canceled, the command is asked to terminate.
func (c Client) Run(ctx context.Context, cmd Command, streams Streams) (int, error) {
	return c.call(ctx, request{Run: &cmd}, streams)
}

// Setup configures a machine that is booting. Its services wait for this.
func (c Client) Setup(ctx context.Context, s Setup) error {
	return c.do(ctx, request{Setup: &s}, Streams{})
}

// Install writes files and syncs them.
func (c Client) Install(ctx context.Context, files ...hosts.File) error {
	return c.do(ctx, request{Install: files}, Streams{})
}

// Pack runs [filecopy.Pack] in the machine.
func (c Client) Pack(ctx context.Context, w io.Writer, path string) error {
	return c.do(ctx, request{Pack: path}, Streams{Out: w})
}

// Unpack runs [filecopy.Unpack] in the machine, and syncs the copy.
func (c Client) Unpack(ctx context.Context, r io.Reader, t filecopy.Target) error {
	return c.do(ctx, request{Unpack: &t}, Streams{In: r})
}

// SetClock steps the machine's wall clock.
func (c Client) SetClock(ctx context.Context, t time.Time) error {
	return c.do(ctx, request{Clock: t}, Streams{})
}

func (c Client) do(ctx context.Context, r request, streams Streams) error {
	_, err := c.call(ctx, r, streams)
	return err
}

func (c Client) call(ctx context.Context, r request, streams Streams) (int, error) {
	conn, err := c.Dial(ctx)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	active, finish := context.WithCancel(context.WithoutCancel(ctx))
	defer finish()
	var pid atomic.Int64
	defer context.AfterFunc(ctx, func() {
		c.stop(active, int(pid.Load()))
		_ = conn.Close()
	})()
	s := &stream{conn: conn}
	if err := s.sendJSON(frameRequest, r); err != nil {
		return 0, cmp.Or(context.Cause(ctx), hosts.ErrOff)
	}
	go streams.sendInput(s)
	go streams.sendSizes(active, s)
	code, err := streams.receive(s, &pid)
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return code, err
}

// stopLimit is how long an interrupted caller waits for its command. A paused machine never answers.
const stopLimit = 10 * time.Second

// stop signals a command over a second connection, because unread input may block the first.
// It returns when the call is no longer active, or after stopLimit.
func (c Client) stop(active context.Context, pid int) {
	ctx, cancel := context.WithTimeout(active, stopLimit)
	defer cancel()
	if pid > 0 && c.do(ctx, request{Stop: pid}, Streams{}) == nil {
		<-ctx.Done()
	}
}

// sendInput ignores errors, because receive reports a broken connection.
func (st Streams) sendInput(s *stream) {
	if st.In != nil {
		_, _ = io.Copy(frameWriter{s, frameInput}, st.In)
	}
	_ = s.send(frameEndOfInput, nil)
}

func (st Streams) sendSizes(ctx context.Context, s *stream) {
	for {
		select {
		case size := <-st.Sizes:
			_ = s.sendJSON(frameResize, size)
		case <-ctx.Done():
			return
		}
	}
}

// receive delivers output until the result arrives.
func (st Streams) receive(s *stream, pid *atomic.Int64) (int, error) {
	for {
		kind, data, err := s.receive()
		switch {
		case err != nil:
			return 0, hosts.ErrOff
		case kind == frameStarted:
			var id int64
			err = json.Unmarshal(data, &id)
			pid.Store(id)
		case kind == frameOutput && st.Out != nil:
			_, err = st.Out.Write(data)
		case kind == frameErrors && st.Err != nil:
			_, err = st.Err.Write(data)
		case kind == frameResult:
			var r result
			if err = json.Unmarshal(data, &r); r.Error != "" {
				err = errors.New(r.Error)
			}
			return r.Code, err
		}
		if err != nil {
			return 0, err
		}
	}
}
