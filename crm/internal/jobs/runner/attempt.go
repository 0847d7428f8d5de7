package runner

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// lookEvery is how often the lock of an earlier daemon's supervisor is tried.
const lookEvery = 100 * time.Millisecond

// attempt is one attempt as this daemon attends to it.
type attempt struct {
	token    uint64
	halted   context.Context // done, with the reason as its cause
	cancel   context.CancelCauseFunc
	over     chan struct{} // closed when it has no process
	released chan struct{} // closed when the log no longer has it as running
	release  func()
}

// halt asks for its end, unless why is "".
func (a *attempt) halt(why string) {
	if why != "" {
		a.cancel(errors.New(why))
	}
}

// attend begins to look after an attempt, unless that is done already. Without a task it starts nothing.
func (r *Runner) attend(token uint64, d *Task) *attempt {
	if a := r.attempts[token]; a != nil {
		return a
	}
	a := &attempt{token: token, over: make(chan struct{}), released: make(chan struct{})}
	a.halted, a.cancel = context.WithCancelCause(context.Background())
	a.release = sync.OnceFunc(func() { close(a.released) })
	if d != nil {
		a.halt(d.Halt)
		if d.Order == nil {
			d = nil
		}
	}
	if r.attempts[token] = a; r.life.Err() == nil {
		r.work.Go(func() { r.see(a, d) })
	}
	return a
}

func (r *Runner) path(token uint64) string {
	return filepath.Join(r.RunDir, strconv.FormatUint(token, 10))
}

func (r *Runner) family(token uint64) proc.Family {
	return proc.Family{Mark: program.Mark{Variable: program.MarkPrefix + "ATTEMPT_FILE", Value: r.path(token)}}
}

// see sees an attempt through to its report.
func (r *Runner) see(a *attempt, d *Task) {
	end, err := r.carryOut(a, d)
	for ; err != nil && r.life.Err() == nil; end, err = r.carryOut(a, d) {
		r.Log.Error("cannot determine the state of a job attempt", "token", a.token, "error", err)
		_ = sleep.For(r.life, time.Second)
	}
	if err != nil {
		return
	}
	close(a.over)
	r.Report(r.life, a.token, end)
	select {
	case <-a.released:
	case <-r.life.Done():
		return
	}
	r.mu.Lock()
	_ = os.Remove(r.path(a.token)) // or the next daemon does
	delete(r.attempts, a.token)
	r.mu.Unlock()
	select {
	case r.ended <- end.Output > segment:
	default:
	}
}

// carryOut starts the attempt unless its file says that it was, and returns when it has no process.
func (r *Runner) carryOut(a *attempt, d *Task) (jobstate.End, error) {
	_ = os.MkdirAll(r.RunDir, 0o700) // the next step says what is wrong
	file, err := openNotes(r.path(a.token))
	if err != nil {
		if _, absent := os.Stat(r.path(a.token)); errors.Is(absent, os.ErrNotExist) {
			return unstartable(err), nil
		}
		return jobstate.End{}, err
	}
	defer file.Close()
	if err := r.await(a, file, nil); err != nil {
		return jobstate.End{}, err
	}
	if readNotes(file).PID == 0 && d != nil && a.halted.Err() == nil {
		exited, err := r.launch(file, *d)
		if err != nil {
			return unstartable(err), nil
		}
		if err := r.await(a, file, exited); err != nil {
			return jobstate.End{}, err
		}
	}
	switch n := readNotes(file); {
	case n.End != nil:
		return *n.End, nil
	case n.PID != 0:
		return jobstate.End{Result: jobstate.Failed, Code: 137, Why: "its supervisor was killed"}, r.family(a.token).End(r.life, syscall.SIGTERM, Grace)
	case a.halted.Err() == nil && d != nil:
		return unstartable(errors.New("its supervisor exited before the command started")), nil
	}
	return jobstate.End{Result: jobstate.Interrupted, Why: cmp.Or(context.Cause(a.halted), errors.New("the attempt has not started")).Error()}, nil
}

// await returns when no supervisor has the file. For a child of this daemon exited tells that; for another, the lock.
//
// A halt is noted before the supervisor's pid is read, and the supervisor notes its pid before it reads of a halt.
// So one of the two sees the other.
func (r *Runner) await(a *attempt, file *os.File, exited <-chan struct{}) error {
	for halted := a.halted.Done(); exited != nil || !lock(file); {
		var look <-chan time.Time
		if exited == nil {
			look = time.After(lookEvery)
		}
		select {
		case <-exited:
			return nil
		case <-look:
		case <-halted:
			halted = nil
			_ = addNotes(file, notes{Halt: context.Cause(a.halted).Error()}) // the signal alone ends it too
			if n := readNotes(file); n.PID != 0 {
				proc.Signal([]proc.Stat{n.supervisor()}, syscall.SIGTERM)
				proc.Signal([]proc.Stat{n.supervisor()}, syscall.SIGCONT)
			}
		case <-r.life.Done():
			return r.life.Err()
		}
	}
	return nil
}

// launch starts the supervisor. It gets its order after its limits and priority, so the command inherits those.
func (r *Runner) launch(file *os.File, d Task) (exited chan struct{}, err error) {
	o, err := d.Order()
	if err != nil {
		return nil, err
	}
	o.Output = outputPath(r.OutputDir, d.Token)
	_ = os.MkdirAll(r.OutputDir, 0o700) // a command runs without a place for its output too
	var text bytes.Buffer
	if err := json.NewEncoder(&text).Encode(o); err != nil {
		return nil, err
	}
	cmd := &exec.Cmd{
		Path: "/proc/self/exe", Args: []string{SupervisorName, d.Title}, Env: []string{defaultPath}, Dir: "/",
		ExtraFiles: []*os.File{file}, SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	how := program.Ordinary()
	how.Mark = r.family(d.Token).Mark
	if err := how.Start(cmd); err != nil {
		return nil, fmt.Errorf("its supervisor cannot be started: %w", err)
	}
	exited = make(chan struct{})
	go func() {
		defer close(exited)
		_, _ = text.WriteTo(in) // the file tells what came of it
		_, _ = in.Close(), cmd.Wait()
	}()
	return exited, nil
}
