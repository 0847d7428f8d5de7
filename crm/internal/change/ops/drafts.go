package ops

import (
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Drafts includes what was just saved through another node. Without a majority it
// answers with what this node has.
func (r *Request) Drafts() ([]state.Draft, error) {
	st, _ := backend.Fresh(r.Ctx, r.Backend)
	drafts, out := st.Drafts, []state.Draft{}
	for _, name := range mapkeys.Sorted(drafts) {
		out = append(out, drafts[name])
	}
	return out, nil
}

// SetDraft does not check the text: a commit does, against the cluster as it is then.
func (r *Request) SetDraft(set state.SetDraft) (*apitypes.Change, error) {
	cmd := state.Command{By: r.By, SetDraft: &set}
	// A draft over the limits must not get into the log. Only the log judges the revision,
	// since this node may lag.
	if refused := state.Rehearse(r.Backend.State(), cmd); refused != nil && (refused.Kind == state.Conflict || refused.Kind == state.Invalid) {
		return nil, apitypes.FromRefusal(refused)
	}
	text := "saved the draft " + set.Name
	if set.Delete {
		text = "deleted the draft " + set.Name
	}
	answer, err := r.Submit(Change{
		Intent: guard.Intent{Verb: guard.Record}, Commands: []state.Command{cmd}, Object: set.Name,
		Text: text, Already: "the draft " + set.Name + " has this text already" + nothingChanges,
	})
	if err == nil && !answer.Changed { // the index of the change is the draft's revision
		answer.Index = r.Backend.State().Drafts[set.Name].Revision
	}
	return answer, err
}
