package vmtest

import (
	"os"
	"os/exec"
	"strings"
)

// background is a command that runs while the test continues.
type background struct {
	lab    testLab
	cmd    *exec.Cmd
	log    string
	exited chan struct{}
}

func (l testLab) start(line string, args ...string) *background {
	l.Helper()
	b := &background{l, l.command(line, args...), l.file("output", ""), make(chan struct{})}
	log, err := os.Create(b.log)
	l.check(err)
	defer log.Close()
	b.cmd.Stdout, b.cmd.Stderr = log, log
	l.check(b.cmd.Start())
	go func() {
		defer close(b.exited)
		_ = b.cmd.Wait() // finish checks the exit code
	}()
	return b
}

func (b *background) output() string {
	text, err := os.ReadFile(b.log)
	b.lab.check(err)
	return string(text)
}

func (b *background) running() bool {
	select {
	case <-b.exited:
		return false
	default:
		return true
	}
}

// await waits for a condition, and fails the test if the command exits first.
func (b *background) await(what string, holds func() bool) *background {
	b.lab.Helper()
	b.lab.await(what, func() bool { return !b.running() || holds() })
	if !b.running() {
		b.lab.Fatalf("%v exited too early:\n%s", b.cmd.Args, b.output())
	}
	return b
}

func (b *background) awaitOutput(text string) *background {
	b.lab.Helper()
	return b.await("the command prints: "+text, func() bool { return strings.Contains(b.output(), text) })
}

func (b *background) signal(s os.Signal) *background {
	b.lab.check(b.cmd.Process.Signal(s))
	return b
}

// finish waits for the command, and checks its exit code and output.
func (b *background) finish(code int, text string) {
	b.lab.Helper()
	<-b.exited
	if got := b.cmd.ProcessState.ExitCode(); got != code || !strings.Contains(b.output(), text) {
		b.lab.Fatalf("%v: exit code %d, want %d and output with %q:\n%s", b.cmd.Args, got, code, text, b.output())
	}
}
