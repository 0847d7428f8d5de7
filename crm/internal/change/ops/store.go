package ops

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
)

var errNoStore = apitypes.Errorf(apitypes.NoSuch, "the coordination store is not available on this node")

// Store has the figures of this node's copy of the applications' store.
func (r *Request) Store() (*apitypes.Store, error) {
	if backend.StoreOf(r.Backend) == nil {
		return nil, errNoStore
	}
	return backend.DescribeStore(r.Backend), nil
}

// DumpStore has all keys. A backup is needed most without quorum, so then they are those of this node's copy.
func (r *Request) DumpStore() (*transfer.Stream, error) {
	s := backend.StoreOf(r.Backend)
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
	s := backend.StoreOf(r.Backend)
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
	var result kv.Result
	load := func() error {
		result = s.Do(r.Ctx, kv.Op{Load: &piece})
		return result.Err
	}
	var err error
	if piece.Finish == nil || piece.Cancel {
		err = load()
	} else {
		err = r.Trail.Before(r.Ctx, r.By, loadText(piece, s.Store()), load)
	}
	if err != nil {
		return nil, apitypes.StoreError(err)
	}
	return &result.Loaded, nil
}

// loadText describes the last piece of a load for the audit trail.
func loadText(piece kv.Load, into *kv.Store) string {
	verb := "imported into the store"
	if piece.Mode == kv.Replace {
		verb = "restored the store"
	}
	text := fmt.Sprintf("%s: %d keys and znodes as of %s", verb, piece.Before+len(piece.Keys), time.UnixMilli(piece.Finish.At).UTC().Format(lookup.TimeFormat))
	if piece.Accounts == nil {
		return text
	}
	changes := into.Auth().Revived(piece.Accounts, piece.Mode == kv.Replace)
	if piece.Accounts.Enabled && !into.Auth().Enabled {
		changes = slices.Insert(changes, 0, "enables authentication")
	}
	return strings.Join(append([]string{text + ", with etcd users and roles"}, changes...), "; ")
}
