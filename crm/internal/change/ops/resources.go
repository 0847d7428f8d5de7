package ops

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Resource changes what operators want of a resource. The name "-" with the verb cleanup stands for all resources.
func (r *Request) Resource(name, verb string, req apitypes.ResourceRequest) (*apitypes.Change, error) {
	if err := resourceFields.Check(verb, req); err != nil {
		return nil, err
	}
	if verb == "cleanup" {
		return r.cleanup(name, req)
	}
	st := r.Backend.State()
	c, rsc := st.Config.Policy, state.FindResource(st.Config.Policy, name)
	switch {
	case rsc == nil && state.FindResource(st.InForce(), name) != nil:
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s was removed from the configuration, and is about to stop", name)
	case rsc == nil:
		return nil, backend.NoResource(st, name)
	case (verb == "promote" || verb == "demote") && !lookup.Promotable(c, name):
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s is not promotable: only a clone with 'promotable {}' has instances that can be promoted", name)
	}
	set := func(verb guard.Verbs, text, already string, set state.SetResource) (*apitypes.Change, error) {
		set.Resource = name
		ch := OfResource(verb, name, req, name+" "+text, state.Command{SetResource: &set})
		ch.Already = already
		return r.Submit(ch)
	}
	switch verb {
	case "start":
		role := Override(c, rsc, "target-role", "Started", func(v string) bool { return strings.EqualFold(v, "Started") })
		answer, err := set(guard.Start, "will run", "", state.SetResource{TargetRole: role})
		if err == nil {
			answer.StillStopped = health.StoppedAround(r.Backend.State(), rsc)
		}
		return answer, err
	case "stop":
		return set(guard.Stop, "will stop", "", state.SetResource{TargetRole: new("Stopped")})
	case "promote":
		return set(guard.Promote, "will be promoted", "", state.SetResource{TargetRole: new("Promoted")})
	case "demote":
		return set(guard.Promote, "will be demoted", "", state.SetResource{TargetRole: new("Unpromoted")})
	case "maintenance":
		if req.Off {
			return set(guard.Release, "leaves maintenance", name+" was not put into maintenance by a command"+nothingChanges, state.SetResource{Maintenance: new("")})
		}
		return set(guard.Hold, "goes to maintenance", name+" is in maintenance already"+nothingChanges, state.SetResource{Maintenance: new("true")})
	case "manage":
		return set(guard.Manage, "is managed", "", state.SetResource{Managed: Override(c, rsc, "is-managed", "true", policy.IsTrue)})
	case "unmanage":
		return set(guard.Hold, "is not managed", "", state.SetResource{Managed: new("false")})
	case "restart":
		return r.restart(name, req)
	case "move":
		return r.move(name, req)
	case "ban", "prefer":
		return r.rule(name, verb, req)
	case "clear":
		return r.clear(name, req)
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "unknown action %q for a resource", verb)
}

func OfResource(verb guard.Verbs, name string, req apitypes.ResourceRequest, text string, commands ...state.Command) Change {
	ch := Change{Intent: guard.Intent{Verb: verb, Resource: name, Force: req.Force}, Commands: commands, Object: name, Text: text}
	if req.Node != "" {
		ch.Nodes = []string{req.Node}
	}
	return ch
}

// Override is the setting that gives a resource's meta-attribute a value. It is empty if the configuration says nothing else.
func Override(c *policy.Config, r *policy.Resource, name, value string, agrees func(string) bool) *string {
	for _, written := range static.WrittenValues(metaAround(c, r), name) {
		if !agrees(written) {
			return &value
		}
	}
	return new("")
}

// metaAround are all meta-attributes of the text that can hold a resource back:
// its own, those of what it is a member of, of their templates, and the defaults.
func metaAround(c *policy.Config, r *policy.Resource) []policy.NVSet {
	sets := slices.Clone(c.ResourceDefaults)
	for _, related := range lookup.Relatives(c, r) {
		sets = append(sets, static.Expanded(related, c).Meta...)
	}
	return sets
}

func (r *Request) cleanup(name string, req apitypes.ResourceRequest) (*apitypes.Change, error) {
	where := ""
	if req.Node != "" {
		where = " on " + req.Node
	}
	text := "the failures of " + name + where + " were cleared"
	switch all := name == "-"; {
	case all && req.Forget:
		text = "the history of all resources" + where + " was cleared: they will be probed again"
	case all:
		text = "all failures" + where + " were cleared"
	case req.Forget:
		text = "the history of " + name + where + " was cleared: it will be probed again"
	}
	if name == "-" {
		name = ""
	}
	c := &state.Cleanup{Resource: name, Node: req.Node, Operation: req.Operation, Forget: req.Forget, Look: true}
	ch := OfResource(guard.Cleanup, name, req, text, state.Command{Cleanup: c})
	ch.Already = "no failures of " + cmp.Or(name, "any resource") + " on " + cmp.Or(req.Node, "any node") + " are left to clear" + nothingChanges
	if req.Forget {
		ch.Verb, ch.Carry = guard.Refresh, func(propose func() (*apitypes.Change, error)) (*apitypes.Change, error) { return r.refresh(c, propose) }
	}
	return r.Submit(ch)
}

// restart has a resource stopped and started again where it is.
func (r *Request) restart(name string, req apitypes.ResourceRequest) (*apitypes.Change, error) {
	if req.Rolling != nil {
		return r.restartRolling(name, req)
	}
	if !r.Backend.Cluster().Quorum {
		return nil, apitypes.Errorf(apitypes.NoQuorum, "%s cannot be restarted now: this node has no quorum", name)
	}
	switch where := r.activeOn(name); {
	case len(where) == 0:
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s is not running: start it with 'crm resource start %s'", name, name)
	case req.Node != "" && r.Backend.State().Nodes[req.Node] == nil:
		return nil, backend.NoNode(r.Backend, req.Node)
	case req.Node != "" && !slices.Contains(where, req.Node):
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s is not running on %s; it is running on %s", name, req.Node, strings.Join(where, ", "))
	}
	cmd := state.Command{Restart: &state.Restart{Resource: name, Node: req.Node}}
	ch := OfResource(guard.Restart, name, req, cmd.Restart.String()+" restarts", cmd)
	if req.Node == "" && cmd.TooNew(r.Backend.Cluster().Format) != nil {
		ch.Carry = func(func() (*apitypes.Change, error)) (*apitypes.Change, error) { return r.stopAndStart(name) }
	}
	return r.Submit(ch)
}

// StopLimit bounds how long stopAndStart waits for the resource to stop.
const StopLimit = 30 * time.Minute

// stopAndStart is restart while members with an older program do not know that command: it
// keeps the resource stopped, waits until it and what depends on it have stopped, and gives
// it back the role that it was asked to have. It goes on when the client goes away, so that
// nothing is left stopped by accident.
func (r *Request) stopAndStart(name string) (*apitypes.Change, error) {
	stopped, before := "Stopped", r.Backend.State().Settings.Resources[name].TargetRole
	stop := state.Command{By: r.By, SetResource: &state.SetResource{Resource: name, TargetRole: &stopped}}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Ctx), StopLimit)
	defer cancel()
	first, err := r.Propose(ctx, stop, nil, name, name+" is stopping for a restart")
	if err != nil {
		return nil, err
	}
	stoppedAll := r.AwaitStop(ctx, first.Index, name)
	again := state.Command{By: stop.By, SetResource: &state.SetResource{Resource: name, TargetRole: &before}}
	markOnce(r.Ctx, &again, name, name+" restarts")
	second, err := r.Propose(context.WithoutCancel(ctx), again, nil, name, name+" starts again")
	if err != nil {
		return nil, apitypes.Errorf(apitypes.AsError(err).Kind, "%s was stopped, but could not be started again: %v; run 'crm resource start %s'", name, err, name)
	}
	if !stoppedAll {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s could not be stopped: see 'crm status'", name)
	}
	second.Index, second.Text = first.Index, name+" restarts"
	return second, nil
}

// AwaitStop says whether the resource has stopped everywhere.
func (s *Service) AwaitStop(ctx context.Context, index uint64, name string) bool {
	ok := false
	s.Wait(ctx, index, name, func(e apitypes.Event) error {
		ok = ok || e.Final != nil && e.Final.Result != apitypes.StillWorking
		return nil
	})
	return ok && len(s.activeOn(name)) == 0
}

// The verbs on a resource share one type of body, and so do those on a node. A field that a verb
// ignored would widen the request: "stop" with a node would stop all instances of a clone.
var (
	resourceFields = VerbFields{
		"start": nil, "stop": nil, "promote": nil, "demote": nil, "manage": nil, "unmanage": nil,
		"maintenance": {"off"},
		"restart":     {"node", "rolling"},
		"move":        {"node"},
		"ban":         {"node", "for"},
		"prefer":      {"node", "for", "score"},
		"clear":       {"node"},
		"cleanup":     {"node", "operation", "forget"},
	}
	nodeFields = VerbFields{
		"maintenance": nil, "ready": nil, "online": nil,
		"standby":     {"until-reboot"},
		"fence":       {"reason", "off", "accept-halt"},
		"confirm-off": {"typed", "forced", "accept-loss"},
	}
)

// VerbFields are the fields of the body that each verb reads. All take "force", since any rule may judge them.
type VerbFields map[string][]string

// Check refuses a field that the verb would ignore. An empty one asks for nothing and passes, as
// generated clients send those. An unknown verb is left to the handler.
func (f VerbFields) Check(verb string, req any) error {
	taken, known := f[verb]
	if !known {
		return nil
	}
	text, err := json.Marshal(req) // leaves out what is empty
	if err != nil {
		return err
	}
	var given map[string]json.RawMessage
	if err := json.Unmarshal(text, &given); err != nil {
		return err
	}
	for _, field := range mapkeys.Sorted(given) {
		if field != "force" && !slices.Contains(taken, field) {
			return apitypes.Errorf(apitypes.BadRequest, "%s does not accept the field %q, so nothing was done: that field is for %s", verb, field, strings.Join(f.verbsWith(field), ", "))
		}
	}
	return nil
}

func (f VerbFields) verbsWith(field string) []string {
	return slices.DeleteFunc(mapkeys.Sorted(f), func(verb string) bool { return !slices.Contains(f[verb], field) })
}
