package contract

import (
	"io"
	"maps"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/holdfast-ha/holdfast/agents"
)

// Grace is how long after its deadline an operation may still be cleaning up.
const Grace = 2 * time.Second

// Subject is one agent under test, with what the suite needs to know of it.
type Subject struct {
	// Agent is what is tested. When it has a Close method, the suite calls it
	// once, last, before it looks for goroutines left behind.
	Agent agents.Agent

	// New gives the request for a fresh, stopped, healthy resource, distinct
	// from all earlier ones: Resource, Agent, Params, Node and Timeout are set;
	// the suite fills in the action and stops the resource at the end.
	New func(t *testing.T) agents.Request

	// Break makes the started resource fail from outside, behind the agent's
	// back: kill its process, delete its address. It returns once that is done.
	// Nil leaves the clauses out which need it.
	Break func(t *testing.T, req agents.Request)

	// Hang is like New, but start of this resource takes longer than a minute.
	// Stop must work. Nil leaves the clauses out which need it.
	Hang func(t *testing.T) agents.Request

	// Spawn is for an agent whose resources have processes. It makes a request as New does, calls start
	// with it, and sees to it that a process of the resource runs program, which never ends. Nil leaves
	// the clauses out which need it.
	Spawn func(t *testing.T, program string, start func(agents.Request))

	// Successor makes the agent that a restarted daemon would have. Nil is for an agent without a memory.
	Successor func(t *testing.T) agents.Agent

	// Bad are parameters that the agent must refuse, beyond the absence of
	// each required one (which the suite takes from the metadata).
	Bad []Bad

	// Lacks are parameters that are right, but not for this node: they name an
	// interface, a device or a program that is not here.
	Lacks []Bad

	// Waive leaves clauses out, by name, with the reason: for programs of others
	// that are run as they are.
	Waive map[string]string

	// EventWithin is how soon a [agents.Watcher] must notice a break; zero
	// means 3 s: a busy machine may need a while, and a watch that sees nothing
	// never tells.
	EventWithin time.Duration
}

// Bad is one set of parameters that an agent must refuse: with [agents.ErrConfigured]
// when no node could do otherwise, with [agents.ErrInstalled] when this one cannot.
type Bad struct {
	Names  string            // what the reason must mention: the parameter's name
	Params map[string]string // laid over the good ones; an empty value removes the parameter

	// Lasting is what [agents.Result] has to say of it: no other resource could bring what
	// the node lacks.
	Lasting bool
}

// clause is one promise of the contract.
type clause struct {
	name string
	test func(*testing.T, Subject)
}

// Test runs the whole contract against one agent, each clause as a subtest.
func Test(t *testing.T, s Subject) {
	t.Helper()
	if s.EventWithin == 0 {
		s.EventWithin = 3 * time.Second
	}
	before := goleak.IgnoreCurrent()
	for _, c := range []clause{
		{"metadata is present and consistent", metadataIsConsistent},
		{"starting a running resource succeeds", startTwice},
		{"stopping a stopped resource succeeds", stopTwice},
		{"stopping a resource that never ran succeeds", stopNeverStarted},
		{"monitor reports the actual state", monitorTellsTruth},
		{"an external failure is detected, and the resource can be restarted", brokenIsSeen},
		{"a stop kills all remaining processes, regardless of which process died first", stopLeavesNoProcess},
		{"a resource with leftover processes is not reported as stopped, and a start kills them", startEndsLeftovers},
		{"resources do not disturb each other", resourcesAreApart},
		{"a resource can be stopped after a cancelled start", abandonedStart},
		{"a hanging start returns immediately when cancelled, and a stop succeeds", abandonedHang},
		{"the timeout is honoured", timeoutHonoured},
		{"a timeout that is not positive is refused", timeoutMustBePositive},
		{"an unknown action is unsupported", unknownAction},
		{"errors name the invalid parameter", badParameters},
		{"a missing prerequisite is distinguished from a configuration error", whatANodeLacks},
		{"a resource that could never start is reported as stopped, and a stop succeeds", neverStarted},
		{"validating the parameters has no side effects", validateChangesNothing},
		{"parameters can be validated without access to a node", judgedWithoutANode},
		{"each failure reason is a single line of printable text", reasonsAreText},
		{"two resources do not claim the same object", ownsItsOwn},
		{"watch reports every failure promptly", watchNotices},
		{"watch returns when cancelled", watchEnds},
		{"the agent waits until a missing prerequisite appears", awaitsWhatIsLacking},
	} {
		t.Run(c.name, func(t *testing.T) {
			if why := s.Waive[c.name]; why != "" {
				t.Skip("left out: " + why)
			}
			c.test(t, s)
		})
	}
	t.Run("no goroutine is left behind", func(t *testing.T) {
		if c, ok := s.Agent.(io.Closer); ok {
			if err := c.Close(); err != nil {
				t.Errorf("close: %v", err)
			}
		}
		goleak.VerifyNone(t, before)
	})
}

// fresh makes a resource and sees to it that it is stopped when the test ends.
func (s Subject) fresh(t *testing.T) agents.Request {
	t.Helper()
	return s.tidied(t, s.New(t))
}

// hanging is fresh for a resource whose start hangs.
func (s Subject) hanging(t *testing.T) agents.Request {
	t.Helper()
	if s.Hang == nil {
		t.Skip("left out: the test subject cannot simulate a hang")
	}
	return s.tidied(t, s.Hang(t))
}

func (s Subject) tidied(t *testing.T, req agents.Request) agents.Request {
	t.Helper()
	if req.Resource == "" || req.Agent.Type == "" || req.Timeout <= 0 {
		t.Fatalf("the test subject's request must specify a resource, an agent and a timeout: %+v", req)
	}
	t.Cleanup(func() {
		if r := s.run(t, req, agents.Stop); r.Status != agents.Done || r.Code != agents.OK {
			t.Errorf("stop of %s at the end of the test: %s\n%s", req.Resource, r, r.Output)
		}
	})
	return req
}

// merged lays a bad set of parameters over good ones.
func (b Bad) merged(good map[string]string) map[string]string {
	params := maps.Clone(good)
	if params == nil {
		params = map[string]string{}
	}
	for k, v := range b.Params {
		if v == "" {
			delete(params, k)
		} else {
			params[k] = v
		}
	}
	return params
}
