package builtin

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
)

// doll is a device that does what a test says.
type doll struct {
	run func(ctx context.Context, req agent.Request) agent.Result
}

func (doll) Metadata() agent.Metadata {
	return agent.Metadata{
		Name:   "doll",
		Params: []agent.Param{{Name: "password", Type: "string"}, {Name: "ipport", Type: "integer", Default: "623", HasDefault: true}},
		Actions: []agent.ActionInfo{
			{Name: fencing.Off}, {Name: fencing.Status}, {Name: fencing.Monitor}, {Name: fencing.List},
		},
	}
}

func (d doll) Run(ctx context.Context, req agent.Request) agent.Result { return d.run(ctx, req) }

func with(run func(context.Context, agent.Request) agent.Result) Agents {
	return Agents{Programs: agent.DefaultRunner(), Devices: map[string]Device{"doll": doll{run}}}
}

func TestAnswers(t *testing.T) {
	says := func(r agent.Result) func(context.Context, agent.Request) agent.Result {
		return func(context.Context, agent.Request) agent.Result { return r }
	}
	for name, c := range map[string]struct {
		run    func(context.Context, agent.Request) agent.Result
		req    agent.Request
		want   fencing.Outcome
		code   int
		reason string
	}{
		"off":    {says(agent.Result{Outcome: fencing.Succeeded}), agent.Request{Action: fencing.Off}, fencing.Succeeded, 0, ""},
		"is off": {says(agent.Result{Outcome: fencing.IsOff}), agent.Request{Action: fencing.Status}, fencing.IsOff, 2, ""},
		"secrets": {
			says(agent.Result{Outcome: fencing.Failure, Reason: "hunter2 is wrong"}),
			agent.Request{Action: fencing.Off, Params: map[string]string{"password": "hunter2"}},
			fencing.Failure, 1, "doll off: *** is wrong",
		},
		"panic": {
			func(context.Context, agent.Request) agent.Result { panic("index out of range") },
			agent.Request{Action: fencing.Off},
			fencing.Failure, 1, "doll off: internal error in the fence agent (index out of range): please report it",
		},
		"unknown action": {nil, agent.Request{Action: "dance"}, fencing.Failure, -1, "doll dance: the device does not support this action"},
		"wrong parameters": {
			nil,
			agent.Request{Action: fencing.Off, Params: map[string]string{"ipport": "x", "pasword": "hunter2"}},
			fencing.Failure, -1, "doll off: the value of ipport is not a whole number; doll has no parameter pasword; did you mean password?",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c.req.Agent, c.req.Timeout = "doll", time.Minute
			got := with(c.run).Run(t.Context(), c.req)
			if got.Outcome != c.want || got.Code != c.code || got.Reason != c.reason {
				t.Errorf("%s, %d, %q; want %s, %d, %q", got.Outcome, got.Code, got.Reason, c.want, c.code, c.reason)
			}
		})
	}
}

func TestDeadline(t *testing.T) {
	hangs := with(func(ctx context.Context, _ agent.Request) agent.Result {
		<-ctx.Done()
		return agent.Result{Outcome: fencing.Failure, Reason: "10.0.9.13 is silent"}
	})
	synctest.Test(t, func(t *testing.T) {
		req := agent.Request{Agent: "doll", Action: fencing.Off, Timeout: 20 * time.Second}
		got := hangs.Run(t.Context(), req)
		if got.Outcome != fencing.TimedOut || got.Took != req.Timeout || got.Reason != "doll off: no answer within 20s: 10.0.9.13 is silent" {
			t.Errorf("%+v", got)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if got := hangs.Run(ctx, req); got.Outcome != fencing.Stopped || got.Took != time.Second {
			t.Errorf("%+v", got)
		}
	})
}

// A connection times out by the clock, which can be before the context's timer has fired.
func TestConnectionTimeoutIsNoAnswer(t *testing.T) {
	silent := with(func(ctx context.Context, _ agent.Request) agent.Result {
		end, _ := ctx.Deadline()
		time.Sleep(time.Until(end))
		return agent.Result{Outcome: fencing.Failure, Reason: "i/o timeout"}
	})
	synctest.Test(t, func(t *testing.T) {
		for range 100 { // both timers fire at the same time, in random order
			if got := silent.Run(t.Context(), agent.Request{Agent: "doll", Action: fencing.Off, Timeout: time.Second}); got.Outcome != fencing.TimedOut {
				t.Fatalf("%+v", got)
			}
		}
	})
}

func TestProgramsBesideDevices(t *testing.T) {
	dir := t.TempDir()
	script := "#!/bin/sh\ncase $(cat) in\n*action=metadata*) echo '<resource-agent name=\"p\"><actions><action name=\"off\"/></actions></resource-agent>';;\n*) echo 7,n7;;\nesac\n"
	if err := os.WriteFile(filepath.Join(dir, "fence_paper"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	a := with(func(context.Context, agent.Request) agent.Result {
		return agent.Result{Outcome: fencing.Succeeded, Stdout: "1,n1\n2,n2\n"}
	})
	a.Programs.Path = []string{dir}
	if got := a.Installed(); !slices.Equal(got, []string{"doll", "fence_paper"}) {
		t.Error(got)
	}
	for name, want := range map[string]string{"doll": "{1 n1} {2 n2}", "fence_paper": "{7 n7}"} {
		if m, err := a.Metadata(t.Context(), name); err != nil || len(m.Actions) == 0 {
			t.Error(name, m, err)
		}
		ports, err := a.List(t.Context(), fencing.Device{Agent: name}, fencing.List, time.Minute)
		var got []string
		for _, p := range ports {
			got = append(got, "{"+p.Plug+" "+p.Alias+"}")
		}
		if strings.Join(got, " ") != want || err != nil {
			t.Errorf("%s lists %v, %v", name, got, err)
		}
	}
	if _, err := a.Metadata(t.Context(), "fence_none"); err == nil || !strings.Contains(err.Error(), "not installed") {
		t.Error(err)
	}
}

// TestEveryDeviceDescribesItself: the table's names, and metadata from which a
// configuration can be checked and the device run.
func TestEveryDeviceDescribesItself(t *testing.T) {
	for name, d := range New(agent.Runner{}).Devices {
		m := d.Metadata()
		if m.Name != name || m.ShortDesc == "" || m.LongDesc == "" {
			t.Errorf("%s: %+v", name, m)
		}
		if !m.Abilities().Can(fencing.Monitor) {
			t.Errorf("%s cannot be monitored", name)
		}
		for _, p := range m.Params {
			problems := m.Check(fencing.Device{Agent: name, Params: map[string]string{p.Name: p.Default}})
			for _, problem := range problems {
				if p.HasDefault && strings.HasPrefix(problem.Text, "the value of ") {
					t.Errorf("%s: its own default: %s", name, problem)
				}
			}
			if p.ShortDesc == "" || p.Type == "" {
				t.Errorf("%s: %s has no description or type", name, p.Name)
			}
		}
	}
}
