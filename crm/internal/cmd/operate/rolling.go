package operate

import (
	"cmp"
	"context"
	"errors"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	rollingPoll = 200 * time.Millisecond
	backLimit   = 2 * time.Minute  // for a restarted instance to serve again, unless --wait says otherwise
	undoLimit   = 30 * time.Second // for the end of a drain or ban after Ctrl-C
	asideFor    = 3600             // seconds after which those end by themselves, should the command be killed
)

// rolling is a restart of a clone's instances in turn. It is made of ordinary changes, each judged when it is due.
// The exported fields are its result.
type rolling struct {
	*console.App `json:"-"`
	drainLimit   time.Duration
	undo         []func(context.Context) error // ends the drains and bans of the present turn

	Resource  string        `json:"resource"`
	Restarted []string      `json:"restarted"` // the nodes, in order
	Steps     []rollingStep `json:"steps"`
}

type rollingStep struct {
	Text   string       `json:"text"`
	Events []*api.Event `json:"events,omitempty"`
}

func restartRolling(ctx context.Context, a *console.App, name string, drainLimit time.Duration) error {
	r := &rolling{App: a, Resource: name, drainLimit: drainLimit, Restarted: []string{}}
	turns, err := r.plan(ctx)
	if err != nil {
		return err
	}
	if !signal.Ignored(syscall.SIGHUP) { // a terminal that goes away must leave no ban behind
		var stop func()
		ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP, syscall.SIGPIPE)
		defer stop()
	}
	began := time.Now()
	for _, t := range turns {
		if err = r.restart(ctx, t.node); ctx.Err() != nil {
			err = exit.Errorf(exit.Failure, "interrupted at the instance on %s: an operation in progress will continue", t.node)
		}
		if r.putBack(ctx); err != nil {
			a.Note("%d of %d instances are done, and the rest will not be restarted", len(r.Restarted), len(turns))
			break
		}
		r.Restarted = append(r.Restarted, t.node)
	}
	if a.Output == console.JSON {
		return cmp.Or(err, a.PrintJSON(r))
	} else if err != nil {
		return err
	}
	return a.Print("%s restarted in %s\n", plain.Count(len(turns), "instance"), console.Seconds(time.Since(began).Milliseconds()))
}

// restart takes one instance out of service, restarts it, and waits until it serves again.
func (r *rolling) restart(ctx context.Context, node string) error {
	t, err := r.relieve(ctx, node)
	if err != nil {
		return err
	}
	couldTakeOver := t.promoted || r.whyNoTakeover(ctx, node) == ""
	if err := r.change(ctx, r.Resource, "restart", api.ResourceRequest{Node: node}); err != nil {
		return err
	}
	err = r.await(ctx, r.Resource+" on "+node, func() string {
		if why := r.whyNotBack(ctx, node, t.drains); why != "" || !couldTakeOver {
			return why
		}
		return r.whyNoTakeover(ctx, node)
	})
	if err != nil {
		return err
	}
	if !r.putBack(ctx) {
		return exit.Errorf(exit.Failure, "%s on %s has restarted, but is not back in service", r.Resource, node)
	}
	for _, vs := range t.drains {
		if err := r.awaitRotation(ctx, vs, node); err != nil {
			return err
		}
	}
	return nil
}

// relieve takes the promoted role, the connections and the addresses from an instance. Earlier turns may have moved those.
func (r *rolling) relieve(ctx context.Context, node string) (t turn, err error) {
	look := func() (turn, error) {
		st, err := r.API().Status(ctx)
		if err != nil {
			return turn{}, err
		}
		return r.turnOf(ctx, st, node)
	}
	if t, err = look(); err == nil && t.promoted {
		if err = r.handOver(ctx, node); err != nil {
			return t, err
		}
		if t, err = look(); err == nil && t.promoted {
			err = exit.Errorf(exit.Failure, "the promoted role of %s is on %s again: see 'crm explain %[1]s'", r.Resource, node)
		}
		t.promoted = true
	}
	if err != nil {
		return t, err
	}
	if err := r.drain(ctx, t.drains, node); err != nil {
		return t, err
	}
	for _, name := range t.moves {
		r.undo = append(r.undo, func(ctx context.Context) error {
			return r.change(ctx, name, "clear", api.ResourceRequest{Node: node, Force: true})
		})
		if err := r.change(ctx, name, "ban", api.ResourceRequest{Node: node, For: asideFor}); err != nil {
			return t, err
		}
	}
	return t, nil
}

// handOver moves the promoted role away. After the restart of a synchronous replica the primary chooses one anew, and for a
// moment none may take over. A refusal has had no effect, so it is asked again.
func (r *rolling) handOver(ctx context.Context, node string) (err error) {
	waited := r.await(ctx, "a successor of "+node, func() string {
		err = r.change(ctx, r.Resource, "move", api.ResourceRequest{})
		if refusal, is := errors.AsType[*api.Error](err); is && (refusal.Kind == api.NotApplicable || refusal.Kind == api.Unsafe) {
			return refusal.Message
		}
		return ""
	})
	return cmp.Or(err, waited)
}

// drain returns when a server has no connections, or has had its time.
func (r *rolling) drain(ctx context.Context, virtual []string, server string) error {
	for _, vs := range virtual {
		r.undo = append(r.undo, func(ctx context.Context) error {
			return r.setServer(ctx, vs, server, "ready", api.ServerRequest{Force: true})
		})
		if err := r.setServer(ctx, vs, server, "drain", api.ServerRequest{For: asideFor, Force: r.Force}); err != nil {
			return err
		}
	}
	for end, told := time.Now().Add(r.drainLimit), false; len(virtual) > 0; {
		vs, s, err := confirmation(ctx, r.App, virtual[0], server)
		switch left := plain.Count(s.Connections, "connection"); {
		case err != nil:
			return err
		case notInForce(vs) != "":
			return exit.Errorf(exit.Failure, "the drain of %s in %s is not in effect: %s", server, vs.Resource, notInForce(vs))
		case s.Connections == 0:
			virtual = virtual[1:]
			continue
		case time.Now().After(end):
			r.Note("note: the restart closes %s of %s to %s; use --drain to wait longer than %s", left, vs.Resource, server, r.drainLimit)
			virtual = virtual[1:]
			continue
		case !told:
			told = true
			r.tell("  waiting for " + left + " to close")
		}
		console.Sleep(ctx, rollingPoll)
	}
	return nil
}

// putBack ends the bans and drains of a turn. It tries all, also after Ctrl-C.
func (r *rolling) putBack(ctx context.Context) (ok bool) {
	ok = true
	for _, undo := range slices.Backward(r.undo) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoLimit)
		if err := undo(ctx); err != nil {
			ok = false
			r.Note("note: a drain or ban may stay for an hour, see 'crm status': %v", err)
		}
		cancel()
	}
	r.undo = nil
	return ok
}

// whyNotBack says what keeps a restarted instance from serving, or is "".
func (r *rolling) whyNotBack(ctx context.Context, node string, virtual []string) string {
	st, err := r.API().Status(ctx)
	if err != nil {
		return err.Error()
	}
	if !slices.ContainsFunc(instancesOf(st, r.Resource), func(p policy.Placement) bool { return p.Node == node && lookup.Running(p) && !p.Failed }) {
		return "the instance is not running"
	}
	if slices.ContainsFunc(virtual, func(vs string) bool { return failsNow(ctx, r.App, api.VirtualServer{Resource: vs}, node) }) {
		return "the instance fails a check of its virtual server"
	}
	return r.failedCheck(ctx, node)
}

// failedCheck runs the resource's own checks, if it has any, and tells of one that fails on a node.
func (r *rolling) failedCheck(ctx context.Context, node string) string {
	results, _ := r.API().RunChecks(ctx, r.Resource)
	for _, c := range results {
		if c.Node == node && c.Result == api.CheckFailed {
			return "the instance fails its check (" + c.Asked + ": " + c.Answer + ")"
		}
	}
	return ""
}

// whyNoTakeover says why the promoted role could not go to a node now, or is "". The rules of a move know that.
func (r *rolling) whyNoTakeover(ctx context.Context, node string) string {
	st, err := r.API().Status(ctx)
	if err != nil {
		return err.Error()
	}
	if promoted := lookup.PromotedNodes(instancesOf(st, r.Resource)); len(promoted) == 0 || slices.Contains(promoted, node) {
		return ""
	}
	if _, err := r.API().Resource(api.Strictly(ctx), r.Resource, "move", api.ResourceRequest{Node: node}, true); err != nil {
		return err.Error()
	}
	return ""
}

// awaitRotation waits until a director sends connections to a server again, and the log says so: the next drain is judged by that.
func (r *rolling) awaitRotation(ctx context.Context, vs, server string) error {
	return r.await(ctx, "server "+server+" of "+vs, func() string {
		_, atDirector, err := findServer(ctx, r.App, vs, server)
		if err != nil {
			return err.Error()
		}
		st, err := r.API().Status(ctx)
		if err != nil {
			return err.Error()
		}
		good := func(s balance.ServerStatus) bool { return s.Name == server && s.State == balance.Good }
		logged := func(v api.VirtualServer) bool { return v.Resource == vs && slices.ContainsFunc(v.Servers, good) }
		if !good(atDirector) || !slices.ContainsFunc(st.VirtualServers, logged) {
			return "the server has not passed its checks"
		}
		return ""
	})
}

// await asks until nothing is in the way. It tells what is, if that takes a while.
func (r *rolling) await(ctx context.Context, what string, obstacle func() string) error {
	limit := cmp.Or(max(time.Duration(r.Wait), 0), backLimit)
	for began, told := time.Now(), false; ; {
		switch why := obstacle(); {
		case why == "":
			return nil
		case time.Since(began) > limit:
			return exit.Errorf(exit.Timeout, "%s is not ready after %s: %s", what, limit, why)
		case !told && time.Since(began) > 2*time.Second:
			told = true
			r.tell("  waiting for " + what + ": " + why)
		}
		if !console.Sleep(ctx, rollingPoll) {
			return ctx.Err()
		}
	}
}

// change makes one, and waits for its effect.
func (r *rolling) change(ctx context.Context, name, verb string, req api.ResourceRequest) error {
	req.Force = req.Force || r.Force
	c, err := r.API().Resource(ctx, name, verb, req, false)
	if err != nil || !c.Changed {
		return err
	}
	r.tell(c.Text)
	events, err := submit.AwaitStep(ctx, r.App, c)
	r.Steps = append(r.Steps, rollingStep{c.Text, events})
	return err
}

func (r *rolling) setServer(ctx context.Context, vs, server, verb string, req api.ServerRequest) error {
	c, err := r.API().SetServer(ctx, vs, server, verb, req)
	if err == nil && c.Changed {
		r.tell(c.Text)
		r.Steps = append(r.Steps, rollingStep{Text: c.Text})
	}
	return err
}

func (r *rolling) tell(line string) {
	if r.Output == console.Text {
		_ = r.Print("%s\n", line) // the restart matters more than a lost line
	}
}
