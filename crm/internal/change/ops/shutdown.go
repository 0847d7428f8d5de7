package ops

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Shutdown stops the whole cluster, or takes that back. The answer comes when all members have left, since no
// daemon can be asked after that.
func (r *Request) Shutdown(req apitypes.ShutdownRequest) (*apitypes.Change, error) {
	name := "cluster " + r.Backend.Cluster().Name
	ch := Change{
		Intent: guard.Intent{Verb: guard.Shutdown, Force: req.Force}, Text: name + " stops",
		Commands: []state.Command{{SetShutdown: &state.SetShutdown{Cancel: req.Cancel}}},
	}
	if req.Cancel {
		ch.Verb, ch.Text = guard.Record, name+" keeps running"
	}
	before := r.Backend.State()
	answer, err := r.Submit(ch)
	if err != nil || req.Cancel || r.DryRun || r.Hurried {
		return answer, err
	}
	for {
		changed := r.Backend.Changed()
		switch st := r.Backend.State(); {
		case st.Shutdown == nil:
			return nil, apitypes.Errorf(apitypes.NotApplicable, "%s keeps running: its stop was cancelled", name)
		case st.Shutdown.Over:
			answer.Text = name + " has stopped"
			tellOfShutdown(answer, before, st)
			return answer, nil
		}
		select {
		case <-changed:
		case <-r.Ctx.Done():
			return nil, apitypes.Errorf(apitypes.Unavailable, "%s is still stopping: see 'crm status'", name)
		}
	}
}

// tellOfShutdown notes the nodes that have not left in good order. What may still run is held.
func tellOfShutdown(answer *apitypes.Change, before, after *state.State) {
	for _, name := range mapkeys.Sorted(after.Nodes) {
		switch n, was := after.Nodes[name], before.Nodes[name]; {
		case len(n.Kept) > 0:
			kept := lists.Map(n.Kept, func(k state.Kept) string { return state.BaseName(k.Resource) })
			answer.Held = append(answer.Held, fmt.Sprintf("%s may still run on %s", strings.Join(kept, ", "), name))
		case n.Phase == state.PhaseLost:
			answer.Notes = append(answer.Notes, name+" was lost, and did not shut down with the other nodes")
		case after.Waking[name] != nil && after.Waking[name].LastError != "":
			answer.Notes = append(answer.Notes, name+" was fenced and is off: it will be switched on when the cluster next starts")
		case n.Fenced && was != nil && !was.Fenced:
			answer.Notes = append(answer.Notes, name+" was fenced during the shutdown: it may be off, or booting")
		}
	}
}
