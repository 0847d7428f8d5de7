// Package jobops carries out the API requests about jobs.
package jobops

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobview"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Jobs lists the jobs. Without a majority it answers with what this node has.
func Jobs(r *ops.Request) ([]apitypes.Job, error) {
	st, fresh := backend.Fresh(r.Ctx, r.Backend)
	out := append([]apitypes.Job{}, jobview.List(st, time.Now())...)
	for i := range out {
		out[i].Next, out[i].Stale = jobview.Next(st.Jobs.Jobs[out[i].Name], time.Now()), !fresh
	}
	return out, nil
}

func job(r *ops.Request, name string) (*state.State, *jobstate.Job, error) {
	st, _ := backend.Fresh(r.Ctx, r.Backend)
	if j := st.Jobs.Jobs[name]; j != nil {
		return st, j, nil
	}
	return nil, nil, noJob(st, name)
}

func operates(r *ops.Request, job string) bool { return r.RightsOf(r.Person).MayOperate(job) }

// Job has up to limit runs of a job, and says why the open ones are where they are.
func Job(r *ops.Request, name string, limit int) (*apitypes.JobDetails, error) {
	st, j, err := job(r, name)
	if err != nil {
		return nil, err
	}
	out := jobview.Details(st, j, time.Now(), limit, operates(r, name))
	out.Stale = !r.Backend.Cluster().Quorum
	if d, err := r.Backend.Decision(time.Now()); err == nil { // the status says why there is none
		jobview.Explain(out, st, j, d, time.Now())
	}
	return out, nil
}

// Run is one run of a job.
func Run(r *ops.Request, name string, id uint64) (*apitypes.Run, error) {
	_, j, err := job(r, name)
	if err != nil {
		return nil, err
	}
	run := j.Run(id)
	if run == nil && id != 0 && id <= j.Runs {
		return nil, apitypes.Errorf(apitypes.Gone, "the record of run %d of job %s is no longer kept", id, name)
	} else if run == nil {
		return nil, apitypes.Errorf(apitypes.NoSuch, "job %s has no run %d: see 'crm job show %[1]s'", name, id)
	}
	return new(jobview.Run(j, run, time.Now(), operates(r, name))), nil
}

// AskRun makes a run. It changes no placement, and is not judged.
func AskRun(r *ops.Request, name string, body apitypes.RunRequest) (*apitypes.Run, error) {
	if body.Node != "" && !body.Now {
		return nil, apitypes.Errorf(apitypes.BadRequest, "a queued run starts on any free node; the field 'node' is allowed only together with the field 'now'")
	}
	ctx, cancel := context.WithTimeout(r.Ctx, ops.ChangeLimit)
	defer cancel()
	select {
	case r.RunRequests <- struct{}{}:
		defer func() { <-r.RunRequests }()
	case <-ctx.Done():
		return nil, apitypes.Errorf(apitypes.Unavailable, "too many run requests are pending on this node, so the run was not created: try again")
	}
	cmd := state.Command{By: r.By, AskRun: &jobstate.Request{Job: name, Queue: !body.Now, Key: body.Key, Arguments: body.Arguments, Node: body.Node}}
	if state.Rehearse(r.Backend.State(), cmd) != nil { // what is refused must not fill the log, but this node may lag
		st, _, err := job(r, name)
		if err != nil {
			return nil, err
		}
		if refused := state.Rehearse(st, cmd); refused != nil {
			return nil, apitypes.FromRefusal(refused)
		}
	}
	out, err := r.Backend.Propose(ctx, cmd)
	if err != nil {
		return nil, err
	} else if out.Refused != nil {
		return nil, apitypes.FromRefusal(out.Refused)
	}
	answer := apitypes.Run{Job: name, ID: out.Run}
	if j := r.Backend.State().Jobs.Jobs[name]; j != nil && j.Run(out.Run) != nil {
		answer = jobview.Run(j, j.Run(out.Run), time.Now(), true)
	}
	answer.Repeated = out.Repeated
	return &answer, nil
}

// ChangeJob is "stop", "pause" or "resume".
func ChangeJob(r *ops.Request, name, verb string, body apitypes.JobRequest) (*apitypes.Change, error) {
	_, j, err := job(r, name)
	if err != nil {
		return nil, err
	}
	ch := ops.Change{Object: name}
	switch {
	case verb == "stop" && body.Run != 0:
		ch.Text, ch.Already = fmt.Sprintf("run %d of job %s is stopped", body.Run, name), fmt.Sprintf("run %d of job %s has already finished", body.Run, name)
	case verb == "stop":
		ch.Text, ch.Already = fmt.Sprintf("job %s: %s stopped", name, plain.Count(len(j.Active)+len(j.Waiting), "run")), "job "+name+" has no run to stop"
	case verb == "resume":
		return r.Record(name, "job "+name+" is resumed", state.Command{SetJob: &state.SetJob{Job: name}})
	case verb != "pause":
		return nil, apitypes.Errorf(apitypes.NoSuch, "the action for a job must be stop, pause or resume, not %.40q", verb)
	case !body.Until.IsZero() && body.Until.Before(time.Now()):
		return nil, apitypes.Errorf(apitypes.BadRequest, "%s is in the past, so nothing was paused", body.Until.UTC().Format(time.RFC3339))
	default:
		set := &state.SetJob{Job: name, Pause: true, Until: max(body.Until.Unix(), 0), Reason: plain.Line(body.Reason, 200)}
		return r.Record(name, "job "+name+" is paused; active runs continue", state.Command{SetJob: set})
	}
	ch.Verb, ch.Commands = guard.Record, []state.Command{{StopRuns: &state.StopRuns{Job: name, Run: body.Run}}}
	return r.Submit(ch)
}

// RunOutput is what an attempt has printed from an offset on. If its node does not have that, it is the end that the record has.
func RunOutput(r *ops.Request, name string, token uint64, offset int64) (*apitypes.RunOutput, error) {
	_, j, err := job(r, name)
	if err != nil {
		return nil, err
	}
	a, found := j.Attempt(token)
	nodes := backend.ServicesOf(r.Backend).Jobs
	if !found || nodes == nil {
		return nil, apitypes.Errorf(apitypes.NoSuch, "job %s has no record of an attempt with the token %d", name, token)
	}
	out, err := nodes.RunOutput(r.Ctx, a.Node, name, token, offset)
	why := a.Node + " no longer has the output"
	switch {
	case err != nil && a.Result == "":
		return nil, apitypes.Errorf(apitypes.Unavailable, "the output is stored on %s, which is not responding", a.Node)
	case err != nil:
		why = a.Node + " does not answer"
	case len(out.Data) > 0 || offset >= a.Output:
		out.Ended = a.Result != ""
		return out, nil
	}
	return &apitypes.RunOutput{Data: []byte(a.Tail), Offset: max(a.Output-int64(len(a.Tail)), 0), Ended: true, Tail: why}, nil
}

// noJob is the error for a name that no job has.
func noJob(st *state.State, name string) error {
	hint := ""
	if near := nearest.Name(name, mapkeys.Sorted(st.Jobs.Jobs)); near != "" {
		hint = ": did you mean " + near + "?"
	}
	return backend.Unknown(finding.Finding{}, "there is no job %.80s%s", name, hint)
}
