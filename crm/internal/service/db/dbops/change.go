package dbops

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/policy"
)

// A change of a database leaves an attribute for its agents, which act on it at their next start.

// databaseFormat is the first log format whose releases have such agents.
const databaseFormat = 11

var databaseFields = ops.VerbFields{"rebuild": {"node"}, "promote": {"node", "accept-loss"}, "restore": {"node", "from"}}

// ChangeDatabase rebuilds a replica, chooses the primary, or restores a backup.
func ChangeDatabase(r *ops.Request, status func() *apitypes.Status, name, verb string, req apitypes.DatabaseRequest) (*apitypes.Change, error) {
	if databaseFields[verb] == nil {
		return nil, apitypes.Errorf(apitypes.NoSuch, "unknown action %q for a database", verb)
	}
	if err := databaseFields.Check(verb, req); err != nil {
		return nil, err
	}
	if err := r.CatchUp(r.Ctx); err != nil {
		return nil, err
	}
	st, all := r.Backend.State(), builtInDatabases(r, status())
	at := slices.IndexFunc(all, func(d apitypes.Database) bool { return d.Resource == name })
	switch {
	case at < 0:
		return nil, apitypes.Errorf(apitypes.NoSuch, "there is no database %s: see 'crm db status'", name)
	case st.Nodes[req.Node] == nil:
		return nil, backend.NoNode(r.Backend, req.Node)
	case r.Backend.Cluster().Format < databaseFormat:
		return nil, notApplicable("'crm db %s' needs this release on all nodes: finish the upgrade first", verb)
	}
	s := surveyDatabase(r, all[at])
	if verb == "rebuild" {
		return rebuild(r, st, s, req)
	}
	return choosePrimary(r, st, s, verb, req)
}

func notApplicable(format string, args ...any) error {
	return apitypes.Errorf(apitypes.NotApplicable, format, args...)
}

func rebuild(r *ops.Request, st *state.State, s surveyed, req apitypes.DatabaseRequest) (*apitypes.Change, error) {
	name, source := s.Resource, s.primary
	if st.FollowsSite(name) && s.sites != nil && s.sites.Error == "" {
		source = "site " + s.sites.Other.Name
		s.Copies = append(s.Copies, db.Copy{Node: source, Error: "the sites are not compared"})
	}
	switch source {
	case "":
		return nil, notApplicable("%s has no primary to copy from: see 'crm db status %[1]s'", name)
	case req.Node:
		return nil, notApplicable("%s is the primary of %s: only a replica can be rebuilt", req.Node, name)
	}
	cleanup := state.Command{Cleanup: &state.Cleanup{Resource: name, Node: req.Node, Look: true}}
	if err := wouldRun(r, st, name, req.Node, cleanup); err != nil {
		return nil, err
	}
	ch := ops.OfResource(guard.Restart, name, apitypes.ResourceRequest{Node: req.Node, Force: req.Force},
		fmt.Sprintf("the data of %s on %s is set aside, and copied again from %s", name, req.Node, source),
		askRebuild(name, req.Node, true), cleanup, state.Command{Restart: &state.Restart{Resource: name, Node: req.Node}})
	ch.Describe = func(c *guard.Case) { // a failing instance may have stopped since the survey began
		if !slices.ContainsFunc(c.Running, func(p policy.Placement) bool {
			return p.Node == req.Node && state.BaseName(p.Resource) == name && lookup.Running(p) && !p.Failed && p.Pending != policy.TaskStop
		}) {
			c.Verb = guard.Cleanup // the rules for a restart require a running instance
		}
	}
	ch.Carry = func(func() (*apitypes.Change, error)) (*apitypes.Change, error) { return carryRebuild(r, ch, req.Node) }
	answer, err := r.Submit(ch)
	return s.withLosses(answer, s.Rebuild(req.Node, source)), err
}

// carryRebuild proposes the request and the cleanup, and the restart only when their operations have ended. The result
// of a probe, or of a start that began before the request, would erase the restart. If a start has already carried out
// the request, a second cleanup replaces the restart, because the probe may have failed on the old data. The work
// continues if the client goes away, because the request would otherwise stay until some later start.
func carryRebuild(r *ops.Request, ch ops.Change, node string) (answer *apitypes.Change, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Ctx), ops.StopLimit)
	defer cancel()
	for _, cmd := range ch.Commands {
		if cmd.By = r.By; cmd.Restart != nil {
			awaitReprobe(r, ctx, cmd.Restart.Resource, node)
			r.Wait(ctx, answer.Index, cmd.Restart.Resource, func(apitypes.Event) error { return nil })
			if n := r.Backend.State().Nodes[node]; n == nil || n.Attributes[cmd.Restart.Resource+datagate.RebuildSuffix] == "" {
				cmd = state.Command{By: r.By, Cleanup: &state.Cleanup{Resource: cmd.Restart.Resource, Node: node, Look: true}}
			}
		}
		if answer, err = r.Propose(ctx, cmd, nil, ch.Object, ch.Text); err != nil {
			break
		}
	}
	return answer, err
}

// awaitReprobe waits for the probe that follows the cleanup of a running instance. It is no part of a plan.
func awaitReprobe(r *ops.Request, ctx context.Context, name, node string) {
	for due := true; due && ctx.Err() == nil; {
		changed, n := r.Backend.Changed(), r.Backend.State().Nodes[node]
		due = n != nil && n.Phase == state.PhaseMember && slices.ContainsFunc(mapkeys.Sorted(n.History), func(id string) bool {
			return state.BaseName(id) == name && n.History[id].Look && n.History[id].Last != nil
		})
		if due {
			_ = notify.Wait(ctx, changed) // the loop ends with ctx
		}
	}
}

func askRebuild(name, node string, yes bool) state.Command {
	return state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: name + datagate.RebuildSuffix, Value: "yes", Delete: !yes}}
}

// wouldRun returns an error unless the cluster would run and manage a database on a node after some commands.
func wouldRun(r *ops.Request, st *state.State, name, node string, commands ...state.Command) error {
	w := r.World()
	placed := slices.DeleteFunc(w.Placement(w.With(st, commands...)), func(p policy.Placement) bool { return state.BaseName(p.Resource) != name })
	switch {
	case slices.ContainsFunc(placed, func(p policy.Placement) bool { return p.Unmanaged && p.Node == node }):
		return notApplicable("%s is unmanaged or in maintenance on %s: end that first", name, node)
	case st.Nodes[node].Phase != state.PhaseMember || !slices.ContainsFunc(placed, func(p policy.Placement) bool { return p.Node == node }):
		return notApplicable("%s would not run on %s: see 'crm explain %[1]s %[2]s'", name, node)
	}
	return nil
}

// withLosses adds the writes that a change discards to its answer, which may be nil.
func (s surveyed) withLosses(answer *apitypes.Change, losses []string) *apitypes.Change {
	if answer == nil {
		return nil
	}
	for _, lost := range losses {
		if s.OtherSite != "" {
			lost += "; " + s.OtherSite
		}
		answer.Findings = append(answer.Findings, finding.New(db.WritesDiscarded, finding.Ask, "%s", lost).About(s.Resource, ""))
	}
	return answer
}

// choosePrimary makes a node the primary with its own data, or with a backup.
func choosePrimary(r *ops.Request, st *state.State, s surveyed, verb string, req apitypes.DatabaseRequest) (*apitypes.Change, error) {
	name, c := s.Resource, state.FindResource(st.Config.Policy, s.Resource)
	sealed := req.From == "" && st.Nodes[req.Node].Attributes[name+datagate.SealedSuffix] != ""
	if sealed || st.FollowsSite(name) || db.OfOtherSite(db.ReadReplication(st, c)) {
		return nil, notApplicable("%s has followed another site: use 'crm site switchover', 'crm site takeover' or 'crm site drill start'", name)
	}
	check, losses, text := checkPromotion, s.Promote(req.Node), fmt.Sprintf("%s restarts on all nodes, and %s becomes the primary", name, req.Node)
	if verb == "restore" {
		check, losses, text = checkRestore, s.Restore(), text+" with the backup; the present data of all nodes is set aside"
	}
	choice, err := json.Marshal(datagate.Choice{Node: req.Node, Record: db.RecordName(c), Backup: req.From})
	if err != nil {
		return nil, err
	}
	commands := []state.Command{{SetAttribute: &state.SetAttribute{Name: name + datagate.ChoiceSuffix, Value: string(choice)}}}
	for _, i := range s.Instances {
		if n := st.Nodes[i.Node]; i.Node != req.Node && n != nil && n.Phase == state.PhaseMember {
			commands = append(commands, askRebuild(name, i.Node, verb == "restore")) // a promotion withdraws the requests of an unfinished restore
		}
	}
	commands = append(append(commands, state.Command{Cleanup: &state.Cleanup{Resource: name, Look: true}}), startsOf(st, c)...)
	if err := wouldRun(r, st, name, req.Node, commands...); err != nil {
		return nil, err
	}
	if err := check(r, s, req); err != nil {
		return nil, err
	}
	answer, err := whileStopped(r, name, req.Force, text, commands)
	return s.withLosses(answer, losses), err
}

func checkPromotion(r *ops.Request, s surveyed, req apitypes.DatabaseRequest) error {
	follows := func(i apitypes.Instance) bool {
		return i.Node == req.Node && i.State == apitypes.InstanceStreaming && i.Differs == ""
	}
	switch {
	case s.primary == req.Node:
		return notApplicable("%s is already the primary of %s", req.Node, s.Resource)
	case s.primary != "" && slices.ContainsFunc(s.Instances, follows):
		return notApplicable("%s follows the primary on %s: 'crm resource move %s %[1]s' promotes it without loss", req.Node, s.primary, s.Resource)
	case s.Of(req.Node).Empty:
		return notApplicable("%s has no data of %s: choose another node, or use 'crm db restore'", req.Node, s.Resource)
	case s.sites != nil && s.sites.Newer(s.Resource) != "" && !req.Force:
		return apitypes.Refuse(apitypes.Unsafe, finding.New(db.OtherSiteNewer, finding.NeedsForce, "%s: run 'crm site takeover' at site %s", s.sites.Newer(s.Resource), s.sites.Other.Name))
	case !req.AcceptLoss && !r.DryRun:
		return apitypes.Errorf(apitypes.BadRequest, "promoting %s gives up the writes that it lacks: confirm that with --accept-loss", req.Node)
	}
	return nil
}

func checkRestore(r *ops.Request, s surveyed, req apitypes.DatabaseRequest) error {
	switch {
	case req.From == "" && s.Of(req.Node).Empty:
		return notApplicable("the data directory of %s on %s holds no backup: name the backup's directory with --from", s.Resource, req.Node)
	case req.From == "" && s.Of(req.Node).Error == "":
		return notApplicable("the server on %s is running, so its data directory holds no backup: name the backup's directory with --from", req.Node)
	case req.From == "":
		return nil
	case !filepath.IsAbs(req.From):
		return apitypes.Errorf(apitypes.BadRequest, "%q is not an absolute path", req.From)
	}
	backup, err := readOn(r, req.Node, s.Resource, apitypes.ReadingRequest{Backup: req.From})
	if err == nil && backup.Empty {
		return notApplicable("%s on %s holds no %s database", req.From, req.Node, s.Kind)
	}
	return err
}

// startsOf returns the commands that let a resource run, also if its clone was stopped.
func startsOf(st *state.State, c *policy.Resource) (commands []state.Command) {
	for _, part := range lookup.Relatives(st.Config.Policy, c) {
		if part.ID == c.ID || strings.EqualFold(st.Settings.Resources[part.ID].TargetRole, string(policy.RoleStopped)) {
			role := ops.Override(st.Config.Policy, part, "target-role", "Started", func(v string) bool { return strings.EqualFold(v, "Started") })
			commands = append(commands, state.Command{SetResource: &state.SetResource{Resource: part.ID, TargetRole: role}})
		}
	}
	return commands
}

// whileStopped stops a resource, and then proposes commands, the last of which start it. A restart would instead give
// the promoted role back to the same node. The work continues if the client goes away.
func whileStopped(r *ops.Request, name string, force bool, text string, commands []state.Command) (*apitypes.Change, error) {
	answer, err := r.Resource(name, "stop", apitypes.ResourceRequest{Force: force})
	if err != nil {
		return nil, err
	}
	if r.DryRun {
		answer.Changed, answer.Text = true, text
		return answer, nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Ctx), ops.StopLimit)
	defer cancel()
	if !r.AwaitStop(ctx, answer.Index, name) {
		return nil, notApplicable("%s did not stop on all nodes, so its data is unchanged: see 'crm status', and repeat the command or run 'crm resource start %[1]s'", name)
	}
	for _, cmd := range commands {
		cmd.By = r.By
		if answer, err = r.Propose(ctx, cmd, nil, name, text); err != nil {
			return nil, apitypes.Errorf(apitypes.AsError(err).Kind, "%s was stopped, but the change is incomplete: %v; repeat the command", name, err)
		}
	}
	return answer, nil
}
