package track

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/contract"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// attributes is a cluster that tells of each change on a channel.
type attributes struct {
	sync.Mutex
	values  map[string]string
	changes chan string
	refuses atomic.Int32 // that many writes
}

func (c *attributes) Attribute(_, name string) string {
	c.Lock()
	defer c.Unlock()
	return c.values[name]
}

func (c *attributes) SetAttribute(_ context.Context, _, name, value string) error {
	if c.refuses.Add(-1) >= 0 {
		return errors.New("no quorum")
	}
	c.Lock()
	defer c.Unlock()
	if c.values[name] != value {
		c.values[name] = value
		c.changes <- name + "=" + value
	}
	return nil
}

func (c *attributes) RenameAttribute(ctx context.Context, from, to string) error {
	return errors.Join(c.SetAttribute(ctx, "", to, c.Attribute("", from)), c.SetAttribute(ctx, "", from, ""))
}

func newCluster() *attributes {
	return &attributes{values: map[string]string{}, changes: make(chan string, 1000)}
}

func (c *attributes) expect(t *testing.T, want string) {
	t.Helper()
	select {
	case got := <-c.changes:
		if got != want {
			t.Fatalf("the next change is %s, want %s", got, want)
		}
	case <-time.After(time.Minute):
		t.Fatalf("no change to %s", want)
	}
}

func joined(t *testing.T, dir string, c Cluster) *Agent {
	a := New(dir, nil, hclog.NewNullLogger())
	a.Join(c)
	t.Cleanup(func() { _ = a.Close() })
	return a
}

func request(name string, pairs ...string) agents.Request {
	req := agents.Request{
		Resource: name + ":0", Node: "n1", Timeout: time.Minute, Agent: agents.Spec{Class: agents.BuiltIn, Type: "track"},
		Params: map[string]string{"interval": "500ms", "timeout": "10m"},
	}
	for ; len(pairs) > 0; pairs = pairs[2:] {
		req.Params[pairs[0]] = pairs[1]
	}
	return req
}

func must(t *testing.T, a *Agent, req agents.Request, action agents.Action, want string) {
	t.Helper()
	req.Action = action
	if got := a.Run(t.Context(), req).String(); got != want {
		t.Fatalf("%s: got %q, want %q", action, got, want)
	}
}

func TestContract(t *testing.T) {
	dir, made := t.TempDir(), 0
	a := joined(t, dir, newCluster())
	running := func(command string) func(*testing.T) agents.Request {
		return func(*testing.T) agents.Request {
			made++
			return request(fmt.Sprint("chk", made), "command", command)
		}
	}
	bad := func(name, value string) contract.Bad {
		return contract.Bad{Names: name, Params: map[string]string{name: value}}
	}
	contract.Test(t, contract.Subject{
		Agent: a, New: running("true"), Hang: running("sleep 300"),
		Break: func(t *testing.T, req agents.Request) {
			if err := os.Remove(string(a.recordOf(req))); err != nil {
				t.Fatal(err)
			}
		},
		Spawn: func(t *testing.T, program string, start func(agents.Request)) {
			req := running("setsid -w sh -c '" + program + " &'")(t)
			req.Params["interval"] = "1h"
			start(req)
		},
		Successor: func(t *testing.T) agents.Agent { return joined(t, dir, newCluster()) },
		Bad: []contract.Bad{
			bad("command", ""), bad("command", "a || b"), bad("ask", "tcp port=80"), bad("interval", "2"), bad("timeout", "0s"),
			bad("fall", "0"), bad("rise", "many"), bad("initial", "up"), bad("report", "perhaps"),
			{Names: "ask", Params: map[string]string{"command": "", "ask": "tcp port=80 interval=1s"}},
		},
	})
}

// 1 is a failed run. Fall is 2, and rise is 3.
func TestFallAndRise(t *testing.T) {
	const runs = "100100010011"
	for initial, want := range map[string]string{"": "ffffffpppppf", check.Fails: "ffffffpppppf", check.Passes: "pppppppppppf"} {
		v, got := verdict{Result: initial}, ""
		for _, run := range runs {
			v = v.after(check.Answer{OK: run == '0'}, check.Check{FailAfter: 2, PassAfter: 3})
			got += v.Result[:1]
		}
		if got != want {
			t.Errorf("initial %q: got %s, want %s", initial, got, want)
		}
	}
	if v := (verdict{Result: check.Fails}).after(check.Answer{OK: true}, check.Check{PassAfter: 2}); v.Result != check.Fails || v.Why != "" {
		t.Errorf("one good run against an initial failure: %+v", v)
	}
}

func TestTheAttributeFollowsTheScript(t *testing.T) {
	c, broken := newCluster(), filepath.Join(t.TempDir(), "broken")
	a, req := joined(t, t.TempDir(), c), request("chk", "command", "sh -c '! cat "+broken+" 2>/dev/null'")
	c.refuses.Store(1)
	must(t, a, req, agents.Start, "ok")
	if c.Attribute("n1", "chk") != check.Passes {
		t.Fatal("the start has ended before the first result")
	}
	c.expect(t, "chk=passes")
	if err := errors.Join(os.WriteFile(broken+".new", []byte("no backend"), 0o644), os.Rename(broken+".new", broken)); err != nil {
		t.Fatal(err)
	}
	c.expect(t, "chk=fails")
	must(t, a, req, agents.Monitor, "degraded: the tracked script fails: exit status 1: no backend")
	_ = c.SetAttribute(t.Context(), "n1", "chk", "edited")
	c.expect(t, "chk=edited")
	c.expect(t, "chk=fails")
	must(t, a, req, agents.Stop, "ok")
	c.expect(t, "chk=")
}

func TestWhatCountsAsFailed(t *testing.T) {
	c := newCluster()
	a := joined(t, t.TempDir(), c)
	for want, req := range map[string]agents.Request{
		"degraded: the tracked script fails: no answer within 50ms":                             request("slow", "command", "sleep 300", "timeout", "50ms"),
		"degraded: the tracked script fails: cannot run the command: no such file or directory": request("missing", "command", "/no/such"),
		"ok": request("quiet", "command", "false", "report", "false"),
	} {
		must(t, a, req, agents.Start, "ok")
		c.expect(t, nameOf(req)+"=fails")
		must(t, a, req, agents.Monitor, want)
	}
}

func TestACheckInPlaceOfACommand(t *testing.T) {
	service, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := newCluster()
	must(t, joined(t, t.TempDir(), c), request("chk", "ask", "tcp address="+service.Addr().String()), agents.Start, "ok")
	c.expect(t, "chk=passes")
	_ = service.Close()
	c.expect(t, "chk=fails")
}

// gated is a script whose runs each take their exit code from a pipe. next returns once a run has opened that.
func gated(t *testing.T, before string) (command string, next func() *os.File) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	return "sh -c '" + before + "read code <" + pipe + "; exit $code'", func() *os.File {
		f, err := os.OpenFile(pipe, os.O_WRONLY, 0)
		if err != nil {
			t.Error(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		return f
	}
}

// With fall = 1 the broken-off run would fail the script, and so would a new beginning from "initial" with rise = 2.
func TestARestartOfTheDaemonChangesNoResult(t *testing.T) {
	c, dir, hang := newCluster(), t.TempDir(), filepath.Join(t.TempDir(), "hang")
	wait, next := gated(t, "test -e "+hang+" || exit 0; ")
	old, req := joined(t, dir, c), request("chk", "command", wait, "initial", "fails", "rise", "2")
	must(t, old, req, agents.Start, "ok")
	c.expect(t, "chk=fails")
	c.expect(t, "chk=passes")
	if err := os.WriteFile(hang, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	next()
	if err := errors.Join(old.Close(), os.Remove(hang)); err != nil {
		t.Fatal(err)
	}
	a := joined(t, dir, c)
	must(t, a, req, agents.Monitor, "ok")
	<-a.loops["chk"].published
	must(t, a, req, agents.Stop, "ok")
	c.expect(t, "chk=")
}

func TestNoProcessIsLeft(t *testing.T) {
	c, dir := newCluster(), t.TempDir()
	a, req := joined(t, dir, c), request("chk", "command", "true", "interval", "1h")
	left := func(attr *syscall.SysProcAttr) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), "sleep", "300")
		cmd.SysProcAttr = attr
		// As for a real run, the tag identifies the process while exec hides its environment.
		if err := (program.Settings{Mark: a.recordOf(req).mark()}).Start(cmd); err != nil {
			t.Fatal(err)
		}
		return cmd
	}
	if err := a.recordOf(req).write(verdict{Result: check.Passes}); err != nil { // an earlier daemon has started it
		t.Fatal(err)
	}
	run, service := left(&syscall.SysProcAttr{Setpgid: true}), left(&syscall.SysProcAttr{Setsid: true})
	must(t, a, req, agents.Start, "ok")
	if err := run.Wait(); err == nil {
		t.Error("the run of a dead daemon has ended by itself")
	}
	if found, err := a.recordOf(req).family().Members(); len(found) != 1 || found[0].PID != service.Process.Pid {
		t.Errorf("the service of the script should be left alone: %v, %v", found, err)
	}
	c.refuses.Store(1) // a stop needs no quorum
	must(t, a, req, agents.Stop, "ok")
	if found, err := a.recordOf(req).family().Members(); len(found) > 0 || err != nil || service.Wait() == nil {
		t.Errorf("after the stop: %v, %v", found, err)
	}
}

func TestARestartKeepsTheResult(t *testing.T) {
	c := newCluster()
	a, req := joined(t, t.TempDir(), c), request("chk", "command", "true")
	must(t, a, req, agents.Start, "ok")
	c.expect(t, "chk=passes")
	req.Returns = true
	must(t, a, req, agents.Stop, "ok")
	must(t, a, req, agents.Monitor, "not running")
	req = request("chk", "command", "true again", "initial", "fails", "rise", "100")
	must(t, a, req, agents.Start, "ok")
	if len(c.changes) > 0 {
		t.Errorf("the restart has made the change %s", <-c.changes)
	}
	must(t, a, req, agents.Stop, "ok")
	c.expect(t, "chk=")
}
