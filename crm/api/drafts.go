package api

import (
	"context"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// draftSyncLimit is how long a node tries to catch up before it lists the drafts.
const draftSyncLimit = 2 * time.Second

// Drafts are the configurations in preparation, ordered by name.
func (c *Client) Drafts(ctx context.Context) ([]state.Draft, error) {
	list, err := call[[]state.Draft](ctx, c, http.MethodGet, "drafts", nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// SetDraft creates, replaces or deletes a draft. The index of the change is its new revision.
func (c *Client) SetDraft(ctx context.Context, set state.SetDraft) (*apitypes.Change, error) {
	return call[apitypes.Change](ctx, c, http.MethodPost, "drafts", set)
}

// getDrafts includes what was just saved through another node. Without a majority it
// answers with what this node has.
func (s *Server) getDrafts(r *http.Request) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), draftSyncLimit)
	defer cancel()
	_ = s.backend.Sync(ctx)
	drafts, out := s.backend.State().Drafts, []state.Draft{}
	for _, name := range mapkeys.Sorted(drafts) {
		out = append(out, drafts[name])
	}
	return out, nil
}

// postDraft does not check the text: a commit does, against the cluster as it is then.
func (s *Server) postDraft(r *http.Request) (any, error) {
	var set state.SetDraft
	if err := decode(r, &set); err != nil {
		return nil, err
	}
	cmd := state.Command{By: author(r.Context()), SetDraft: &set}
	// A draft over the limits must not get into the log. Only the log judges the revision,
	// since this node may lag.
	if refused := state.Rehearse(s.backend.State(), cmd); refused != nil && (refused.Kind == state.Conflict || refused.Kind == state.Invalid) {
		return nil, apitypes.FromRefusal(refused)
	}
	text := "saved the draft " + set.Name
	if set.Delete {
		text = "deleted the draft " + set.Name
	}
	return s.proposeIfNew(r.Context(), cmd, set.Name, text)
}
