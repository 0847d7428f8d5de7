package callback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// resourceCall is what a command line of crm_resource asks for.
type resourceCall struct {
	*call
	resource, node, lifetime, value string
	operation, interval, timeout    string
	quiet, meta, utilization        bool
	expired, promoted               bool

	// verbs answer the flags that are commands, given their values.
	verbs map[string]func(context.Context, string) error
}

// crmResource is crm_resource(8): where resources are, what was done to them, their values, and
// an operator's bans.
func crmResource(ctx context.Context, c *call) error {
	r := &resourceCall{call: c, verbs: map[string]func(context.Context, string) error{}}
	r.declareOptions()
	r.declareChanges()
	r.declareQueries()
	if err := c.parse(); err != nil {
		return err
	}
	verb, err := c.oneOf(slices.Sorted(maps.Keys(r.verbs))...)
	if err != nil {
		return err
	}
	verb = cmp.Or(verb, "list")
	limit := answerLimit
	if !c.byAgent() && slices.Contains([]string{"wait", "restart", "set-parameter", "delete-parameter", "delete", "clear"}, verb) || strings.HasPrefix(verb, "force-") {
		if limit, err = fencing.ParseDuration(r.timeout); err != nil || limit <= 0 {
			return usage("the timeout " + r.timeout + " is not a duration such as 90s")
		}
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return r.verbs[verb](ctx, c.flags.Lookup(verb).Value.String())
}

func (r *resourceCall) declareOptions() {
	f := r.flags
	f.StringVarP(&r.resource, "resource", "r", "", "the resource")
	f.StringVarP(&r.node, "node", "N", "", "the node")
	f.StringVarP(&r.lifetime, "lifetime", "u", "", "how long a ban or a move lasts")
	f.StringVarP(&r.value, "parameter-value", "v", "", "the value to set")
	f.StringVarP(&r.operation, "operation", "n", "", "with --cleanup: clear only failures of this operation")
	f.StringVarP(&r.interval, "interval", "I", "0", "the interval of the operation")
	f.StringVarP(&r.timeout, "timeout", "T", "30m", "how long --wait, --restart and --force-… may take")
	f.BoolVarP(&r.quiet, "quiet", "Q", false, "print only the result")
	f.BoolVarP(&r.meta, "meta", "m", false, "use a meta-attribute instead of a parameter")
	f.BoolVarP(&r.utilization, "utilization", "z", false, "use a utilization attribute instead of a parameter")
	f.BoolVarP(&r.expired, "expired", "e", false, "with --clear: clear only expired bans and moves (Holdfast already removes these automatically)")
	r.needless("there are no confirmation prompts; to override a safety check, run the equivalent crm command with -F", "force f")
	r.needless("names are unique", "resource-type t=")
	f.BoolVar(&r.promoted, "promoted", false, "with --move or --ban: apply only to the promoted role")
	f.BoolVar(&r.promoted, "master", false, "the older name of --promoted")
	r.replaced("use 'crm resource restart' to restart a resource, or 'crm plan --if' to simulate a failure", "fail F")
	r.replaced("'crm plan FILE' shows whether a change restarts a resource", "digests")
	r.replaced("use 'crm configure edit' to change individual attribute sets, or several resources together", "set-name s=", "nvpair i=", "recursive")
	r.replaced("'crm ra info AGENT' describes an agent", "show-metadata=")
	r.replaced("'crm validate FILE' and 'crm resource debug validate-all' check parameters", "validate", "class=", "agent=", "provider=", "option=")
}

// verb adds a flag that is a command, and takes no value.
func (r *resourceCall) verb(spec, help string, do func(context.Context) error) {
	r.verbs[r.declare(spec, help).Name] = func(ctx context.Context, _ string) error { return do(ctx) }
}

func (r *resourceCall) declareChanges() {
	r.verb("ban B", "ban the resource from a node", func(ctx context.Context) error { return r.rule(ctx, "ban") })
	r.verb("move M", "move the resource to a node, or away from its current node", func(ctx context.Context) error { return r.rule(ctx, "move") })
	r.verb("clear U", "remove bans and moves", r.clear)
	r.verb("cleanup C", "clear the resource's failures", func(ctx context.Context) error { return r.cleanup(ctx, false) })
	r.verb("refresh R", "clear the resource's history, and probe it again", func(ctx context.Context) error { return r.cleanup(ctx, true) })
	r.verb("reprobe P", "the older name of --refresh", func(ctx context.Context) error { return r.cleanup(ctx, true) })
	r.verb("restart", "restart the resource on its current node", r.restart)
	r.verb("delete D", "remove the resource from the configuration", func(ctx context.Context) error { return r.configure(ctx, "configure", "delete") })
	r.verb("wait", "wait until the cluster has nothing left to do", r.settle)
	for flag, action := range map[string]string{"start": "start", "stop": "stop", "promote": "promote", "demote": "demote", "check": "monitor"} {
		r.verb("force-"+flag, "the same as 'crm resource debug "+action+"'", func(ctx context.Context) error {
			return r.about(ctx, "resource", "debug", action)
		})
	}
	r.verbs[r.declare("set-parameter p=", "set a parameter, a meta-attribute (with --meta) or a utilization attribute (with --utilization)").Name] = r.set
	r.verbs[r.declare("delete-parameter d=", "delete a parameter, a meta-attribute (with --meta) or a utilization attribute (with --utilization)").Name] = r.remove
}

// about prints what a crm command says of the resource.
func (r *resourceCall) about(ctx context.Context, words ...string) error {
	name, err := r.name()
	if err != nil {
		return err
	}
	return r.showBy(ctx, append(words, name)...)
}

// configure changes the resource in the configuration's text, which no agent may.
func (r *resourceCall) configure(ctx context.Context, noun, verb string, more ...string) error {
	name, err := r.name()
	if err != nil {
		return err
	}
	if r.byAgent() {
		return usage("this setting is part of the configuration: use 'crm configure edit " + name + "'")
	}
	return r.changeBy(ctx, append([]string{noun, verb, name}, more...)...)
}

func (r *resourceCall) clear(ctx context.Context) error {
	if r.expired {
		_, err := r.members(ctx)
		return err
	}
	if r.byAgent() {
		return r.change(ctx, "clear", api.ResourceRequest{Node: r.node})
	}
	return r.configure(ctx, "resource", "clear", "--node="+r.node) // it also deletes imported bans
}

func (r *resourceCall) cleanup(ctx context.Context, forget bool) error {
	operation, err := operationKey(r.operation, r.interval)
	if err != nil {
		return err
	}
	return r.change(ctx, "cleanup", api.ResourceRequest{Node: r.node, Operation: operation, Forget: forget})
}

// restart waits for the start, unless an agent calls.
func (r *resourceCall) restart(ctx context.Context) error {
	if r.byAgent() {
		return r.change(ctx, "restart", api.ResourceRequest{})
	}
	if r.node != "" {
		return usage("this command restarts all instances together: to restart on one node, use --ban and then --clear")
	}
	r.wait = "--wait"
	err := r.configure(ctx, "resource", "restart")
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%s has not restarted yet: %w", r.resource, ctx.Err())
	}
	return err
}

// settle waits until nothing is under way and nothing is planned.
func (c *call) settle(ctx context.Context) error {
	idle := errors.New("idle")
	err := c.daemon.Watch(ctx, 0, func(st *api.Status) error {
		busy := slices.ContainsFunc(st.Pending, func(o api.Operation) bool { return o.Interval == 0 }) ||
			slices.ContainsFunc(st.Next, func(a policy.Action) bool { return a.Kind != policy.PseudoAction && a.IntervalMS == 0 })
		if busy || len(st.Fencing) > 0 {
			return nil
		}
		return idle
	})
	switch {
	case errors.Is(err, idle):
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("the cluster still has actions in progress (see 'crm status'): %w", ctx.Err())
	case err == nil:
		return &api.Error{Kind: api.NotConnected, Message: "the daemon exited before the cluster had finished its actions"}
	}
	return err
}

// name is the resource as the configuration has it: an agent may say "db:0".
func (r *resourceCall) name() (string, error) {
	if r.resource == "" {
		return "", usage("specify a resource with --resource")
	}
	return state.BaseName(r.resource), nil
}

func (r *resourceCall) change(ctx context.Context, verb string, req api.ResourceRequest) error {
	if r.resource == "" && verb == "cleanup" {
		r.resource = "-" // all
	}
	name, err := r.name()
	if err != nil {
		return err
	}
	_, err = r.daemon.Resource(ctx, name, verb, req, false)
	return err
}

// rule bans a resource from a node, or moves it. What an agent bans is a part of a clone, and
// the ban counts for the clone.
func (r *resourceCall) rule(ctx context.Context, verb string) error {
	if r.promoted {
		return r.rulePromoted(ctx, verb)
	}
	req := api.ResourceRequest{Node: r.node}
	if r.lifetime != "" {
		limit, err := fencing.ParseDuration(r.lifetime)
		if err != nil || limit <= 0 {
			return usage("the lifetime " + r.lifetime + " is not a duration such as PT5M")
		}
		req.For = int64(limit.Seconds())
	}
	if verb == "move" && r.node == "" {
		verb = "ban" // from where it is
	}
	if verb == "move" && req.For > 0 {
		verb, req.Score = "prefer", "INFINITY" // a move leaves nothing that could last
	}
	name, err := r.name()
	if err != nil {
		return err
	}
	st, err := r.daemon.Status(ctx)
	if err != nil {
		return err
	}
	r.resource = whole(st.Shape, name)
	if err := r.change(ctx, verb, req); err != nil {
		return err
	}
	if !r.quiet && verb != "move" && req.For == 0 {
		fmt.Fprintf(r.errs, "WARNING: this constraint remains until you run 'crm resource clear %s'\n", r.resource)
	}
	return nil
}

// rulePromoted moves or bans the promoted role alone. A move leaves no rule, with or without a node.
func (r *resourceCall) rulePromoted(ctx context.Context, verb string) error {
	name, err := r.name()
	switch {
	case err != nil:
		return err
	case verb == "ban":
		return r.banPromoted(ctx, name, r.node, r.lifetime)
	case r.lifetime != "":
		return usage("omit the lifetime when moving the promoted role: the move leaves no constraint behind")
	}
	return r.change(ctx, "move", api.ResourceRequest{Node: r.node})
}

// whole is the clone or bundle that a resource is part of, or else the resource.
func whole(c *policy.Config, name string) string {
	for i := range c.Resources {
		top := &c.Resources[i]
		if (top.Kind == policy.Clone || top.Kind == policy.Bundle) && state.Descendants(top)[name] {
			return top.ID
		}
	}
	return name
}
