package callback

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// update changes parameters, operations and meta-attributes in one commit. The meta-attributes
// that operators set become the commands that say the same.
func (p *pcsCall) update(ctx context.Context) error {
	v, err := p.ask(ctx)
	if err != nil {
		return err
	}
	if _, err := resourceOf(v.Status, p.words[0]); err != nil {
		return err
	}
	r := state.FindResource(v.state.Config.Policy, p.words[0])
	if r == nil {
		return usage(p.words[0] + " is being removed")
	}
	words := p.words[1:]
	if strings.HasSuffix(p.command, " meta") || r.Kind == policy.Clone && words[0] != "meta" {
		words = append([]string{"meta"}, words...)
	}
	commands, orders, err := updates(r, words)
	if err != nil {
		return err
	}
	return p.commitWith(ctx, commands, orders)
}

// inTurn orders the pieces of one update. pcs applies them as one change, but here the cluster may act between them. So
// restrictions come first and permissions last: then the cluster does nothing that the whole change does not ask for.
var inTurn = []string{"unmanage", "maintenance on", "stop", "demote", "commit", "start", "promote", "manage", "maintenance off"}

func turnOf(order []string) int {
	return slices.Index(inTurn, strings.Join(slices.Concat(order[1:2], order[3:]), " "))
}

// commitWith commits commands of 'crm configure', and gives orders of 'crm resource' around that.
func (p *pcsCall) commitWith(ctx context.Context, commands, orders [][]string) error {
	slices.SortStableFunc(orders, func(a, b []string) int { return turnOf(a) - turnOf(b) })
	early := len(kept(orders, func(order []string) bool { return turnOf(order) < slices.Index(inTurn, "commit") }))
	if early > 0 && commands != nil {
		if err := p.rehearse(ctx, commands); err != nil {
			return err
		}
	}
	give := func(orders [][]string) error {
		for _, args := range orders {
			if err := p.changeBy(ctx, args...); err != nil {
				return err
			}
		}
		return nil
	}
	if err := give(orders[:early]); err != nil {
		return err
	}
	if err := p.commit(ctx, commands); err != nil {
		return err
	}
	return give(orders[early:])
}

// updates reads "[NAME=VALUE…] [op NAME NAME=VALUE…] [meta NAME=VALUE…]" as commands of
// 'crm configure', and orders of 'crm resource'.
func updates(r *policy.Resource, words []string) (commands, orders [][]string, err error) {
	for len(words) > 0 {
		path, present, op := ".params.", static.Flat(r.Params), ""
		if words[0] == "meta" {
			path, present, words = ".meta.", static.Flat(r.Meta), words[1:]
		} else if words[0] == "op" && len(words) > 1 {
			op, words = words[1], words[2:]
		}
		end := slices.IndexFunc(append(slices.Clone(words), "op"), func(w string) bool { return w == "op" || w == "meta" })
		settings, err := settingsOf(words[:end])
		if err == nil && op != "" {
			path, present, err = operationOf(r, op, settings)
			settings = intervalLast(settings)
		}
		if err != nil {
			return nil, nil, err
		}
		for _, s := range settings {
			verb, off, err := OperatorVerb(s.name, s.value)
			switch {
			case path != ".meta." || verb == "" && err == nil:
				commands = append(commands, edits(r.ID+path, []setting{s}, present)...)
			case err != nil:
				return nil, nil, err
			case verb == "maintenance":
				orders = append(orders, []string{"resource", verb, r.ID, map[bool]string{true: "off", false: "on"}[off]})
			default:
				orders = append(orders, []string{"resource", verb, r.ID})
			}
		}
		words = words[end:]
	}
	return commands, orders, nil
}

// operationOf finds the operation that settings are meant for, and gives its path and values.
// Among several of one name it is the one with their role, and then the one with their interval.
func operationOf(r *policy.Resource, name string, settings []setting) (path string, present map[string]string, err error) {
	given := map[string]string{}
	for _, s := range settings {
		given[s.name] = s.value
	}
	ops := kept(r.Operations.List, func(op policy.Op) bool { return op.Name == name })
	if path = ".op." + name + "."; len(ops) > 1 {
		if given["role"] != "" || given["interval"] == "" || !slices.ContainsFunc(ops, withInterval(given["interval"])) {
			ops = kept(ops, func(op policy.Op) bool { return model.Role(op.Role()) == model.Role(given["role"]) })
		}
		if len(ops) > 1 {
			ops = kept(ops, withInterval(given["interval"]))
		}
		if len(ops) != 1 {
			return "", nil, usage(fmt.Sprintf("%s has several %s operations: select one by its role= or its current interval=", r.ID, name))
		}
		path += ops[0].Interval + "."
	}
	if len(ops) == 0 {
		return path, nil, nil
	}
	return path, static.Flat([]policy.NVSet{{Pairs: ops[0].Attributes}}), nil
}

func withInterval(text string) func(policy.Op) bool {
	want, wrong := fencing.ParseDuration(text)
	return func(op policy.Op) bool {
		interval, err := fencing.ParseDuration(op.Interval)
		return wrong == nil && err == nil && interval == want
	}
}

// intervalLast orders the settings of an operation, whose path may have its old interval in it.
func intervalLast(settings []setting) []setting {
	isInterval := func(s setting) bool { return s.name == "interval" }
	return append(slices.DeleteFunc(slices.Clone(settings), isInterval), kept(settings, isInterval)...)
}
