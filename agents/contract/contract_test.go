package contract_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/contract"
	"github.com/holdfast-ha/holdfast/agents/fake"
)

// mutant is an agent with one fault, over one without.
type mutant struct {
	*fake.Agent
	check func(params map[string]string) []agents.Problem
	owns  []agents.Possession
	hasty bool // Await says yes at once
	run   func(ctx context.Context, req agents.Request, good func(context.Context, agents.Request) agents.Result) agents.Result
	watch func(ctx context.Context, req agents.Request, emit func(agents.Event)) error
	meta  func(*agents.Metadata)
	leaks bool // its resources have processes, of which it knows nothing
}

func (m *mutant) Run(ctx context.Context, req agents.Request) agents.Result {
	if m.run == nil {
		return m.Agent.Run(ctx, req)
	}
	return m.run(ctx, req, m.Agent.Run)
}

func (m *mutant) Watch(ctx context.Context, req agents.Request, emit func(agents.Event)) error {
	if m.watch == nil {
		return m.Agent.Watch(ctx, req, emit)
	}
	return m.watch(ctx, req, emit)
}

func (m *mutant) Metadata(ctx context.Context, spec agents.Spec) (*agents.Metadata, error) {
	meta, err := m.Agent.Metadata(ctx, spec)
	if m.meta != nil {
		m.meta(meta)
	}
	return meta, err
}

func (m *mutant) Check(spec agents.Spec, params map[string]string) []agents.Problem {
	if m.check != nil {
		return m.check(params)
	}
	return m.Agent.Check(spec, params)
}

func (m *mutant) Owns(agents.Spec, map[string]string) []agents.Possession { return m.owns }

func (m *mutant) Await(ctx context.Context, _ agents.Request) bool {
	if !m.hasty {
		<-ctx.Done()
	}
	return m.hasty
}

type runner = func(context.Context, agents.Request) agents.Result

// answering gives an agent that answers an action on its own account.
func answering(action agents.Action, code agents.Code) *mutant {
	return &mutant{run: func(ctx context.Context, req agents.Request, good runner) agents.Result {
		if req.Action != action || req.Timeout <= 0 || ctx.Err() != nil {
			return good(ctx, req)
		}
		return agents.Result{Status: agents.Done, Code: code, Started: time.Now(), Finished: time.Now()}
	}}
}

// mistaken gives an agent that answers an action with a code of its own when a
// parameter has a value.
func mistaken(name, value string, action agents.Action, code agents.Code) *mutant {
	return &mutant{run: func(ctx context.Context, req agents.Request, good runner) agents.Result {
		r := good(ctx, req)
		if req.Action == action && req.Params[name] == value {
			r.Status, r.Code, r.Reason = agents.Done, code, "parameter "+name+" is wrong"
		}
		return r
	}}
}

// mutants are the faults, each with a clause that must notice it.
var mutants = map[string]struct {
	clause string
	make   func() *mutant
}{
	"no fault": {"", func() *mutant { return &mutant{} }},
	"stop says ok and does nothing": {"stopping a stopped resource succeeds", func() *mutant {
		return answering(agents.Stop, agents.OK)
	}},
	"start says ok and does nothing": {"starting a running resource succeeds", func() *mutant {
		return answering(agents.Start, agents.OK)
	}},
	"monitor always says running": {"stopping a resource that never ran succeeds", func() *mutant {
		return answering(agents.Monitor, agents.OK)
	}},
	"monitor always says stopped": {"monitor reports the actual state", func() *mutant {
		return answering(agents.Monitor, agents.NotRunning)
	}},
	"any action is fine": {"an unknown action is unsupported", func() *mutant {
		return answering("no-such-action", agents.OK)
	}},
	"timeouts are not looked at": {"the timeout is honoured", func() *mutant {
		return &mutant{run: func(ctx context.Context, req agents.Request, good runner) agents.Result {
			if req.Action == agents.Start && req.Timeout > 0 {
				req.Timeout += 3 * time.Second
			}
			return good(ctx, req)
		}}
	}},
	"failures come without a reason": {"errors name the invalid parameter", func() *mutant {
		return &mutant{run: func(ctx context.Context, req agents.Request, good runner) agents.Result {
			r := good(ctx, req)
			r.Reason = ""
			return r
		}}
	}},
	"a monitor with a typo fails": {"a resource that could never start is reported as stopped, and a stop succeeds", func() *mutant {
		return mistaken("delay", "soon", agents.Monitor, agents.ErrConfigured)
	}},
	"a stop with a typo fails": {"a resource that could never start is reported as stopped, and a stop succeeds", func() *mutant {
		return mistaken("delay", "soon", agents.Stop, agents.ErrConfigured)
	}},
	"what a node lacks is called a typo": {"a missing prerequisite is distinguished from a configuration error", func() *mutant {
		return mistaken("only-on", "n2", agents.ValidateAll, agents.ErrConfigured)
	}},
	"a typo is called what a node lacks": {"errors name the invalid parameter", func() *mutant {
		return mistaken("delay", "soon", agents.ValidateAll, agents.ErrInstalled)
	}},
	"a check starts the resource": {"validating the parameters has no side effects", func() *mutant {
		m := &mutant{}
		m.run = func(ctx context.Context, req agents.Request, good runner) agents.Result {
			if req.Action == agents.ValidateAll {
				m.Set(req.Resource, fake.Started)
			}
			return good(ctx, req)
		}
		return m
	}},
	"any parameters are fine without a node": {"parameters can be validated without access to a node", func() *mutant {
		return &mutant{check: func(map[string]string) []agents.Problem { return nil }}
	}},
	"a start that cannot succeed yet is advised": {"the agent waits until a missing prerequisite appears", func() *mutant {
		return &mutant{hasty: true}
	}},
	"all resources own the same": {"two resources do not claim the same object", func() *mutant {
		return &mutant{owns: []agents.Possession{{Thing: "the moon"}}}
	}},
	"control characters come through": {"each failure reason is a single line of printable text", func() *mutant {
		return &mutant{run: func(ctx context.Context, req agents.Request, good runner) agents.Result {
			r := good(ctx, req)
			if len(r.Reason) > 0 {
				r.Reason += req.Params["only-on"]
			}
			return r
		}}
	}},
	"a start given up comes up later": {"a resource can be stopped after a cancelled start", func() *mutant {
		m := &mutant{}
		var mu sync.Mutex
		looks := map[string]int{} // how often somebody has looked since the start was given up
		m.run = func(ctx context.Context, req agents.Request, good runner) agents.Result {
			mu.Lock()
			defer mu.Unlock()
			if n, late := looks[req.Resource]; late && req.Action == agents.Monitor {
				if looks[req.Resource]++; n == 2 {
					m.Set(req.Resource, fake.Started)
				}
			}
			r := good(ctx, req)
			if req.Action == agents.Start && r.Status == agents.Cancelled {
				looks[req.Resource] = 0
			}
			return r
		}
		return m
	}},
	"watch sees nothing": {"watch reports every failure promptly", func() *mutant {
		return &mutant{watch: func(ctx context.Context, _ agents.Request, _ func(agents.Event)) error {
			<-ctx.Done()
			return nil
		}}
	}},
	"watch gives up after one event": {"watch reports every failure promptly", func() *mutant {
		m := &mutant{}
		m.watch = func(ctx context.Context, req agents.Request, emit func(agents.Event)) error {
			once, cancel := context.WithCancel(ctx)
			defer cancel()
			return m.Agent.Watch(once, req, func(e agents.Event) {
				if once.Err() == nil { // a cancelled watch may still deliver a queued event
					cancel()
					emit(e)
				}
			})
		}
		return m
	}},
	"watch cannot be ended": {"watch returns when cancelled", func() *mutant {
		return &mutant{watch: func(context.Context, agents.Request, func(agents.Event)) error { select {} }}
	}},
	"a goroutine is left": {"no goroutine is left behind", func() *mutant {
		m := &mutant{}
		m.run = func(ctx context.Context, req agents.Request, good runner) agents.Result {
			if req.Action == agents.Start {
				go func() { select {} }()
			}
			return good(ctx, req)
		}
		return m
	}},
	"stop leaves processes": {"a stop kills all remaining processes, regardless of which process died first", func() *mutant { return &mutant{leaks: true} }},
	"a probe overlooks processes": {"a resource with leftover processes is not reported as stopped, and a start kills them", func() *mutant {
		return &mutant{leaks: true}
	}},
	"metadata forgets stop": {"metadata is present and consistent", func() *mutant {
		return &mutant{meta: func(m *agents.Metadata) { m.Actions = m.Actions[:1] }}
	}},
}

const chosen = "CONTRACT_MUTANT"

// TestMutant runs the contract on one mutant; TestSuiteCanFail calls it.
func TestMutant(t *testing.T) {
	made, ok := mutants[os.Getenv(chosen)]
	if !ok {
		t.Skip("left out: it runs below TestSuiteCanFail")
	}
	m := made.make()
	m.Agent = fake.New()
	n := 0
	fresh := func(*testing.T) agents.Request {
		n++
		return agents.Request{
			Resource: fmt.Sprintf("r%d", n), Agent: agents.Spec{Class: "holdfast", Type: "fake"},
			Timeout: 10 * time.Second, Params: map[string]string{}, Node: "n1",
		}
	}
	var spawn func(*testing.T, string, func(agents.Request))
	if m.leaks {
		spawn = func(t *testing.T, program string, start func(agents.Request)) {
			start(fresh(t))
			if err := exec.Command("setsid", "-f", program).Run(); err != nil {
				t.Fatal(err)
			}
		}
	}
	contract.Test(t, contract.Subject{
		Agent: m, New: fresh, Spawn: spawn,
		Hang: func(t *testing.T) agents.Request {
			r := fresh(t)
			r.Params["delay"] = "forever"
			return r
		},
		Break: func(_ *testing.T, req agents.Request) { m.Break(req.Resource, "broken", time.Now()) },
		Bad:   []contract.Bad{{Names: "delay", Params: map[string]string{"delay": "soon"}}},
		Lacks: []contract.Bad{{Names: "only-on", Params: map[string]string{"only-on": "n2"}}},
	})
}

// Each mutant fails the clause that is there for it, and the agent without a
// fault fails none.
func TestSuiteCanFail(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	type report struct {
		out []byte
		err error
	}
	reports := make(map[string]chan report, len(mutants))
	for name := range mutants { // all at once: they spend their time waiting
		done := make(chan report, 1)
		reports[name] = done
		go func() {
			cmd := exec.Command(self, "-test.run=^TestMutant$", "-test.timeout=60s")
			cmd.Env = append(os.Environ(), chosen+"="+name)
			out, err := cmd.CombinedOutput()
			done <- report{out, err}
		}()
	}
	for name, m := range mutants {
		t.Run(name, func(t *testing.T) {
			r := <-reports[name]
			if m.clause == "" {
				if r.err != nil {
					t.Errorf("the agent without a fault fails:\n%s", r.out)
				}
				return
			}
			if want := "--- FAIL: TestMutant/" + strings.ReplaceAll(m.clause, " ", "_") + " "; !strings.Contains(string(r.out), want) {
				t.Errorf("the clause %q does not notice:\n%s", m.clause, r.out)
			}
		})
	}
}
