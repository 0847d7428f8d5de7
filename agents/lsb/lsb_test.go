package lsb_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/contract"
	"github.com/holdfast-ha/holdfast/agents/lsb"
	"github.com/holdfast-ha/holdfast/agents/ocf"
)

// script is an init script whose service is a file beside it.
const script = `#!/bin/sh
### BEGIN INIT INFO
# Provides:          toy
# Short-Description: a toy service
### END INIT INFO
case "$1" in
start) %s touch "$0.runs" ;;
stop) rm -f "$0.runs" ;;
status) [ -e "$0.runs" ] || exit 3 ;;
*) exit 3 ;;
esac
`

type scripts struct {
	*lsb.Agent
	dir string
	n   int
}

func newScripts(t *testing.T) *scripts {
	t.Helper()
	cfg := ocf.DefaultConfig()
	cfg.RunDir = t.TempDir()
	programs, err := ocf.New(cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	return &scripts{Agent: lsb.New(dir, programs), dir: dir}
}

// add installs a script, and gives the request for its resource.
func (s *scripts) add(t *testing.T, text string) agents.Request {
	t.Helper()
	s.n++
	name := fmt.Sprintf("toy%d", s.n)
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	return agents.Request{Resource: name, Agent: agents.Spec{Class: "lsb", Type: name}, Timeout: 10 * time.Second, Node: "n1"}
}

func TestContract(t *testing.T) {
	s := newScripts(t)
	contract.Test(t, contract.Subject{
		Agent: s.Agent,
		New:   func(t *testing.T) agents.Request { return s.add(t, fmt.Sprintf(script, "")) },
		Hang:  func(t *testing.T) agents.Request { return s.add(t, fmt.Sprintf(script, "sleep 70;")) },
		Break: func(t *testing.T, req agents.Request) {
			if err := os.Remove(filepath.Join(s.dir, req.Agent.Type+".runs")); err != nil {
				t.Fatal(err)
			}
		},
	})
}

// The exit codes of the Linux Standard Base, and scripts that do not keep to them.
func TestCodes(t *testing.T) {
	s := newScripts(t)
	for _, c := range []struct {
		text   string
		action agents.Action
		want   string
	}{
		{"exit 0", agents.Monitor, "ok"},
		{"exit 1", agents.Monitor, "not running"},
		{"exit 2", agents.Monitor, "not running"},
		{"exit 3", agents.Monitor, "not running"},
		{"exit 4", agents.Monitor, "error: the script reports an unknown status (code 4)"},
		{"exit 150", agents.Monitor, "error: the script reports an unknown status (code 150)"},
		{"echo no licence >&2; exit 6", agents.Start, "not configured: no licence"},
		{"exit 5", agents.Start, "not installed: "},
		{"[ $1 = status ] && exit 3; exit 7", agents.Stop, "ok"},
		{"[ $1 = status ] && exit 3; exit 1", agents.Stop, "ok"},
		{"case $1 in stop) exit 1 ;; state | status) exit 3 ;; esac", agents.Stop, "ok"},
		{"case $1 in stop) exit 1 ;; *) echo 'Usage: (start|stop|status)'; exit 3 ;; esac", agents.Stop, "error"},
		{"# status) is still to do\n[ $1 = stop ] && exit 1; exit 3", agents.Stop, "error"},
		{"[ $1 = status ] && exit 0; exit 1", agents.Stop, "error"},
		{"[ $1 = status ] && exit 1; exit 1", agents.Stop, "error"},
		{"[ $1 = stop ] && exit 1; exit 3", agents.Stop, "error"},
		{"[ $1 = status ] && exit 4; exit 0", agents.Stop, "error: the script reports an unknown status (code 4)"},
		{"[ $1 = status ] || { (sleep 0.5; touch $0.gone) >/dev/null 2>&1 & exit 0; }; [ ! -e $0.gone ] || exit 3", agents.Stop, "ok"},
		{"exit 0", agents.Promote, `Not supported: an init script has no action "promote"`},
	} {
		req := s.add(t, "#!/bin/sh\n"+c.text+"\n")
		req.Action = c.action
		if got := s.Run(context.Background(), req).String(); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s with %q: %s, want %s", c.action, c.text, got, c.want)
		}
	}
	req := s.add(t, "#!/bin/sh\n")
	req.Action, req.Timeout = agents.Stop, 500*time.Millisecond
	if r := s.Run(context.Background(), req); r.Status != agents.TimedOut || !strings.Contains(r.Reason, "still running") {
		t.Errorf("a stop that ends nothing: %s", r)
	}
	req.Action, req.Agent.Type = agents.Monitor, filepath.Join(s.dir, "toy1")
	if r := s.Run(context.Background(), req); r.Code != agents.OK {
		t.Errorf("a script by its whole path: %s", r)
	}
	req.Agent.Type = "toyy1"
	if r := s.Run(context.Background(), req); r.Status != agents.NotInstalled || !strings.Contains(r.Reason, `did you mean "toy1"?`) {
		t.Errorf("a script that is not there: %s", r)
	}
	m, err := s.Metadata(context.Background(), s.add(t, script).Agent)
	if err != nil || m.Short != "a toy service" {
		t.Errorf("described as %+v, %v", m, err)
	}
}

// units is a systemd with these units.
type units map[string]bool

func (u units) Metadata(_ context.Context, spec agents.Spec) (*agents.Metadata, error) {
	return &agents.Metadata{Name: spec.Type, Short: "a unit"}, nil
}

func (u units) Run(_ context.Context, req agents.Request) agents.Result {
	if !u[req.Agent.Type] {
		return agents.Result{Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: "no unit " + req.Agent.Type}
	}
	return agents.Result{Status: agents.Done, Reason: req.Agent.String()}
}

// A service is a unit where there is one, else an init script, else nothing.
func TestService(t *testing.T) {
	s := newScripts(t)
	s.add(t, fmt.Sprintf(script, "")) // toy1
	s.add(t, fmt.Sprintf(script, "")) // toy2
	service := lsb.NewService(units{"toy1": true, "nginx": true}, s.Agent)
	for name, want := range map[string]string{
		"nginx": "ok: systemd:nginx", "toy1": "ok: systemd:toy1", "toy2": "not running", "other": "Not installed: no unit other",
	} {
		r := service.Run(context.Background(), agents.Request{
			Resource: name, Agent: agents.Spec{Class: "service", Type: name}, Action: agents.Monitor, Timeout: 10 * time.Second,
		})
		if r.String() != want {
			t.Errorf("%s: %s, want %s", name, r, want)
		}
	}
}

func TestABrokenScriptDoesNotSayThatNothingRuns(t *testing.T) {
	const broken = "not installed: the script is broken: "
	s := newScripts(t)
	for _, shell := range []string{"/bin/sh", "/bin/bash"} {
		for text, want := range map[string]string{
			". /etc/holdfast-absent.conf":         broken,
			`echo 'A="b' >$0.conf; . $0.conf`:     broken,
			"case $1 in status) exit 0 ;; ) esac": broken,
			"set -u; echo $NEVER_SET":             broken,
			"kill -0 4194305":                     "not running",
			"read pid <$0.pid":                    "not running",
		} {
			req := s.add(t, "#!"+shell+" -e\n"+text+"\n")
			req.Action = agents.Monitor
			if got := s.Run(t.Context(), req).String(); !strings.HasPrefix(got, want) {
				t.Errorf("%s with %q: %s, want %s", shell, text, got, want)
			}
		}
	}
}
