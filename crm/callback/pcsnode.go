package callback

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// nodes reads "[NODE…] [--all]". Without either it is this node.
func (p *pcsCall) nodes(st *api.Status) (nodes []api.Node, err error) {
	names := p.words
	switch {
	case p.has("all") && len(names) > 0:
		return nil, usage("specify either nodes or --all, not both")
	case p.has("all"):
		return st.Nodes, nil
	case len(names) == 0:
		names = []string{st.Node}
	}
	for _, name := range names {
		n, err := nodeOf(st, name)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}

// switchNodes begins or ends standby or maintenance. All names are checked before the first change.
func (p *pcsCall) switchNodes(ctx context.Context, to setting) error {
	v, err := p.look(ctx, display{})
	if err != nil {
		return err
	}
	meant, err := p.nodes(v.Status)
	if err != nil {
		return err
	}
	nodes := lists.Map(meant, nodeName)
	if to.value == "on" {
		return p.changeBy(ctx, append([]string{"node", to.name}, nodes...)...)
	}
	return p.releaseNodes(ctx, nodes, to.name)
}

// nodeValues shows or sets the attributes or the utilization of nodes.
func (p *pcsCall) nodeValues(ctx context.Context) error {
	kind := strings.TrimPrefix(p.command, "node ")
	v, err := p.ask(ctx)
	if err == nil && len(p.words) > 0 {
		_, err = nodeOf(v.Status, p.words[0])
	}
	if err != nil {
		return err
	}
	if len(p.words) > 1 {
		return p.setNodeValues(ctx, kind)
	}
	p.line("Node %s:", map[string]string{"attribute": "Attributes", "utilization": "Utilization"}[kind])
	for _, n := range v.config().Nodes {
		values := static.Flat(map[string][]policy.NVSet{"attribute": n.Attributes, "utilization": n.Utilization}[kind])
		text := ""
		for _, name := range slices.Sorted(maps.Keys(values)) {
			text += " " + name + "=" + values[name]
		}
		if text != "" && (len(p.words) == 0 || p.words[0] == n.Name) {
			p.line(" %s:%s", n.Name, text)
		}
	}
	return nil
}

func (p *pcsCall) setNodeValues(ctx context.Context, kind string) error {
	node := p.words[0]
	settings, err := settingsOf(p.words[1:])
	turn := func(s setting) int { // as for a resource, see inTurn
		i := slices.Index([]string{"standby", "maintenance"}, s.name) + 1
		if policy.IsTrue(s.value) {
			return -i
		}
		return i
	}
	slices.SortStableFunc(settings, func(a, b setting) int { return turn(a) - turn(b) })
	for _, s := range settings {
		switch {
		case err != nil:
		case kind == "attribute" && (s.name == "standby" || s.name == "maintenance"):
			err = p.switchNode(ctx, node, s.name, cmp.Or(s.value, "off"), false)
		case s.value == "":
			err = p.changeBy(ctx, "node", kind, node, "delete", s.name)
		default:
			err = p.changeBy(ctx, "node", kind, node, "set", "--", s.name, s.value)
		}
	}
	return err
}

func (p *pcsCall) changeProperties(ctx context.Context) error {
	words := slices.Clone(p.words)
	if p.command == "property unset" {
		for i, name := range words {
			if strings.Contains(name, "=") {
				return usage("'pcs property unset' takes names without values")
			}
			words[i] += "="
		}
	}
	settings, err := settingsOf(words)
	if err != nil {
		return err
	}
	return p.setProperties(ctx, settings)
}

// fenceNode waits until the node is confirmed off, because the caller goes on as if it were.
func (p *pcsCall) fenceNode(ctx context.Context) error {
	args := []string{"node", "fence", p.words[0]}
	if p.has("off") {
		args = append(args, "--off")
	}
	p.wait = "--wait=120s"
	if err := p.changeBy(ctx, args...); err != nil {
		return err
	}
	p.line("Node: %s fenced", p.words[0])
	return nil
}

// confirmNode needs a person, or --force in a script, as in pcs.
func (p *pcsCall) confirmNode(ctx context.Context) error {
	node := p.words[0]
	args := []string{"fence", "confirm", node}
	if p.yes {
		args = append(args, "--typed", node)
	} else if !p.byPerson() {
		return usage("if " + node + " is not actually powered off, data can be lost: check the machine, then use --force")
	}
	if err := p.changeBy(ctx, args...); err != nil {
		return err
	}
	p.line("Node: %s confirmed fenced", node)
	return nil
}
