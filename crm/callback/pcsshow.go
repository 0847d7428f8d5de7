package callback

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// ask is snapshot with the time limit for an answer.
func (p *pcsCall) ask(ctx context.Context) (snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	return p.snapshot(ctx)
}

func (p *pcsCall) status(ctx context.Context) error {
	d := display{sections: sectionsOf("default"), options: render.Options{Inactive: !p.has("hide-inactive")}}
	if p.has("full") {
		d.sections = sectionsOf("default,attributes,failcounts,fencing")
	}
	v, err := p.look(ctx, d)
	if err != nil {
		return err
	}
	p.line("Cluster name: %s", v.Cluster.Name)
	if len(v.Reasons) > 0 {
		p.line("\nWARNINGS:")
		for _, reason := range v.Reasons {
			p.line("%s", reason)
		}
		p.line("")
	}
	fmt.Fprintf(p.out, "%s\nDaemon Status:\n  holdfast: active\n", d.text(v))
	return nil
}

func (p *pcsCall) statusXML(ctx context.Context) error {
	return p.show(ctx, display{format: "old-xml", sections: sectionsOf("all")})
}

func (p *pcsCall) statusCluster(ctx context.Context) error {
	d := display{sections: sectionsOf("summary,nodes")}
	v, err := p.look(ctx, d)
	if err != nil {
		return err
	}
	p.line("Cluster Status:")
	for line := range strings.Lines(d.text(v)) {
		if line != "\n" {
			fmt.Fprint(p.out, " ", line)
		}
	}
	return nil
}

func (p *pcsCall) statusNodes(ctx context.Context) error {
	v, err := p.look(ctx, display{})
	if err != nil {
		return err
	}
	const draining = "Standby with resource(s) running"
	nodes := map[string]string{}
	for _, n := range v.Nodes {
		word := nodeWord(n)
		if word == "Standby" && len(n.Resources) > 0 {
			word = draining
		}
		nodes[word] += " " + n.Name
	}
	for _, title := range []string{"Pacemaker Nodes:", "Pacemaker Remote Nodes:"} {
		p.line("%s", title)
		for _, word := range []string{"Online", "Standby", draining, "Maintenance", "Offline"} {
			p.line(" %s:%s", word, nodes[word])
		}
		clear(nodes) // remote nodes are members, and are listed with the others
	}
	return nil
}

func (p *pcsCall) statusQuorum(ctx context.Context) error {
	cluster, err := p.members(ctx)
	if err != nil {
		return err
	}
	if p.command == "status corosync" {
		quorumView{}.members(p.call, cluster)
		return nil
	}
	_ = quorumView{parsable: true}.status(p.call, cluster) // for pcs a lost quorum is an answer
	return nil
}

func (p *pcsCall) cib(ctx context.Context) error {
	values, err := p.values("scope")
	if err != nil {
		return err
	}
	if len(p.words) > 1 {
		return usage("specify at most one file")
	}
	if p.has("config") {
		values["scope"] = "configuration"
	}
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	if len(p.words) == 0 {
		return p.printCIB(ctx, selection{scope: values["scope"]})
	}
	var text bytes.Buffer // a failed query leaves an older file as it is
	p.out = &text
	if err := p.printCIB(ctx, selection{scope: values["scope"]}); err != nil {
		return err
	}
	return os.WriteFile(p.words[0], text.Bytes(), 0o600)
}

// concerns says whether a resource belongs to the noun of the command: fence devices to
// "stonith", all others to "resource".
func (p *pcsCall) concerns(r policy.Resource) bool {
	if len(r.Children) > 0 {
		return slices.ContainsFunc(r.Children, p.concerns)
	}
	return (r.Class == "stonith") == strings.HasPrefix(p.command, "stonith")
}

func (p *pcsCall) none() string {
	if strings.HasPrefix(p.command, "stonith") {
		return "NO stonith devices configured"
	}
	return "NO resources configured"
}

// oneResource reads "[RESOURCE] [node=NODE]", and asks for the status.
func (p *pcsCall) oneResource(ctx context.Context) (display, *api.Status, error) {
	values, err := p.values("node")
	if err == nil && len(p.words) > 1 {
		err = usage("specify one resource, and a node as node=NODE")
	}
	if err != nil {
		return display{}, nil, err
	}
	d := display{resource: strings.Join(p.words, ""), node: values["node"], options: render.Options{Inactive: !p.has("hide-inactive")}}
	v, err := p.look(ctx, d)
	if err != nil && v.Status != nil && d.resource != "" && state.FindResource(v.Shape, d.resource) == nil {
		err = fmt.Errorf("resource or tag id '%s' not found", d.resource) // Ansible looks for these words
	}
	return d, v.Status, err
}

func (p *pcsCall) resourceStatus(ctx context.Context) error {
	d, st, err := p.oneResource(ctx)
	if err != nil && st != nil {
		if members := p.tagged(ctx, st); !slices.Equal(members, p.words) {
			return p.statusOfEach(ctx, members, d.node)
		}
	}
	if err != nil {
		return err
	}
	lines := resourceLines(st, d, func(r policy.Resource) bool { return d.resource != "" || p.concerns(r) })
	if lines == nil && slices.ContainsFunc(st.Shape.Resources, p.concerns) {
		lines = []string{"No active resources"}
	}
	fmt.Fprintln(p.out, cmp.Or(strings.Join(lines, "\n"), p.none()))
	return nil
}

// statusOfEach is resourceStatus for the members of a tag.
func (p *pcsCall) statusOfEach(ctx context.Context, names []string, node string) error {
	for _, name := range names {
		p.words = []string{name, "node=" + node}
		if err := p.resourceStatus(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (p *pcsCall) failCounts(ctx context.Context) error {
	d, st, err := p.oneResource(ctx)
	if err != nil {
		return err
	}
	st = d.narrow(st)
	failed := map[string]bool{}
	for _, n := range st.Nodes {
		for _, f := range n.FailCounts {
			failed[state.BaseName(f.Resource)] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		p.line("Failcounts for resource '%s'", name)
		for _, n := range st.Nodes {
			if count := failCount(n, map[string]bool{name: true}, ""); count > 0 {
				p.line("  %s: %s", n.Name, countText(count))
			}
		}
	}
	if len(failed) == 0 && d.resource != "" {
		p.line("No failcounts for resource '%s'", d.resource)
	} else if len(failed) == 0 {
		p.line("No failcounts")
	}
	return nil
}

func (p *pcsCall) resourceConfig(ctx context.Context) error {
	if strings.HasSuffix(p.command, " show") && len(p.words) == 0 && !p.has("full") {
		return p.resourceStatus(ctx) // as in pcs 0.9
	}
	v, err := p.ask(ctx)
	if err != nil {
		return err
	}
	cfg := v.config()
	var list []policy.Resource
	for _, name := range p.words {
		r := state.FindResource(cfg, name)
		if r == nil {
			return noSuch("resource", name, slices.Collect(maps.Keys(resourcesOf(v.Status).agents)))
		}
		list = append(list, *r)
	}
	if list == nil {
		list = kept(cfg.Resources, p.concerns)
	}
	for _, r := range list {
		p.printResource(r, "")
	}
	return nil
}

func (p *pcsCall) printResource(r policy.Resource, indent string) {
	switch {
	case r.Kind != policy.Primitive:
		p.line("%s%s: %s", indent, map[bool]string{true: "Group", false: "Clone"}[r.Kind == policy.Group], r.ID)
	case r.Template != "":
		p.line("%sResource: %s (template=%s)", indent, r.ID, r.Template)
	case r.Provider != "":
		p.line("%sResource: %s (class=%s provider=%s type=%s)", indent, r.ID, r.Class, r.Provider, r.Type)
	default:
		p.line("%sResource: %s (class=%s type=%s)", indent, r.ID, r.Class, r.Type)
	}
	indent += "  "
	p.printPairs(indent, "Attributes: "+r.ID+"-instance_attributes", static.Flat(r.Params))
	p.printPairs(indent, "Meta Attributes: "+r.ID+"-meta_attributes", static.Flat(r.Meta))
	p.printPairs(indent, "Utilization: "+r.ID+"-utilization", static.Flat(r.Utilization))
	for i, op := range r.Operations.List {
		if i == 0 {
			p.line("%sOperations:", indent)
		}
		interval := []policy.Pair{{Name: "interval", Value: cmp.Or(op.Interval, "0s")}}
		values := static.Flat([]policy.NVSet{{Pairs: append(interval, op.Attributes...)}})
		p.printPairs(indent+"  ", op.Name+": "+cmp.Or(op.ID, r.ID+"-"+op.Name+"-interval-"+values["interval"]), values)
	}
	for _, child := range r.Children {
		p.printResource(child, indent)
	}
}

func (p *pcsCall) printPairs(indent, title string, values map[string]string) {
	for i, name := range slices.Sorted(maps.Keys(values)) {
		if i == 0 {
			p.line("%s%s", indent, title)
		}
		value := values[name]
		if strings.ContainsAny(value, " =") {
			value = strconv.Quote(value)
		}
		p.line("%s  %s=%s", indent, name, value)
	}
}

func (p *pcsCall) showProperties(ctx context.Context) error {
	v, err := p.ask(ctx)
	if err != nil {
		return err
	}
	p.line("Cluster Properties:")
	all := v.properties()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if len(p.words) == 0 || slices.Contains(p.words, name) {
			p.line(" %s: %s", name, all[name])
		}
	}
	return nil
}

func (p *pcsCall) fenceHistory(ctx context.Context) error {
	node := strings.Join(p.words, "")
	v, err := p.look(ctx, display{node: node})
	if err == nil {
		p.history(v.Status, node, false, true)
	}
	return err
}
