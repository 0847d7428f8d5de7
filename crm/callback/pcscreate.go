package callback

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// create has the command translated as 'crm import' does it. Loading replaces objects of the
// same name, so names that are taken are refused here, and a group that exists is joined by a
// second command of the same change.
func (p *pcsCall) create(ctx context.Context) error {
	v, err := p.ask(ctx)
	if err != nil {
		return err
	}
	line := slices.Concat([]string{"pcs"}, strings.Fields(p.command), p.words)
	commands := [][]string{{"load", "update", "/dev/fd/3"}}
	names := createdNames(p.words)
	join, err := p.joinGroup(v.Status, p.options["group"], p.words[0])
	if group := p.options["group"]; err != nil {
		return err
	} else if join != nil {
		commands = append(commands, join)
	} else if p.has("group") {
		line, names = append(line, "--group", group), append(names, group)
	}
	if err := v.refuseTaken(names...); err != nil {
		return err
	}
	for _, option := range []string{"disabled", "no-default-ops", "future"} {
		if p.has(option) {
			line = append(line, "--"+option)
		}
	}
	if err := p.checkParameters(ctx, quoted(line)); err != nil {
		return err
	}
	return p.configureBy(ctx, commands, quoted(line)+"\n")
}

// checkParameters refuses parameters that the agent's metadata does not allow. An import passes
// them on unchecked, as a literal agent; pcs does that only with --force.
func (p *pcsCall) checkParameters(ctx context.Context, line string) error {
	if p.has("force") {
		return nil
	}
	var hcl, remarks bytes.Buffer
	quiet := *p.call
	quiet.errs = &remarks
	_ = quiet.run(ctx, crmLine{args: []string{"import", "-"}, input: strings.NewReader(line + "\n"), out: &hcl}) // loading reports any error
	if !literalAgent().Match(hcl.Bytes()) {
		return nil
	}
	_, _ = remarks.WriteTo(p.errs) // there is nowhere else to say it
	return usage("the parameters are not valid for the agent, so nothing was created: use --force to skip this check")
}

var literalAgent = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)^\s*(resource|fence) "literal:`) })

// refuseTaken refuses names that an object of the configuration has. That of a deleted resource is
// free, also before it has stopped.
func (v snapshot) refuseTaken(names ...string) error {
	root, err := v.document(true)
	if err != nil {
		return err
	}
	for _, name := range names {
		removed := state.FindResource(v.state.InForce(), name) != nil && state.FindResource(v.state.Config.Policy, name) == nil
		if root.Children[0].withID(name) != nil && !removed {
			return fmt.Errorf("'%s' already exists", name) // Ansible looks for these words
		}
	}
	return nil
}

// createdNames are those of the resource and of its clone.
func createdNames(words []string) []string {
	i := 2 + slices.IndexFunc(words[2:], func(w string) bool { return w == "clone" || w == "promotable" })
	switch {
	case i < 2:
		return []string{words[0]}
	case i+1 < len(words) && !strings.Contains(words[i+1], "=") && words[i+1] != "meta" && words[i+1] != "op":
		return []string{words[0], words[i+1]}
	}
	return []string{words[0], words[0] + "-clone"}
}

// joinGroup is the command that adds a resource to a group; nil if there is no such group yet.
func (p *pcsCall) joinGroup(st *api.Status, group, resource string) ([]string, error) {
	var place []string
	for _, side := range []string{"before", "after"} {
		if p.has(side) {
			place = append(place, side, p.options[side])
		}
	}
	if r := state.FindResource(st.Shape, group); r != nil && r.Kind == policy.Group {
		return append([]string{"modgroup", r.ID, "add", resource}, place...), nil
	}
	if place != nil {
		return nil, usage("--" + place[0] + " requires an existing group")
	}
	return nil, nil
}

func (p *pcsCall) clone(ctx context.Context) error {
	v, err := p.ask(ctx)
	if err != nil {
		return err
	}
	resource, name, meta := p.words[0], p.words[0]+"-clone", p.words[1:]
	if len(meta) > 0 && meta[0] != "meta" && !strings.Contains(meta[0], "=") {
		name, meta = meta[0], meta[1:]
	}
	if whole(v.Shape, resource) != resource {
		return fmt.Errorf("%s is already a clone resource", resource)
	}
	if err := v.refuseTaken(name); err != nil {
		return err
	}
	meta = kept(meta, func(word string) bool { return word != "meta" })
	if p.command == "resource promotable" {
		meta = append(meta, "promotable=true")
	}
	if len(meta) > 0 {
		meta = append([]string{"meta"}, meta...)
	}
	return p.commit(ctx, [][]string{append([]string{"clone", name, resource}, meta...)})
}

func (p *pcsCall) addToGroup(ctx context.Context) error {
	v, err := p.ask(ctx)
	if err != nil {
		return err
	}
	group, members := p.words[0], slices.Clone(p.words[1:])
	if p.has("after") {
		slices.Reverse(members) // each goes right behind that member
	}
	var commands [][]string
	for _, member := range members {
		join, err := p.joinGroup(v.Status, group, member)
		if err != nil {
			return err
		}
		if join == nil {
			if err := v.refuseTaken(group); err != nil {
				return err
			}
			return p.commit(ctx, [][]string{append([]string{"group"}, p.words...)})
		}
		commands = append(commands, join)
	}
	return p.commit(ctx, commands)
}

// removeFromGroup takes members out of a group, or without names all of them. They stay configured.
func (p *pcsCall) removeFromGroup(ctx context.Context) error {
	group, members := p.words[0], p.words[1:]
	if len(members) == 0 {
		return p.commit(ctx, [][]string{{"ungroup", group}})
	}
	return p.commit(ctx, lists.Map(members, func(member string) []string { return []string{"modgroup", group, "remove", member} }))
}

// listGroups prints "GROUP: MEMBER…" for each group, also for one in a clone.
func (p *pcsCall) listGroups(ctx context.Context) error {
	v, err := p.look(ctx, display{})
	if err != nil {
		return err
	}
	for _, r := range v.Shape.Resources {
		if r.Kind == policy.Clone && len(r.Children) == 1 {
			r = r.Children[0]
		}
		if r.Kind != policy.Group {
			continue
		}
		members := lists.Map(r.Children, func(member policy.Resource) string { return member.ID })
		p.line("%s: %s", r.ID, strings.Join(members, " "))
	}
	return nil
}
