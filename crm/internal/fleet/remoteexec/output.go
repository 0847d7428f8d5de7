package remoteexec

import (
	"errors"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/internal/program"
)

// piece is the most output in one line of progress. A pipe holds as much.
const piece = 64 << 10

// output passes on what a command prints.
type output struct {
	tell      func(Progress)
	unbounded bool

	printed atomic.Int64
	pipes   []*os.File
	reading sync.WaitGroup
}

// launch starts a command whose standard output and error come here.
func (o *output) launch(how program.Settings, cmd *exec.Cmd) error {
	stdout, err := o.open(cmd, func(b []byte) Progress { return Progress{Stdout: b} })
	if err != nil {
		return err
	}
	defer stdout.Close()
	stderr, err := o.open(cmd, func(b []byte) Progress { return Progress{Stderr: b} })
	if err != nil {
		return err
	}
	defer stderr.Close()
	cmd.Stdout, cmd.Stderr = stdout, stderr
	return how.Launch(cmd)
}

func (o *output) open(cmd *exec.Cmd, as func([]byte) Progress) (*os.File, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	if user := cmd.SysProcAttr.Credential; user != nil {
		_ = w.Chown(int(user.Uid), int(user.Gid)) // only so that it can open /dev/stdout
	}
	o.pipes = append(o.pipes, r)
	o.reading.Go(func() { o.read(r, as) })
	return w, nil
}

func (o *output) read(pipe *os.File, as func([]byte) Progress) {
	defer pipe.Close()
	buffer := make([]byte, piece)
	next := func() error {
		n, err := pipe.Read(buffer)
		if over := o.printed.Add(int64(n)) - MaxOutput; over > 0 && !o.unbounded {
			n -= int(min(over, int64(n)))
		}
		if n > 0 {
			o.tell(as(buffer[:n]))
		}
		return err
	}
	err := next()
	for err == nil {
		err = next()
	}
	// If a slow listener has used up the time, the pipe still holds the last output.
	if errors.Is(err, os.ErrDeadlineExceeded) && pipe.SetReadDeadline(time.Now().Add(lastMoment)) == nil {
		_ = next() // it is the last one anyway
	}
}

// await waits a while for the end of the output.
func (o *output) await(limit time.Duration) {
	select {
	case <-whenDone(o.reading.Wait):
	case <-time.After(limit):
	}
}

// finish returns how much was left out. It does not wait for a foreign process that was handed a pipe.
func (o *output) finish() int64 {
	for _, pipe := range o.pipes {
		_ = pipe.SetReadDeadline(time.Now().Add(lastMoment)) // it may be closed
	}
	if o.reading.Wait(); o.unbounded {
		return 0
	}
	return max(o.printed.Load()-MaxOutput, 0)
}
