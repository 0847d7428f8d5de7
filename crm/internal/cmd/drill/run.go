package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	pollInterval     = 250 * time.Millisecond
	progressInterval = 10 * time.Second
	requestLimit     = time.Minute // for a change that an interrupt must not cancel
	answerLimit      = time.Minute // for a started service to answer; the default grace period of a check
)

// run executes the steps until one fails, and then removes the drill's rules.
func (d *drill) run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, d.release(ctx)) }()
	todo := lists.Filter(d.steps, func(s *step) bool { return s.Result == notRun })
	for i, s := range todo {
		d.app.Note("[%d/%d] %s", i+1, len(todo), s)
		s.Result = passed
		switch err := d.execute(ctx, s); {
		case ctx.Err() != nil:
			s.Result = interrupted
			return errors.New("the drill was interrupted; an action that has begun still finishes: see 'crm status'")
		case err != nil:
			s.Result, s.Reason = failed, err.Error()
			return fmt.Errorf("the drill failed to %s: %w", s, err)
		}
	}
	return nil
}

func (d *drill) execute(ctx context.Context, s *step) error {
	ctx, cancel := context.WithTimeout(ctx, d.timeout)
	defer cancel()
	if s.Action == query {
		return d.queryDevices(ctx, s.Node)
	}
	before, plan, err := d.prepare(ctx, s)
	if err != nil || s.Result == unneeded {
		return err
	}
	probes, err := d.startProbes(ctx, s, before, plan)
	if err != nil {
		return err
	}
	defer func() { s.Outages = lists.Map(probes, (*probe).stop) }()
	if err := d.change(ctx, s, before); err != nil {
		return err
	}
	if err := d.verify(ctx, s, before, plan, probes); err != nil {
		if s.Action == move && !s.Returns && !errors.Is(ctx.Err(), context.Canceled) {
			d.moveBack(ctx, s.Resource, d.home(before.Placement, s.Resource))
		}
		return err
	}
	if s.Returns {
		if err := d.release(ctx); err != nil {
			return err
		}
		return d.verify(ctx, s, before, plan, probes)
	}
	return nil
}

func (d *drill) queryDevices(ctx context.Context, node string) error {
	test, err := d.client.TestFencing(ctx, node)
	if err != nil || test.OK {
		return err
	}
	var problems []string
	for _, n := range test.Nodes {
		problems = append(problems, n.Problems...)
		for _, device := range n.Devices {
			if !device.OK {
				problems = append(problems, device.Device+": "+device.Text)
			}
		}
	}
	slices.Sort(problems)
	return errors.New(strings.Join(append(slices.Compact(problems), "see 'crm fence test "+node+"'"), "; "))
}

// prepare waits until the daemon would accept a step. For example, a replica may still be catching up.
func (d *drill) prepare(ctx context.Context, s *step) (before *api.Status, plan *api.Plan, err error) {
	err = d.await(ctx, func(now *api.Status) (string, error) {
		if before = now; now.Config.Version != d.initial.Config.Version {
			return "", errors.New("the configuration has changed since the drill was planned")
		}
		if why := whyUnrecovered(d.initial, now); why != "" {
			return why, nil
		}
		if s.Action == move && d.home(now.Placement, s.Resource) == s.Node {
			s.Result = unneeded
		} else if plan, err = d.preview(ctx, s); err != nil {
			return withoutForce(err), nil
		}
		return "", nil
	})
	return before, plan, err
}

// preview returns the plan of a step, or the daemon's refusal.
func (d *drill) preview(ctx context.Context, s *step) (*api.Plan, error) {
	c, err := d.request(api.Strictly(ctx), s, true)
	if err != nil {
		return nil, err
	}
	plan := cmp.Or(c.Plan, &api.Plan{})
	if refusals := plan.Findings.Refusals(); len(refusals) > 0 {
		return nil, apitypes.Refuse(api.Unsafe, refusals...)
	}
	if s.Action == fence { // the dry run of a standby shows where the node's resources will recover
		if c, err = d.client.Node(ctx, s.Node, "standby", api.NodeRequest{Force: true}, true); err != nil {
			return nil, err
		}
		plan = cmp.Or(c.Plan, plan)
	}
	return plan, nil
}

func (d *drill) request(ctx context.Context, s *step, dry bool) (*api.Change, error) {
	switch {
	case s.Action == fence:
		return d.client.Node(ctx, s.Node, "fence", api.NodeRequest{Reason: "a drill"}, dry)
	case s.Returns: // the rule expires even if this process is killed
		return d.client.Resource(ctx, s.Resource, "prefer", api.ResourceRequest{Node: s.Node, Score: "INFINITY", For: int64(d.timeout.Seconds())}, dry)
	}
	return d.client.Resource(ctx, s.Resource, "move", api.ResourceRequest{Node: s.Node}, dry)
}

// submit makes a step's change. An interrupt does not cancel the request, which could otherwise take effect after release.
func (d *drill) submit(ctx context.Context, s *step) (*api.Change, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestLimit)
	defer cancel()
	if s.Action == move && !slices.Contains(d.moved, s) {
		d.moved = append(d.moved, s)
	}
	return d.request(ctx, s, false)
}

// change makes a step's change, and waits until the resource has arrived or the node has rejoined.
func (d *drill) change(ctx context.Context, s *step, before *api.Status) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	// A replica may have become degraded for a moment since the step was prepared.
	if err := d.await(ctx, func(*api.Status) (string, error) {
		_, err := d.submit(ctx, s)
		if refusal, ok := errors.AsType[*api.Error](err); ok && refusal.Kind == api.Unsafe {
			return withoutForce(err), nil
		}
		return "", err
	}); err != nil {
		return errors.New(withoutForce(err))
	}
	return d.watch(ctx, s, before, func(now *api.Status) string {
		switch {
		case whyBusy(now) != "":
			return whyBusy(now)
		case s.Action == fence && nodeIn(now, s.Node).Boot == nodeIn(before, s.Node).Boot:
			return s.Node + " has not rebooted and rejoined"
		case s.Action == move && d.home(now.Placement, s.Resource) != s.Node:
			return s.Resource + " has not arrived on " + s.Node
		}
		return ""
	})
}

// verify waits until the services that a step has moved answer, and the cluster has recovered.
func (d *drill) verify(ctx context.Context, s *step, before *api.Status, plan *api.Plan, probes []*probe) error {
	if err := d.watch(ctx, s, before, whyBusy); err != nil {
		return err
	}
	since := time.Now()
	short, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	err := d.watch(short, s, before, func(now *api.Status) (why string) {
		for _, p := range probes {
			why = cmp.Or(why, p.whySilent(short, since, now, d.home(now.Placement, p.resource)))
		}
		return cmp.Or(why, d.whyChecksFail(short, plan))
	})
	if err != nil {
		return err
	}
	return d.watch(ctx, s, before, func(now *api.Status) string { return whyUnrecovered(d.initial, now) })
}

// moveBack ends the outage of a service that has started on a node but does not work there.
func (d *drill) moveBack(ctx context.Context, resource, node string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestLimit)
	defer cancel()
	d.app.Note("moving %s back to %s", resource, node)
	c, err := d.submit(ctx, &step{Action: move, Resource: resource, Node: node})
	if err == nil {
		_, err = d.client.Wait(ctx, c, 0, func(*api.Event) {})
	}
	if err != nil {
		d.app.Note("%v", err)
	}
}

// release removes the rules of the drill's moves, even after an interrupt. If an earlier move held a resource on a
// node, and the drill has taken it back there, that hold stays.
func (d *drill) release(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestLimit)
	defer cancel()
	var errs []error
	for _, s := range d.moved {
		if !s.Returns && d.state.Settings.Moves[s.Resource].Node == s.Node {
			continue
		}
		if _, err := d.client.Resource(ctx, s.Resource, "clear", api.ResourceRequest{Node: s.Node}, false); err != nil {
			errs = append(errs, fmt.Errorf("a rule may remain; run 'crm resource clear %s --node %s': %w", s.Resource, s.Node, err))
		}
	}
	d.moved = nil
	return errors.Join(errs...)
}

// watch is await during a step: it ends as soon as something fails.
func (d *drill) watch(ctx context.Context, s *step, before *api.Status, whyWait func(*api.Status) string) error {
	return d.await(ctx, func(now *api.Status) (string, error) {
		if why := whyFailed(s, before, now); why != "" {
			return "", errors.New(why)
		}
		return whyWait(now), nil
	})
}

// await polls the status until there is no reason to wait. It prints the reason at intervals.
func (d *drill) await(ctx context.Context, whyWait func(*api.Status) (string, error)) error {
	last, told := "the daemon does not answer", time.Now()
	for {
		var why string
		if now, err := d.client.Status(ctx); err != nil {
			why = err.Error()
		} else if why, err = whyWait(now); why == "" {
			return err
		}
		if sleep.For(ctx, pollInterval) != nil { // the latest reason may only be the cancellation
			return errors.New("timed out: " + last)
		}
		if last = why; time.Since(told) > progressInterval {
			d.app.Note("  waiting: %s", why)
			told = time.Now()
		}
	}
}
