package adopt

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// joinedState waits until this node follows the log, and returns the state with its marker, or nil.
func (a *Adoption) joinedState(ctx context.Context, node string) (st *state.State, m *marker, err error) {
	if _, err := a.API.Cluster(ctx); err != nil {
		return nil, nil, err
	}
	err = await(ctx, func() error {
		if st, err = a.API.State(ctx); err != nil {
			return err
		}
		return notMembers(st, node)
	})
	if err != nil {
		return nil, nil, err
	}
	m, err = parseMarker(st.Attributes[markerName])
	return st, m, err
}

func notMembers(st *state.State, nodes ...string) error {
	for _, name := range nodes {
		if n := st.Nodes[name]; n == nil || n.Phase != state.PhaseMember {
			return refusef("node %s is not online in Holdfast: see 'crm cluster status', and repeat this command when the node is online", name)
		}
	}
	return nil
}

// finish gives Holdfast the services. No node runs Pacemaker any more.
func (a *Adoption) finish(ctx context.Context, st *state.State, m *marker, old *snapshot, out *Result) error {
	if err := notMembers(st, m.Nodes...); err != nil {
		return err
	}
	if !m.Configured {
		if err := a.configure(ctx, st, m, old); err != nil {
			return err
		}
	}
	steps, err := a.probe(ctx)
	if err != nil {
		return err
	}
	if !m.Stay {
		if err := a.manage(ctx, m, steps); err != nil {
			return err
		}
	}
	if err := a.setAttribute(ctx, markerName, ""); err != nil {
		return err
	}
	for _, node := range m.Nodes {
		if err := a.setAttribute(ctx, markerName+"-"+node, ""); err != nil {
			return err
		}
	}
	return a.done(ctx, out)
}

// configure commits the configuration, in maintenance. The CIB may have been changed after this node
// left Pacemaker, so only a node with the latest one may do that.
func (a *Adoption) configure(ctx context.Context, st *state.State, m *marker, old *snapshot) error {
	for _, node := range m.Nodes {
		if st.Attributes[markerName+"-"+node] > old.version() {
			return refusef("%s has a newer CIB than this node: run '%s' there", node, a.Command)
		}
	}
	t, err := a.translate(old)
	if err != nil {
		return err
	}
	if _, err := a.API.Maintenance(ctx, api.MaintenanceRequest{}, false); err != nil {
		return err
	}
	if st.Config.Version == 0 {
		if err := a.copyTickets(ctx, old.Status.Tickets); err != nil {
			return err
		}
		a.step("committing the configuration as %s", documentName)
		if err := a.commit(ctx, t); err != nil {
			return err
		}
	}
	a.step("copying standby states, bans and promotion scores")
	if err := a.copySettings(ctx, t); err != nil {
		return err
	}
	m.Configured = true
	return a.setAttribute(ctx, markerName, m.String())
}

// commit forces the checks of likely harm, because the configuration is already at work.
func (a *Adoption) commit(ctx context.Context, t *translation) error {
	path := filepath.Join(a.Dir, documentName)
	if err := writeDurably(path, t.Text, 0o600); err != nil {
		return err
	}
	_, err := a.API.Commit(ctx, api.Candidate{
		Documents: []state.Document{{Name: documentName, Text: string(t.Text)}},
		Comment:   "adopted from Pacemaker", CheckOptions: api.CheckOptions{Force: true},
	})
	var refused *api.Error
	switch {
	case !errors.As(err, &refused):
		return err
	case refused.Kind == api.Stale: // the commit of an interrupted run has arrived meanwhile
		return nil
	case refused.Kind == api.Invalid:
		return refusef("the configuration was refused; correct %s, apply it with 'crm apply', and repeat this command: %v", path, err)
	}
	return err
}

func (a *Adoption) copySettings(ctx context.Context, t *translation) error {
	for node, set := range t.settings.Nodes {
		for verb, on := range map[string]bool{"standby": set.Standby, "maintenance": set.Maintenance} {
			if !on {
				continue
			}
			if _, err := a.API.Node(ctx, node, verb, api.NodeRequest{}, false); err != nil {
				return err
			}
		}
		for name, value := range t.scores[node] {
			if _, err := a.API.SetAttribute(ctx, api.Attribute{Node: node, Name: name, Lasting: true, Value: &value}); err != nil {
				return err
			}
		}
	}
	for _, r := range t.settings.Rules {
		verb, req := "ban", api.ResourceRequest{Node: r.Node}
		if r.Score != "-INFINITY" {
			verb, req.Score = "prefer", r.Score
		}
		if _, err := a.API.Resource(ctx, r.Resource, verb, req, false); err != nil {
			return fmt.Errorf("%s: %w", r.ID, err)
		}
	}
	return nil
}

// probe has all nodes look at all resources, and returns what the end of maintenance would lead to.
func (a *Adoption) probe(ctx context.Context) ([]string, error) {
	a.step("probing the services on all nodes")
	var st *state.State
	err := await(ctx, func() (err error) {
		if st, err = a.API.State(ctx); err == nil && len(st.Pending) > 0 {
			err = fmt.Errorf("%d probes have not finished: see 'crm status'", len(st.Pending))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	dry, err := a.API.Maintenance(ctx, api.MaintenanceRequest{Off: true}, true)
	if err != nil {
		return nil, err
	}
	if len(dry.Notes) > 0 {
		return nil, refusef("Holdfast stays in maintenance: %s; repeat this command", strings.Join(dry.Notes, "; "))
	}
	return planSteps(dry.Plan.Actions, st.Config.Policy, ""), nil
}

// manage ends maintenance.
func (a *Adoption) manage(ctx context.Context, m *marker, steps []string) error {
	if err := a.accept(ToHoldfast, steps); err != nil {
		return err
	}
	st, err := a.API.State(ctx)
	if err != nil {
		return err
	}
	if st.Attributes[markerName] != m.String() { // '--back' has begun on another node
		return a.goingBack()
	}
	if err := notMembers(st, m.Nodes...); err != nil {
		return err
	}
	_, err = a.API.Maintenance(ctx, api.MaintenanceRequest{Off: true}, false)
	return err
}

// accept announces the end of maintenance, or refuses it because of what would follow.
func (a *Adoption) accept(manager string, steps []string) error {
	switch {
	case len(steps) == 0:
		a.step("ending maintenance")
	case a.Force:
		a.step("ending maintenance; %s will %s", manager, strings.Join(steps, ", "))
	default:
		return refusef("%s stays in maintenance, because it would otherwise %s; to allow these actions, repeat this command with -F", manager, strings.Join(steps, ", "))
	}
	return nil
}

// done reports what Holdfast has found.
func (a *Adoption) done(ctx context.Context, out *Result) error {
	st, err := a.API.Status(ctx)
	if err != nil {
		return err
	}
	out.Done, out.Maintenance, out.Running = true, st.Options.Maintenance, services(st.Placement, st.Shape)
	return nil
}
