package vmtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-ha/holdfast/crm/callback"
	"github.com/holdfast-ha/holdfast/crm/cli"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/image"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/records"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestMain makes the test binary act as crm, here and in the guests.
func TestMain(m *testing.M) {
	run := func() { os.Exit(cli.Main(os.Args, os.Stdin, os.Stdout, os.Stderr)) }
	if callback.Knows(os.Args[0]) {
		run()
	}
	testscript.Main(m, map[string]func(){"crm": run, "fence_hosts": run, "lab-agent": run})
}

// hang limits a step that includes the boot of emulated machines.
const hang = 4 * testenv.Hang

// testLab runs the commands of one lab.
type testLab struct {
	*testing.T
	name string
	env  []string

	statusRate <-chan time.Time
}

// newLab chooses a name for a lab. When the test ends, it removes the lab and checks that nothing remains.
func newLab(t *testing.T) testLab {
	t.Helper()
	if testing.Short() {
		t.Skip("boots virtual machines (-short)")
	}
	if missing := hosts.Missing(false); len(missing) > 0 {
		testenv.Missing(t, "%s", strings.Join(missing, "; "))
	}
	if _, err := exec.LookPath(vm.Emulator); err != nil {
		testenv.Missing(t, "needs %s (Debian: qemu-system-x86)", vm.Emulator)
	}
	if i, err := image.Find(nil); err != nil || !i.Cached {
		testenv.Missing(t, "needs the guest image (run 'crm lab image')")
	}
	l := testLab{T: t, name: fmt.Sprintf("test-%08x", rand.Uint32()), statusRate: time.Tick(2 * time.Second)}
	leftovers := l.watchLeftovers()
	t.Cleanup(func() {
		if t.Failed() {
			l.logDiagnostics()
		}
		l.try("down") // the test may have removed the lab
		leftovers.check()
	})
	return l
}

func (l testLab) dir() string { return "/run/holdfast-lab/" + l.name }

func (l testLab) logDiagnostics() {
	consoles, _ := filepath.Glob(l.dir() + "/n*.console")
	for _, path := range append(consoles, l.dir()+"/log") {
		text, _ := os.ReadFile(path)
		l.Logf("%s:\n%s", path, text[max(0, len(text)-2000):])
		if host, ok := strings.CutSuffix(filepath.Base(path), ".console"); ok {
			out, _ := l.try("exec "+host+" timeout 60 sh -c", "crm status; journalctl -n 80; dmesg | tail -30; journalctl -b -1 -n 40")
			l.Log(out)
		}
	}
}

// step runs a subtest on the same lab. A failure stops the test, because later steps need an intact lab.
func (l testLab) step(name string, f func(testLab)) {
	if !l.Run(name, func(t *testing.T) { f(testLab{t, l.name, l.env, l.statusRate}) }) {
		l.FailNow()
	}
}

// command prepares 'crm lab' with the words of line, followed by args.
func (l testLab) command(line string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(context.Background(), hang)
	l.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, "crm", append(strings.Fields("lab "+line), args...)...)
	cmd.Env = slices.Concat(os.Environ(), l.env, []string{"HOLDFAST_LAB=" + l.name})
	return cmd
}

// try returns the output and the exit code of a command.
func (l testLab) try(line string, args ...string) (string, int) {
	cmd := l.command(line, args...)
	out, _ := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), cmd.ProcessState.ExitCode()
}

// expect checks the exit code of a command, and that a regular expression matches its output.
func (l testLab) expect(code int, pattern, line string, args ...string) string {
	l.Helper()
	out, got := l.try(line, args...)
	if got != code || !regexp.MustCompile("(?m)"+pattern).MatchString(out) {
		l.Fatalf("crm lab %s %q: exit code %d, want %d and output that matches %q:\n%s", line, args, got, code, pattern, out)
	}
	return out
}

func (l testLab) must(line string, args ...string) string {
	l.Helper()
	return l.expect(0, "", line, args...)
}

// shell runs a script on a host, and fails the test if one of its commands fails.
func (l testLab) shell(host, script string) string {
	l.Helper()
	return l.must("exec "+host+" sh -ec", script)
}

func (l testLab) await(what string, holds func() bool) {
	l.Helper()
	began := time.Now()
	if !testenv.PollFor(hang, holds) {
		l.Fatalf("still waiting after %v: %s", hang, what)
	}
	l.Logf("after %v: %s", time.Since(began).Round(time.Second), what)
}

// ask queries the keeper directly. Polling with a command would take CPU time from the machines.
func ask[T any](l testLab, query func(*lab.Client, context.Context) (T, error)) T {
	l.Helper()
	c, err := lab.NewClient(l.name)
	l.check(err)
	defer c.Close()
	answer, err := query(c, l.Context())
	l.check(err)
	return answer
}

func (l testLab) machine(name string) *vm.Status {
	l.Helper()
	for _, h := range ask(l, (*lab.Client).Machines).Hosts {
		if h.Name == name {
			return h.VM
		}
	}
	l.Fatalf("the status has no host %s", name)
	return nil
}

// records returns the observer's report on the only file.
func (l testLab) records() records.File {
	l.Helper()
	return append(ask(l, (*lab.Client).Records).Files, records.File{})[0]
}

// awaitWriter waits until there have been more than known writers, and the latest has synced
// several records. It returns that writer's host.
func (l testLab) awaitWriter(known int) (host string) {
	l.Helper()
	l.await("a new writer syncs records", func() bool {
		writers := l.records().Writers
		if len(writers) <= known {
			return false
		}
		latest := writers[len(writers)-1]
		host = latest.Host
		return latest.Synced >= 5
	})
	return host
}

// file writes a temporary file and returns its path.
func (l testLab) file(name, text string) string {
	l.Helper()
	path := filepath.Join(l.TempDir(), name)
	l.check(os.WriteFile(path, []byte(text), 0o644))
	return path
}

func (l testLab) check(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}
