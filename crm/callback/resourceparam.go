package callback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// get prints an amount, a meta-attribute or a parameter. One that is not set is no error:
// agents look at the text.
func (r *resourceCall) get(ctx context.Context, what string) error {
	value, err := r.valueOf(ctx, what)
	if errors.Is(err, missing{}) {
		fmt.Fprintf(r.errs, "Attribute '%s' not found for '%s'\n", what, r.resource)
		return nil
	}
	if err == nil {
		fmt.Fprintln(r.out, value)
	}
	return err
}

func (r *resourceCall) valueOf(ctx context.Context, what string) (string, error) {
	name, err := r.name()
	if err != nil {
		return "", err
	}
	if r.utilization {
		got, err := r.daemon.Attribute(ctx, api.Attribute{Name: what, Utilization: true, Resource: name})
		if err != nil {
			return "", err
		}
		if got.Value == nil {
			return "", missing{}
		}
		return *got.Value, nil
	}
	read := r.daemon.State
	if r.meta { // no parameter is needed
		read = r.daemon.StateAsAllowed
	}
	all, err := read(ctx)
	if err != nil {
		return "", err
	}
	view := static.Read(all.Effective(time.Now()))
	rsc := view.Resource(name)
	if rsc == nil {
		return "", &api.Error{Kind: api.NoSuch, Message: "there is no resource " + name}
	}
	value := view.Param(rsc, what)
	if r.meta {
		value = view.Meta(rsc, what)
	}
	if value.Mentioned() {
		return value.Any(), nil
	}
	return "", missing{}
}

func (r *resourceCall) set(ctx context.Context, what string) error {
	if !r.flags.Changed("parameter-value") {
		return usage("specify a value with --parameter-value")
	}
	return r.store(ctx, what, &r.value)
}

func (r *resourceCall) remove(ctx context.Context, what string) error { return r.store(ctx, what, nil) }

// store sets a value, or with nil removes it. Amounts, and the meta-attributes that operators
// set, are kept beside the configuration's text; all else changes that text.
func (r *resourceCall) store(ctx context.Context, what string, value *string) error {
	name, err := r.name()
	if err != nil {
		return err
	}
	if r.utilization {
		return r.call.set(ctx, api.Attribute{Name: what, Value: value, Utilization: true, Resource: name})
	}
	text, edit := "", []string{"delete", what}
	if value != nil {
		text, edit = *value, []string{"set", "--", what, *value}
	}
	if !r.meta {
		return r.configure(ctx, "resource", "param", edit...)
	}
	verb, off, err := OperatorVerb(what, text)
	switch {
	case err != nil:
		return err
	case verb == "":
		return r.configure(ctx, "resource", "meta", edit...)
	case off:
		return r.endMaintenance(ctx, name)
	}
	return r.change(ctx, verb, api.ResourceRequest{})
}

// endMaintenance ends the setting. A maintenance that the text has begun is left to crm.
func (r *resourceCall) endMaintenance(ctx context.Context, name string) error {
	all, err := r.daemon.State(ctx)
	if err != nil {
		return err
	}
	for part := range state.Descendants(state.FindResource(all.Config.Policy, name)) {
		if policy.IsTrue(meta(state.FindResource(all.Config.Policy, part), "maintenance")) {
			return r.configure(ctx, "resource", "maintenance", "off")
		}
	}
	return r.change(ctx, "maintenance", api.ResourceRequest{Off: true})
}

// OperatorVerb is the verb of 'crm resource' that does what a meta-attribute asks for; "" if the
// attribute belongs in the configuration. An empty value removes it.
func OperatorVerb(name, value string) (verb string, off bool, err error) {
	switch name {
	case "target-role":
		verb = map[string]string{
			"": "start", "started": "start", "stopped": "stop", "promoted": "promote", "master": "promote", "unpromoted": "demote", "slave": "demote",
		}[strings.ToLower(value)]
		if verb == "" {
			err = usage("target-role must be Started, Stopped, Promoted or Unpromoted, not '" + value + "'")
		}
		return verb, false, err
	case "is-managed":
		on, err := boolean(name, cmp.Or(value, "true"))
		return map[bool]string{true: "manage", false: "unmanage"}[on], false, err
	case "maintenance":
		on, err := boolean(name, cmp.Or(value, "false"))
		return "maintenance", !on, err
	}
	return "", false, nil
}
