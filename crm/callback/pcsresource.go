package callback

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// keepFencing refuses to take away the last devices that can fence a node. crm asks about that,
// and for a script the answer would be yes; pcs wants --force.
func (p *pcsCall) keepFencing(ctx context.Context) error {
	if p.yes || p.byPerson() {
		return nil
	}
	v, err := p.look(ctx, display{})
	if err != nil || !v.Options.Fencing {
		return err
	}
	going := map[string]bool{}
	for _, name := range p.tagged(ctx, v.Status) {
		r, err := resourceOf(v.Status, name)
		if err != nil {
			return err
		}
		maps.Copy(going, state.Descendants(r))
	}
	for _, n := range v.Nodes {
		devices, err := p.devicesFor(ctx, n.Name)
		if err != nil {
			return err
		}
		if len(devices) > 0 && !slices.ContainsFunc(devices, func(d string) bool { return !going[d] }) {
			return usage("no remaining device would be able to fence " + n.Name + ": use --force to continue")
		}
	}
	return nil
}

// tagged are the words, with each tag replaced by its resources.
func (p *pcsCall) tagged(ctx context.Context, st *api.Status) []string {
	if !slices.ContainsFunc(p.words, func(name string) bool { return state.FindResource(st.Shape, name) == nil }) {
		return p.words
	}
	all, err := p.daemon.StateAsAllowed(ctx)
	if err != nil {
		return p.words // the unknown name is reported
	}
	return state.ExpandTags(all.Config.Policy, p.words)
}

func (p *pcsCall) disable(ctx context.Context) error {
	if err := p.keepFencing(ctx); err != nil {
		return err
	}
	if err := p.changeBy(ctx, slices.Concat([]string{"resource", "stop", fmt.Sprint("--safe=", p.has("safe"))}, p.words)...); err != nil {
		return err
	}
	return p.checkReached(ctx, false)
}

// remove waits until the resources have stopped, as pcs does. A group or clone goes with its
// members, and with the last of them.
func (p *pcsCall) remove(ctx context.Context) error {
	if err := p.keepFencing(ctx); err != nil {
		return err
	}
	v, err := p.look(ctx, display{})
	if err != nil {
		return err
	}
	names := map[string]bool{}
	for _, name := range p.words {
		r, err := resourceOf(v.Status, name)
		if err != nil {
			return err
		}
		maps.Copy(names, state.Descendants(r))
	}
	addEmptied(v.Shape.Resources, names)
	p.wait = "--wait"
	return p.changeBy(ctx, append([]string{"configure", "delete"}, slices.Sorted(maps.Keys(names))...)...)
}

// addEmptied adds the groups and clones to names that have no other members.
func addEmptied(list []policy.Resource, names map[string]bool) {
	for _, r := range list {
		addEmptied(r.Children, names)
		if len(r.Children) > 0 && !slices.ContainsFunc(r.Children, func(c policy.Resource) bool { return !names[c.ID] }) {
			names[r.ID] = true
		}
	}
}

func (p *pcsCall) restart(ctx context.Context) error {
	if len(p.words) > 1 {
		return usage("this command restarts all instances together: for one node, run 'pcs resource ban RESOURCE NODE --wait' and then 'pcs resource clear RESOURCE NODE'")
	}
	if !p.has("wait") {
		p.wait = "--wait"
	}
	if err := p.changeBy(ctx, "resource", "restart", p.words[0]); err != nil {
		return err
	}
	p.line("%s successfully restarted", p.words[0])
	return nil
}

// place moves or bans. A move that is to leave a constraint is a preference with the score
// INFINITY, or without a node a ban from where the resource is.
func (p *pcsCall) place(ctx context.Context) error {
	values, err := p.values("lifetime")
	if err != nil {
		return err
	}
	if len(p.words) == 0 || len(p.words) > 2 {
		return usage("specify one resource, and at most one node")
	}
	args, promoted := []string{"resource", "ban"}, p.has("promoted") || p.has("master")
	switch {
	case p.command == "resource move" && values["lifetime"] == "":
		args[1] = "move"
		if !p.has("wait") {
			p.wait = "--wait" // pcs returns when the resource has arrived
		}
	case promoted && p.command == "resource ban":
		return p.banPromoted(ctx, p.words[0], strings.Join(p.words[1:], ""), values["lifetime"])
	case promoted:
		return usage("to move the promoted role, use 'pcs resource move' without a lifetime; it leaves no constraint behind")
	case p.command != "resource ban" && len(p.words) == 2:
		args = []string{"resource", "prefer", "--score=INFINITY"}
	}
	if text := values["lifetime"]; text != "" {
		lifetime, err := fencing.ParseDuration(text)
		if err != nil || lifetime <= 0 {
			return usage("the lifetime " + text + " is not a duration such as PT5M")
		}
		args = append(args, fmt.Sprintf("--for=%ds", int64(lifetime.Seconds())))
	}
	return p.changeBy(ctx, append(args, p.words...)...)
}

func (p *pcsCall) clear(ctx context.Context) error {
	args := []string{"resource", "clear", p.words[0]}
	if len(p.words) > 1 {
		args = append(args, "--node", p.words[1])
	}
	return p.changeBy(ctx, args...)
}

func (p *pcsCall) cleanup(ctx context.Context) error {
	values, err := p.values("node", "operation", "interval")
	if err != nil {
		return err
	}
	operation, err := operationKey(values["operation"], cmp.Or(values["interval"], "0"))
	if err != nil {
		return err
	}
	args := append([]string{"resource", "cleanup"}, p.words...)
	if strings.HasSuffix(p.command, " refresh") {
		args = append(args, "--probe")
	}
	for flag, value := range map[string]string{"--node": values["node"], "--operation": operation} {
		if value != "" {
			args = append(args, flag, value)
		}
	}
	return p.changeBy(ctx, args...)
}

func (p *pcsCall) defaults(ctx context.Context) error {
	section := "rsc_defaults"
	if strings.Contains(p.command, " op ") {
		section = "op_defaults"
	}
	if len(p.words) > 0 && p.words[0] != "config" || strings.HasSuffix(p.command, " update") {
		settings, err := settingsOf(p.words)
		if err != nil {
			return err
		}
		return p.setDefaults(ctx, section, settings)
	}
	v, err := p.ask(ctx)
	if err != nil {
		return err
	}
	if len(v.defaults(section)) == 0 {
		p.line("No defaults set")
	}
	p.printPairs("", "Meta Attrs: "+section+"-meta_attributes", v.defaults(section))
	return nil
}

func (p *pcsCall) enable(ctx context.Context) error {
	v, err := p.ask(ctx)
	if err != nil {
		return err
	}
	names := slices.Concat(p.words, disabledPartners(v.config().Resources, p.words))
	if err := p.changeBy(ctx, slices.Concat([]string{"resource", "start"}, names)...); err != nil {
		return err
	}
	return p.checkReached(ctx, true)
}

// disabledPartners are the disabled clones of the named resources, and the disabled resources of
// the named clones. pcs enables the two together.
func disabledPartners(resources []policy.Resource, names []string) (partners []string) {
	for _, clone := range resources {
		if clone.Kind != policy.Clone || len(clone.Children) != 1 {
			continue
		}
		pair := []policy.Resource{clone, clone.Children[0]}
		for i, r := range pair {
			if !slices.Contains(names, r.ID) && slices.Contains(names, pair[1-i].ID) && strings.EqualFold(meta(&r, "target-role"), "Stopped") {
				partners = append(partners, r.ID)
			}
		}
	}
	return partners
}

// checkReached fails after --wait unless the named resources run, or are stopped. crm's own wait
// ends well when the cluster has nothing left to do, as with an unmanaged resource.
func (p *pcsCall) checkReached(ctx context.Context, running bool) error {
	if !p.has("wait") {
		return nil
	}
	st, err := p.daemon.Status(ctx)
	if err != nil {
		return err
	}
	for _, name := range p.tagged(ctx, st) {
		r, err := resourceOf(st, name)
		if err != nil {
			return err
		}
		if err := inWantedState(st.Placement, r, running); err != nil {
			return err
		}
	}
	return nil
}

// inWantedState says why a resource is not in the wanted state, or nil. It is stopped if no part of it
// is active. It runs if some part is, and so is every member that is not disabled.
func inWantedState(places []policy.Placement, r *policy.Resource, running bool) error {
	parts, active := state.Descendants(r), map[string]bool{}
	for _, p := range places {
		if name := state.BaseName(p.Resource); parts[name] && p.Role != policy.RoleStopped {
			if !running {
				return fmt.Errorf("resource '%s' is running on node '%s'", name, p.Node)
			}
			active[name] = active[name] || !p.Failed
		}
	}
	if !running {
		return nil
	}
	missing := ""
	if len(active) == 0 {
		missing = r.ID
	}
	for _, p := range places {
		if name := state.BaseName(p.Resource); missing == "" && parts[name] && !active[name] && !p.Disabled {
			missing = name
		}
	}
	if missing != "" {
		return fmt.Errorf("resource '%s' is not running on any node: 'crm explain %s' shows why", missing, missing)
	}
	return nil
}
