package fleetops

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/groups"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roller"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/rollview"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// maxRollCommand bounds the bytes of a command, which every member keeps.
const maxRollCommand = 16 << 10

func rollSpec(q apitypes.RollRequest) (roll.Spec, error) {
	settle, wrong := *cmp.Or(q.SettleMS, new(int64(30_000))), ""
	switch words := strings.Join(q.Command, " "); {
	case q.Reboot == (len(q.Command) > 0) || len(q.Command) > 0 && q.Command[0] == "":
		wrong = "a rolling change requires either a command or a reboot"
	case len(words) > maxRollCommand || strings.Contains(words, "\x00"):
		wrong = "the command of a rolling change must not exceed 16 KiB or contain a NUL byte: send a script file instead"
	case q.IfNeeded && !q.Reboot || q.File != "" && q.Reboot:
		wrong = "the option to reboot only if needed is valid only for a rolling reboot, and a file can be sent only with a command"
	case q.File != "" && !roll.IsFile(q.File):
		wrong = "the file for a rolling change must have a path such as " + roll.Folders + "RANDOM/NAME"
	case q.AtOnce < 0 || q.TimeoutMS < 0 || q.TimeoutMS > 7*24*time.Hour.Milliseconds():
		wrong = "a rolling change must process at least one node at a time, and its command timeout must not exceed a week"
	case settle < 0 || settle > 24*time.Hour.Milliseconds():
		wrong = "the settle time of a rolling change must be between zero and one day"
	}
	if wrong != "" {
		return roll.Spec{}, apitypes.Errorf(apitypes.BadRequest, "%s", wrong)
	}
	return roll.Spec{
		Command: q.Command, File: q.File, IfNeeded: q.IfNeeded, Drain: q.Drain || q.Reboot, Force: q.Force, AtOnce: max(q.AtOnce, 1), NotBefore: max(q.NotBefore.UnixMilli(), 0),
		Settle: time.Duration(settle) * time.Millisecond, Timeout: cmp.Or(time.Duration(q.TimeoutMS)*time.Millisecond, time.Hour),
	}, nil
}

// StartRoll begins a roll. The rules judge each node when its turn has come; a dry run tells what they would say now.
func StartRoll(r *ops.Request, q apitypes.RollRequest) (*apitypes.RollStatus, error) {
	spec, err := rollSpec(q)
	if err != nil {
		return nil, err
	}
	if err := r.CatchUp(r.Ctx); err != nil {
		return nil, err
	}
	st, w := r.Backend.State(), r.World()
	nodes, err := groups.Resolve(cmp.Or(q.On, "@all"), st, w.Cluster)
	if err != nil {
		return nil, err
	}
	cmd := state.Command{By: r.By, StartRoll: &state.StartRoll{Spec: spec, Nodes: roller.Order(st, w, nodes)}}
	begun, err := lookup.Imagine(st, cmd, w.Now)
	if err == nil && w.Cluster.Format != 0 {
		_, err = cmd.EncodeFor(w.Cluster.Format) // before anybody uploads a file
	}
	if err != nil {
		return nil, apitypes.AsError(err)
	}
	change := ops.Change{Intent: guard.Intent{Verb: guard.Roll, Force: spec.Force}, Commands: []state.Command{cmd}}
	if _, _, err := r.Judge(st, change, &inquiry.Answers{}); err != nil {
		return nil, err
	}
	if r.DryRun {
		plan := rollview.Of(begun, w.Now, true)
		roller.Foresee(st, w, spec, plan.Nodes)
		return plan, nil
	}
	return afterRollChange(r, "a roll begins: "+spec.What(), cmd)
}

func afterRollChange(r *ops.Request, text string, cmd state.Command) (*apitypes.RollStatus, error) {
	if _, err := r.Record("", text, cmd); err != nil {
		return nil, err
	}
	return Roll(r)
}

// latestRoll returns a state that has a roll. Without a majority it is what this node has.
func latestRoll(r *ops.Request) (*state.State, error) {
	if st, _ := backend.Fresh(r.Ctx, r.Backend); st.Roll != nil {
		return st, nil
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "no rolling change has been run yet: see 'crm roll --help'")
}

// Roll is the latest roll.
func Roll(r *ops.Request) (*apitypes.RollStatus, error) {
	st, err := latestRoll(r)
	if err != nil {
		return nil, err
	}
	out := rollview.Of(st, time.Now(), r.RightsOf(r.Person).Has(apitypes.RoleConfigure))
	if out.State == apitypes.RollRunning && !r.Backend.Cluster().Quorum {
		out.Why = "this node has no quorum, so its information may be out of date"
	}
	return out, nil
}

// SteerRoll is "resume", "skip" or "abort".
func SteerRoll(r *ops.Request, verb string, q apitypes.SteerRequest) (*apitypes.RollStatus, error) {
	if verb != "resume" && verb != "skip" && verb != "abort" {
		return nil, apitypes.Errorf(apitypes.NoSuch, "the action for a rolling change must be resume, skip or abort, not %.40q", verb)
	} else if (q.Node != "") != (verb == "skip") || q.Again && verb != "resume" {
		return nil, apitypes.Errorf(apitypes.BadRequest, "the action 'skip' requires a node, and the field 'again' is valid only with the action 'resume'")
	}
	steer := &state.SteerRoll{Roll: q.Roll, Abort: verb == "abort", Skip: q.Node, Again: q.Again}
	if latest := r.Backend.State().ServiceRoll; latest != nil && latest.ID == q.Roll {
		if _, err := r.Record("", latest.Author()+": "+verb, state.Command{SteerRoll: steer}); err != nil {
			return nil, err
		}
		return rollview.OfServices(r.Backend.State(), time.Now()), nil
	}
	st, err := latestRoll(r)
	if err != nil {
		return nil, err
	}
	steer.Roll = cmp.Or(q.Roll, st.Roll.ID)
	return afterRollChange(r, fmt.Sprintf("roll %d: %s", steer.Roll, verb), state.Command{SteerRoll: steer})
}

// RollOutput is what a node's command has printed from an offset on. If the node does not answer, it is the end that the state has.
func RollOutput(r *ops.Request, node string, offset int64) (*apitypes.RunOutput, error) {
	st, err := latestRoll(r)
	if err != nil {
		return nil, err
	}
	t := st.Roll.Turn(node)
	nodes := backend.ServicesOf(r.Backend).Rolls
	if t == nil {
		return nil, apitypes.Errorf(apitypes.NoSuch, "%.80s is not a node of roll %d", node, st.Roll.ID)
	} else if t.Token == 0 || nodes == nil {
		return &apitypes.RunOutput{Ended: true}, nil
	}
	out, err := nodes.RollOutput(r.Ctx, node, t.Token, offset)
	switch ended := !t.Ordered() || !st.Roll.Open(); {
	case err == nil:
		out.Ended = ended
		return out, nil
	case !ended:
		return nil, apitypes.Errorf(apitypes.Unavailable, "the output is stored on %s, which is not responding", node)
	}
	return &apitypes.RunOutput{Data: []byte(t.End.Tail), Offset: max(t.End.Output-int64(len(t.End.Tail)), 0), Ended: true, Tail: node + " does not answer"}, nil
}
