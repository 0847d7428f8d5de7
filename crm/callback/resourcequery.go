package callback

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func (r *resourceCall) declareQueries() {
	r.verb("locate W", "print the nodes that run the resource", r.locate)
	r.verb("list L", "list the resources and their states (default action)", r.list)
	r.verb("list-raw l", "list the names of the instances", r.names)
	r.verb("list-operations O", "list the operation history of resources", r.operations)
	r.verb("list-all-operations o", "the same as --list-operations", r.operations)
	r.verb("query-xml q", "print the resource's configuration as XML", r.queryXML)
	r.verb("query-xml-raw w", "the same as --query-xml", r.queryXML)
	r.verb("why Y", "report whether the resource is running, followed by the output of 'crm explain'", r.why)
	r.verb("constraints a", "list the resource's locations and colocations", func(ctx context.Context) error { return r.constraints(ctx, false) })
	r.verb("stack A", "list the location and colocation constraints of the resource and of the resources colocated with it", func(ctx context.Context) error { return r.constraints(ctx, true) })
	r.verb("list-standards", "list the classes of agents", func(ctx context.Context) error { return r.listAgents(ctx, "", 0) })
	r.verb("list-ocf-providers", "list the providers of OCF agents", func(ctx context.Context) error { return r.listAgents(ctx, "ocf:", 1) })
	r.verbs[r.declare("list-agents=", "list the agents of CLASS or CLASS:PROVIDER").Name] = func(ctx context.Context, of string) error {
		return r.listAgents(ctx, of+":", -1)
	}
	r.verbs[r.declare("get-parameter g=", "print a parameter, a meta-attribute (with --meta) or a utilization attribute (with --utilization)").Name] = r.get
}

// places are where the resource is active, each node once.
func (r *resourceCall) places(ctx context.Context) ([]policy.Placement, error) {
	name, err := r.name()
	if err != nil {
		return nil, err
	}
	st, err := r.daemon.Status(ctx)
	if err != nil {
		return nil, err
	}
	rsc, err := resourceOf(st, name)
	if _, orphan := resourcesOf(st).agents[name]; err != nil && orphan {
		rsc = &policy.Resource{ID: name}
	} else if err != nil {
		return nil, err
	}
	var places []policy.Placement
	for _, p := range activeIn(st, rsc) {
		if i := slices.IndexFunc(places, func(q policy.Placement) bool { return q.Node == p.Node }); i < 0 {
			places = append(places, p)
		} else if p.Role == policy.RolePromoted {
			places[i] = p
		}
	}
	return places, nil
}

func (r *resourceCall) locate(ctx context.Context) error {
	places, err := r.places(ctx)
	if err != nil {
		return err
	}
	for _, p := range places {
		switch {
		case r.quiet:
			r.line("%s", p.Node)
		case p.Role == policy.RolePromoted:
			r.line("resource %s is running on: %s Promoted", r.resource, p.Node)
		default:
			r.line("resource %s is running on: %s", r.resource, p.Node)
		}
	}
	if len(places) == 0 && !r.quiet {
		to := r.errs // as in Pacemaker: scripts test whether the output is empty
		if r.byAgent() {
			to = r.out
		}
		fmt.Fprintf(to, "resource %s is NOT running\n", r.resource)
	}
	return nil
}

func (r *resourceCall) why(ctx context.Context) error {
	places, err := r.places(ctx)
	if err != nil {
		return err
	}
	name, _ := r.name() // places has checked it
	x, err := r.daemon.Explain(ctx, name, r.node)
	if err != nil {
		return err
	}
	text := "is not running"
	if slices.ContainsFunc(places, func(p policy.Placement) bool { return r.node == "" || p.Node == r.node }) {
		text = "is running"
	}
	if r.node != "" {
		text += " on host " + r.node
	}
	r.line("Resource %s %s", name, text)
	fmt.Fprint(r.out, x.Text())
	return nil
}

// list prints the resources. Agents get one line for each instance.
func (r *resourceCall) list(ctx context.Context) error {
	d := display{options: render.Options{Inactive: true}}
	if !r.byAgent() {
		d.resource = r.resource
	}
	v, err := r.look(ctx, d)
	if err != nil {
		return err
	}
	if r.byAgent() {
		known := resourcesOf(v.Status)
		for _, p := range instancesFor(v.Status, "") {
			agent := known.agents[state.BaseName(p.Resource)]
			fmt.Fprintln(r.out, strings.TrimSpace(fmt.Sprintf("%s\t(%s):\t %s %s", known.name(p.Resource), agent, p.Role, p.Node)))
		}
		return nil
	}
	lines := resourceLines(v.Status, d, func(policy.Resource) bool { return true })
	if lines == nil {
		r.line("NO resources configured")
		return nil
	}
	fmt.Fprintf(r.out, "Full List of Resources:\n%s\n", strings.Join(lines, "\n"))
	return nil
}

func (r *resourceCall) names(ctx context.Context) error {
	st, err := r.daemon.Status(ctx)
	if err != nil {
		return err
	}
	var names []string
	for _, p := range st.Placement {
		if !slices.Contains(names, p.Resource) {
			names = append(names, p.Resource)
			fmt.Fprintln(r.out, p.Resource)
		}
	}
	return nil
}

func (r *resourceCall) queryXML(ctx context.Context) error {
	name, v, err := r.existing(ctx)
	if err != nil {
		return err
	}
	root, err := v.document(false)
	if err != nil {
		return err
	}
	e := root.withID(name)
	if e == nil {
		return missing{} // it was removed between the two questions
	}
	for _, line := range resourceLines(v.Status, display{resource: name, options: render.Options{Inactive: true}}, func(policy.Resource) bool { return true }) {
		fmt.Fprintln(r.out, strings.TrimLeft(line, " *"))
	}
	r.line("Resource XML:")
	e.write(r.out, 0)
	return nil
}

// listAgents prints one part, or with -1 the last one, of the agents whose names begin with prefix.
func (c *call) listAgents(ctx context.Context, prefix string, part int) error {
	all, err := c.daemon.Agents(ctx)
	if err != nil {
		return err
	}
	var names []string
	for _, agent := range all {
		if !strings.Contains(agent, ":") {
			agent = stack + ":" + agent
		}
		if parts := strings.Split(agent, ":"); strings.HasPrefix(agent, prefix) {
			names = append(names, parts[(part+len(parts))%len(parts)])
		}
	}
	if names == nil {
		return missing{}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		c.line("%s", name)
	}
	return nil
}

// existing returns the resource that the call names, and the cluster in which it exists.
func (r *resourceCall) existing(ctx context.Context) (string, snapshot, error) {
	name, err := r.name()
	if err != nil {
		return "", snapshot{}, err
	}
	v, err := r.snapshot(ctx)
	if err == nil {
		_, err = resourceOf(v.Status, name)
	}
	return name, v, err
}

// operations lists what nodes remember of their operations on resources, one a line. An agent
// that waits for a node to become quiet looks at the last word: "pending" is under way.
func (r *resourceCall) operations(ctx context.Context) error {
	st, err := r.daemon.Status(ctx)
	if err != nil {
		return err
	}
	all, err := r.daemon.StateAsAllowed(ctx)
	if err != nil {
		return err
	}
	roles := map[string]policy.Role{}
	known := resourcesOf(st)
	for _, p := range st.Placement {
		if name := known.name(p.Resource); roles[name] == "" || p.Role != policy.RoleStopped {
			roles[name] = p.Role
		}
	}
	only := state.BaseName(r.resource)
	for _, n := range all.Status(st.Cluster.Leader, st.Cluster.Quorum).Nodes {
		if r.node != "" && n.Name != r.node {
			continue
		}
		for _, h := range n.History {
			if only != "" && state.BaseName(h.ID) != only {
				continue
			}
			agent := agents.Spec{Class: h.Class, Provider: h.Provider, Type: h.Type}
			role := cmp.Or(roles[h.ID], policy.RoleStopped)
			for _, op := range h.Ops {
				fmt.Fprintf(r.out, "%s\t(%s):\t %s: %s\n", h.ID, agent, role, operation(h.ID, n.Name, op))
			}
		}
	}
	return nil
}

// operation is "db_start_0 (node=n1, call=7, rc=0, last-rc-change=…, exec=115ms): complete".
func operation(resource, node string, op policy.OpRecord) string {
	key := cmp.Or(op.Key, fmt.Sprintf("%s_%s_%d", resource, op.Operation, op.IntervalMS))
	parts := []string{"node=" + node}
	if op.CallID > 0 {
		parts = append(parts, fmt.Sprintf("call=%d", op.CallID))
	}
	if op.RC != policy.Unset {
		parts = append(parts, fmt.Sprintf("rc=%d", op.RC))
	}
	if op.LastChange > 0 {
		parts = append(parts, "last-rc-change="+stamp(time.Unix(op.LastChange, 0)), fmt.Sprintf("exec=%dms", op.ExecMS))
	}
	return fmt.Sprintf("%s (%s): %s", key, strings.Join(parts, ", "), ending(op.Status))
}

// ending is how an operation ended, in one word at the end of the line.
func ending(status int64) string {
	words := map[int64]string{
		policy.OpPending: "pending", policy.OpDone: "complete", policy.OpCancelled: "Cancelled", policy.OpTimeout: "Timed Out",
		policy.OpNotSupported: "NOT SUPPORTED", policy.OpNotInstalled: "Not installed",
	}
	return cmp.Or(words[status], "Error")
}
