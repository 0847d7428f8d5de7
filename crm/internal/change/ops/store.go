package ops

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
)

var errNoStore = apitypes.Errorf(apitypes.NoSuch, "the coordination store is not available on this node")

// Store has the figures of this node's copy of the applications' store.
func (r *Request) Store() (*apitypes.Store, error) {
	if backend.StoreOf(r.backend) == nil {
		return nil, errNoStore
	}
	return backend.DescribeStore(r.backend), nil
}

// DumpStore has all keys. A backup is needed most without quorum, so then they are those of this node's copy.
func (r *Request) DumpStore() (*transfer.Stream, error) {
	s := backend.StoreOf(r.backend)
	if s == nil {
		return nil, errNoStore
	}
	_, noQuorum := s.Latest(r.Ctx)
	if err := s.CatchUp(r.Ctx); err != nil {
		return nil, apitypes.StoreError(err)
	}
	keys := transfer.Dump(s.Store(), time.Now())
	keys.Behind = noQuorum != nil
	return keys, nil
}

// LoadStore takes a piece of an import or a restore.
func (r *Request) LoadStore(piece kv.Load) (*kv.Loaded, error) {
	s := backend.StoreOf(r.backend)
	if s == nil {
		return nil, errNoStore
	}
	if s.Log.View().Format < settings.ExtendedFormat {
		if piece.Accounts != nil || piece.Secret != "" {
			return nil, apitypes.StoreError(kv.ErrAuthNeedsUpgrade)
		}
		piece.Ceiling = kv.Ceiling{} // older members cannot decode the field, and raise revisions further anyway
	}
	if err := kv.CheckLoad(&piece, s.Settings()); err != nil {
		return nil, apitypes.StoreError(err)
	}
	result := s.Do(r.Ctx, kv.Op{Load: &piece})
	if result.Err != nil {
		return nil, apitypes.StoreError(result.Err)
	}
	if done := result.Loaded; piece.Finish != nil {
		r.log.Info("keys were loaded into the store", "by", r.By, "mode", piece.Mode, "written", done.Written, "removed", done.Removed, "znodes", done.Znodes, "revision", done.Revision)
	}
	return &result.Loaded, nil
}
