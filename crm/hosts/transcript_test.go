package hosts_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"time"
)

// typed is a command of a transcript, "n1# COMMAND", and the lines behind it. In those "…" stands for any
// part of a line, or alone for any lines, and the number of blanks does not count.
type typed struct{ host, command, prints string }

var promptLine = regexp.MustCompile(`^(n\d)# (.*)\n`)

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
	pattern := anyLines.ReplaceAllString(regexp.QuoteMeta(plain(l.prints)), `(?s:.*)`)
	return regexp.MustCompile("^" + strings.ReplaceAll(pattern, "…", ".*") + "$").MatchString(plain(out))
}

var manyBlanks, anyLines = regexp.MustCompile(` +`), regexp.MustCompile(`(?m)\n?^…$\n? ?`)

// shell is one bash on a host, so that variables and jobs last from command to command.
type shell struct {
	in    io.Writer
	out   *os.File
	lines *bufio.Reader
}

func (c *cluster) newShell(host string) *shell {
	c.t.Helper()
	cmd, err := c.lab.Command(c.t.Context(), host, "bash")
	c.must(err)
	cmd.Env = append(cmd.Env, "ETCDCTL_DIAL_TIMEOUT=30s", "ETCDCTL_COMMAND_TIMEOUT=30s") // the machine may be busy
	in, err := cmd.StdinPipe()
	c.must(err)
	out, writer, err := os.Pipe()
	c.must(err)
	defer writer.Close()
	cmd.Stdout, cmd.Stderr = writer, writer
	c.must(cmd.Start())
	c.t.Cleanup(func() {
		_ = cmd.Wait() // the test's context has killed it
		out.Close()
	})
	return &shell{in, out, bufio.NewReader(out)}
}

// run returns what was printed until the command ended.
func (s *shell) run(command string, deadline time.Time) (out string, err error) {
	const end = "\x1e"
	if err := s.out.SetReadDeadline(deadline); err != nil {
		return "", err
	}
	if _, err := fmt.Fprintf(s.in, "{ %s\n} </dev/null; printf %s\n", command, end); err != nil {
		return "", err
	}
	out, err = s.lines.ReadString(end[0])
	return strings.TrimSuffix(out, end), err
}

// looks are the commands that a person repeats until a job in the background has done its part.
var looks = regexp.MustCompile(`^(cat|crm kv get|crm lock list|crm job list)\b`)

// play types a transcript, and compares what is printed.
func (c *cluster) play(transcript []typed) {
	c.t.Helper()
	shells := map[string]*shell{}
	for _, l := range transcript {
		if shells[l.host] == nil {
			shells[l.host] = c.newShell(l.host)
		}
		deadline, tick := time.Now().Add(time.Minute), time.Tick(200*time.Millisecond)
		out, err := shells[l.host].run(l.command, deadline)
		for err == nil && !l.matches(out) && looks.MatchString(l.command) && time.Until(deadline) > 30*time.Second {
			<-tick
			out, err = shells[l.host].run(l.command, deadline)
		}
		c.t.Logf("%s# %s\n%s", l.host, l.command, out)
		c.must(err)
		if !l.matches(out) {
			c.t.Fatalf("it should print:\n%s", l.prints)
		}
	}
}
