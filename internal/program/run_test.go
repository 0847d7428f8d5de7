package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// never is longer than any test runs.
const never = time.Hour

// startScript starts a script and waits until it has written to descriptor 3. All processes of the script inherit that
// descriptor, so the returned pipe ends when the last of them has exited.
func startScript(t *testing.T, cmd *Cmd) *os.File {
	t.Helper()
	alive, theirs, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { alive.Close() })
	cmd.ExtraFiles = []*os.File{theirs}
	if err := errors.Join(cmd.Start(), theirs.Close(), alive.SetReadDeadline(time.Now().Add(time.Minute))); err != nil {
		t.Fatal(err)
	}
	if _, err := alive.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	return alive
}

// awaitAllExited returns the rest of what the script has written to descriptor 3.
func awaitAllExited(t *testing.T, alive *os.File) string {
	t.Helper()
	rest, err := io.ReadAll(alive)
	if err != nil {
		t.Errorf("a process of the group is still running: %v", err)
	}
	return string(rest)
}

func TestInterruptionEndsTheGroup(t *testing.T) {
	const stubbornChild = `(trap '' TERM; echo >&3; exec sleep 100) & wait`
	for name, c := range map[string]struct {
		script string
		grace  time.Duration
		want   string
	}{
		"a child in another group":    {`timeout 100 sh -c "echo >&3; exec sleep 100" & wait`, 0, "signal: killed"},
		"without grace":               {stubbornChild, 0, "signal: killed"},
		"only the child ignores TERM": {stubbornChild, never, "signal: terminated"},
		"all ignore TERM":             {`trap '' TERM;` + stubbornChild, time.Millisecond, "signal: killed"},
		"success after TERM":          {`trap 'exit 0' TERM;` + stubbornChild, never, "context canceled"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			cmd := Command(ctx, "sh", "-c", c.script)
			cmd.Grace = c.grace
			alive := startScript(t, cmd)
			cancel()
			if err := cmd.Wait(); fmt.Sprint(err) != c.want || !cmd.Interrupted {
				t.Errorf("got %v, want %s; interrupted: %t", err, c.want, cmd.Interrupted)
			}
			awaitAllExited(t, alive)
		})
	}
}

// The process ID stays reserved during the grace period, although the program has exited.
func TestProgramIsReapedAfterTheLastSignal(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cmd := Command(ctx, "sh", "-c", "echo >&3; exec sleep 100")
	reserved := false
	cmd.Grace = never
	cmd.AwaitGroup = func(_ context.Context, group int, _ time.Duration) {
		awaitZombie(group)
		reserved = syscall.Kill(group, 0) == nil
	}
	startScript(t, cmd)
	cancel()
	if err := cmd.Wait(); !reserved || cmd.ProcessState == nil {
		t.Errorf("reserved: %t, state: %v, error: %v", reserved, cmd.ProcessState, err)
	}
}

func TestChildrenSurviveOnlyWithoutSweep(t *testing.T) {
	for sweep, want := range map[bool]string{false: "survived\n", true: ""} {
		input, release, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		cmd := Command(t.Context(), "sh", "-c", `exec 4<&0; (read line <&4; echo survived >&3) & echo >&3`)
		cmd.Stdin, cmd.Sweep = input, sweep
		alive := startScript(t, cmd)
		if err := errors.Join(cmd.Wait(), input.Close(), release.Close()); err != nil || cmd.Interrupted {
			t.Errorf("%v; interrupted: %t", err, cmd.Interrupted)
		}
		if got := awaitAllExited(t, alive); got != want {
			t.Errorf("sweep %t: the child wrote %q, want %q", sweep, got, want)
		}
	}
}

// The child writes only when its parent has become a zombie. The sweep follows as soon as the output is closed.
func TestLingerKeepsLateOutput(t *testing.T) {
	cmd := Command(t.Context(), "sh", "-c", `(until grep -q ') Z' /proc/$$/stat; do :; done; echo late >&2; exec sleep 100 >&- 2>&-) & echo >&3`)
	out := &Buffer{Head: 100}
	cmd.Stdout, cmd.Stderr, cmd.Sweep, cmd.Linger = out, out, true, time.Minute
	alive := startScript(t, cmd)
	if err := cmd.Wait(); err != nil || out.String() != "late\n" {
		t.Errorf("%q, %v", out, err)
	}
	select {
	case <-cmd.outputClosed:
	default:
		t.Error("the end of the output was not noticed")
	}
	awaitAllExited(t, alive)
}

func TestEndedContextStartsNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	cmd := Command(ctx, "true")
	if err := cmd.Run(); !errors.Is(err, context.Canceled) || !cmd.Interrupted || cmd.Process != nil {
		t.Errorf("%v; interrupted: %t, process: %v", err, cmd.Interrupted, cmd.Process)
	}
}

// No test can create a process that SIGKILL does not end, so this one withholds the news of the exit.
func TestSurvivorIsReportedAndReapedLater(t *testing.T) {
	cmd := Command(t.Context(), "sleep", "100")
	cmd.KillWait = time.Millisecond
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	process, err := unix.PidfdOpen(cmd.Process.Pid, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(process)
	exited := make(chan struct{})
	if err := cmd.interrupt(exited); !errors.Is(err, ErrSurvived) {
		t.Errorf("got %v", err)
	}
	close(exited)
	testenv.Await(t, "the process is reaped", func() bool { return errors.Is(unix.PidfdSendSignal(process, 0, nil, 0), unix.ESRCH) })
}

func TestOutputAndExitCode(t *testing.T) {
	const script = "echo out; echo err >&2; exit 3"
	out, _ := Command(t.Context(), "sh", "-c", script).Output()
	both, err := Command(t.Context(), "sh", "-c", script).CombinedOutput()
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok || exit.ExitCode() != 3 || string(out) != "out\n" || string(both) != "out\nerr\n" {
		t.Errorf("%q, %q, %v", out, both, err)
	}
}

func TestBufferIsBounded(t *testing.T) {
	for want, b := range map[string]*Buffer{
		"":                                {},
		"012":                             {Head: 3},
		"789":                             {Tail: 3},
		"0123456789":                      {Head: 4, Tail: 6},
		"01\n[… 5 bytes left out …]\n789": {Head: 2, Tail: 3},
	} {
		for _, part := range []string{"0", "123456", "789"} {
			if n, err := io.Copy(b, strings.NewReader(part)); err != nil || int(n) != len(part) {
				t.Errorf("wrote %d bytes of %q: %v", n, part, err)
			}
		}
		if got := b.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
