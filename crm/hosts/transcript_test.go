package hosts_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// typed is a command of a transcript, "n1# COMMAND", and the lines behind it. In those "…" stands for any
// part of a line, or alone for any lines, and the number of blanks does not count.
type typed struct {
	host, command, prints string
	mustSucceed           bool // the exit status must be 0
}

const anyOutput = "…\n"

var promptLine = regexp.MustCompile(`^([nab]\d|client|` + labMachine + `)# (.*)\n`)

// readTranscript skips comments, which begin with "# ".
func readTranscript(text string) (list []typed) {
	for line := range strings.Lines(text) {
		if m := promptLine.FindStringSubmatch(line); m != nil {
			list = append(list, typed{host: m[1], command: m[2]})
		} else if len(list) > 0 && !strings.HasPrefix(line, "# ") {
			list[len(list)-1].prints += line
		}
	}
	return list
}

func (l typed) matches(out string) bool {
	plain := func(text string) string { return strings.TrimSpace(manyBlanks.ReplaceAllString(text, " ")) }
	prints := strings.ReplaceAll(plain(l.prints), " ok …", " ok…") // an operation that took less than 1 ms has no duration
	pattern := anyLines.ReplaceAllString(regexp.QuoteMeta(prints), `(?s:.*)`)
	return regexp.MustCompile("^" + strings.ReplaceAll(pattern, "…", ".*") + "$").MatchString(plain(out))
}

var manyBlanks, anyLines = regexp.MustCompile(` +`), regexp.MustCompile(`(?m)\n?^…$\n? ?`)

// shell is one bash on a host, so that variables and jobs last from command to command.
type shell struct {
	in    io.Writer
	out   *os.File
	lines *bufio.Reader
}

func newShell(t testing.TB, bash *exec.Cmd) *shell {
	t.Helper()
	in, err := bash.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	bash.Stdout, bash.Stderr = writer, writer
	if err := bash.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = bash.Wait() // the test's context has killed it
		out.Close()
	})
	if _, err := io.WriteString(in, "export ETCDCTL_DIAL_TIMEOUT=30s ETCDCTL_COMMAND_TIMEOUT=30s\n"); err != nil { // the machine may be busy
		t.Fatal(err)
	}
	return &shell{in, out, bufio.NewReader(out)}
}

// run returns what was printed until the command ended, and whether its exit status was 0.
func (s *shell) run(command string, deadline time.Time) (out string, succeeded bool, err error) {
	const end = "\x1e"
	if err := s.out.SetReadDeadline(deadline); err != nil {
		return "", false, err
	}
	if _, err := fmt.Fprintf(s.in, "{ %s\n} </dev/null; printf %s$?%[2]s\n", command, end); err != nil {
		return "", false, err
	}
	if out, err = s.lines.ReadString(end[0]); err != nil {
		return out, false, err
	}
	status, err := s.lines.ReadString(end[0])
	return strings.ReplaceAll(strings.TrimSuffix(out, end), "\r\n", "\n"), status == "0"+end, err
}

// looks are the commands that a person repeats until a job in the background has done its part.
var looks = regexp.MustCompile(`^(cat|crm kv get|crm lock list|crm job list|crm history|crm status|crm site status)\b|^crm lb$`)

// play types a transcript on the cluster's hosts, and compares what is printed.
func (c *cluster) play(transcript []typed) {
	c.t.Helper()
	play(c.t, func(host string) (*exec.Cmd, error) { return c.lab.Command(c.t.Context(), host, "bash") }, transcript)
}

// play types a transcript into one shell for each host, and compares what is printed.
func play(t testing.TB, bash func(host string) (*exec.Cmd, error), transcript []typed) {
	t.Helper()
	shells := map[string]*shell{}
	for _, l := range transcript {
		if shells[l.host] == nil {
			cmd, err := bash(l.host)
			if err != nil {
				t.Fatal(err)
			}
			shells[l.host] = newShell(t, cmd)
		}
		began, deadline, tick := time.Now(), time.Now().Add(testenv.Hang), time.Tick(200*time.Millisecond)
		out, succeeded, err := shells[l.host].run(l.command, deadline)
		for err == nil && !l.matches(out) && looks.MatchString(l.command) && time.Since(began) < 30*time.Second {
			<-tick
			out, succeeded, err = shells[l.host].run(l.command, deadline)
		}
		t.Logf("%s# %s\n%s", l.host, l.command, out)
		switch {
		case err != nil:
			t.Fatal(err)
		case !l.matches(out):
			t.Fatalf("it should print:\n%s", l.prints)
		case l.mustSucceed && !succeeded:
			t.Fatal("the command has failed")
		}
	}
}
