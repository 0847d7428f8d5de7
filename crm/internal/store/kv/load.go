package kv

import (
	"bytes"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// A load brings the keys of a backup or of another store. They are too many for one entry, so they
// come in pieces and wait out of sight.
//
// Invariant: readers see all keys of a load or none. It changes no session and no key of a session,
// so it frees no lock. Every key that it writes has revisions above all earlier ones, here and at its source.

// Saved is a key outside a store, or a znode.
type Saved struct {
	Key     []byte `json:"key,omitempty"`
	Value   []byte `json:"value,omitempty"`
	Create  int64  `json:"create,omitempty"` // the revision that created it
	Mod     int64  `json:"mod,omitempty"`    // the revision of its last change
	Version int64  `json:"version,omitempty"`

	Znode *znode.Node `json:"znode,omitempty"` // in place of all the above
}

// Save leaves out the key's session.
func Save(k *Key) Saved {
	return Saved{k.Key, k.Value, k.CreateRevision, k.ModRevision, k.Version, nil}
}

// Size is what the key will count for a quota.
func (k Saved) Size() int64 {
	if k.Znode != nil {
		return k.Znode.Size()
	}
	return int64(len(k.Key) + len(k.Value) + keyCost)
}

// LoadMode says what a load does to the keys that are there.
type LoadMode string

// The modes.
const (
	Add       LoadMode = "add"       // it is refused if it would change a value, or brings znodes to a tree that has some
	Overwrite LoadMode = "overwrite" // its values win. If it has znodes, all others go
	Replace   LoadMode = "replace"   // all other keys and znodes without a session go. No quota applies, since a backup brings its own
)

// Load is one piece of a load.
type Load struct {
	ID     int64    `json:"id"` // any number, the same in all pieces
	Mode   LoadMode `json:"mode,omitempty"`
	Before int      `json:"before,omitempty"` // keys in the earlier pieces; with 0 it takes the place of any unfinished load
	Keys   []Saved  `json:"keys,omitempty"`   // keys in ascending order, znodes after their parents; one key, or about 1 MiB at most
	Finish *Source  `json:"finish,omitempty"` // set in the last piece, which makes all loaded keys visible
	Cancel bool     `json:"cancel,omitempty"` // it drops the earlier pieces

	Ceiling Ceiling `json:"ceiling,omitzero"` // in the last piece, if the source is a backup that has a ceiling

	Accounts *auth.Accounts `json:"accounts,omitempty"` // in the last piece, if the source has users or roles
	Secret   string         `json:"secret,omitempty"`   // random; it signs tokens if Accounts enables authentication
}

// Source is the store from which keys were read.
type Source struct {
	Revision int64 `json:"revision"`
	At       int64 `json:"at"` // when it had that revision, in Unix milliseconds
}

// Loaded is what a load has done. Before its last piece all numbers are 0.
type Loaded struct {
	Revision int64 `json:"revision"`           // of the store after it
	Written  int   `json:"written"`            // keys
	Removed  int   `json:"removed"`            // keys that the load does not have
	Skipped  int   `json:"skipped"`            // keys that belong to a session here, and stay as they are
	Znodes   int   `json:"znodes,omitempty"`   // below the root
	KeptOut  int   `json:"kept-out,omitempty"` // znodes of the load at or below the path of an ephemeral one
}

// loading is an unfinished load. The zero value is none.
type loading struct {
	ID     int64 `json:"id"`
	At     int64 `json:"at"`    // of its last piece
	Count  int   `json:"count"` // of keys
	Znodes int   `json:"znodes,omitempty"`
	Import bool  `json:"import,omitempty"` // of znodes
	Bytes  int64 `json:"bytes"`

	keys []*Key      // a store shares the array with its successor
	tree *znode.Tree // nil without znodes
}

const (
	loadTimeout  = 10 * time.Minute // between two pieces
	maxSourceRev = 1 << 60          // far from an overflow
)

// loadLimits returns the maximum size of a load, and of the keys, the history and the load together.
func loadLimits(c Cluster) (load, total int64) {
	if c.Format() < settings.ExtendedFormat { // older members accept snapshots of up to 512 MiB
		return 256<<20 + MaxRequest, 480 << 20
	}
	return settings.MaxQuota + settings.MaxQuota/4, 3 * settings.MaxQuota // a full store can exceed its quota
}

// CheckSize refuses a key or znode that is larger than a request may be.
func (k Saved) CheckSize(limit int) error {
	kind, name, size := "key", k.Key, len(k.Key)+len(k.Value)
	if n := k.Znode; n != nil {
		kind, name, size = "znode", []byte(n.Path), len(n.Path)+len(n.Data)
	}
	switch {
	case size > settings.MaxRequestLimit:
		return status.Errorf(codes.InvalidArgument, "the %s %.50q has %d bytes, but max-request-size cannot exceed %s", kind, name, size, bytesize.Text(settings.MaxRequestLimit))
	case size > limit:
		return status.Errorf(codes.InvalidArgument, "the %s %.50q has %d bytes: raise max-request-size (%s) in the coordination block", kind, name, size, bytesize.Text(int64(limit)))
	}
	return nil
}

// CheckLoad refuses a piece that is invalid or exceeds the request limit. The log holds only those that have passed.
func CheckLoad(l *Load, in *settings.Coordination) error {
	limit := in.RequestLimit()
	if l.Mode == Replace { // a backup's settings are restored after its keys
		limit = settings.MaxRequestLimit
	}
	var size int64
	for _, k := range l.Keys {
		if err := k.CheckSize(limit); err != nil {
			return err
		}
		switch size += k.Size(); {
		case k.Znode != nil && k.Znode.Check() != nil:
			return status.Errorf(codes.InvalidArgument, "the znode %.60q %v", k.Znode.Path, k.Znode.Check())
		case k.Znode != nil:
		case len(k.Key) == 0:
			return status.Error(codes.InvalidArgument, "the imported data has an empty key")
		case k.Version < 1 || k.Version > maxSourceRev || k.Create > k.Mod:
			return status.Errorf(codes.InvalidArgument, "the key %.60q has an invalid version or revision", k.Key)
		}
	}
	if len(l.Keys) > 1 && size > MaxRequest+keyCost {
		return status.Error(codes.InvalidArgument, "each chunk of an import or restore must be at most 1 MiB, or have only one key")
	}
	if f, c := l.Finish, l.Ceiling; f != nil && (min(f.Revision, c.Revision, c.Zxid) < 0 || max(f.Revision, c.Revision, c.Zxid) > maxSourceRev || f.At <= 0) {
		return status.Error(codes.InvalidArgument, "the imported data has an invalid revision or timestamp")
	}
	if l.Accounts != nil {
		if l.Finish == nil || len(l.Secret) < 16 {
			return status.Error(codes.InvalidArgument, "users and roles must be in the last chunk, with a random secret of at least 16 characters")
		} else if err := l.Accounts.Check(); err != nil {
			return err
		}
	}
	if !l.Cancel && !slices.Contains([]LoadMode{Add, Overwrite, Replace}, l.Mode) {
		return status.Errorf(codes.InvalidArgument, "the import mode must be add, overwrite or replace, not %.20q", l.Mode)
	}
	return nil
}

// load takes a piece. After an error the load is over.
func (s *Store) load(l *Load, at int64, c Cluster) (done Loaded, err error) {
	if l.Before == 0 && !l.Cancel {
		s.loading = loading{ID: l.ID}
	}
	own := s.loading.ID == l.ID
	switch {
	case l.Cancel:
	case !own || s.loading.Count+s.loading.Znodes != l.Before:
		err = status.Error(codes.Aborted, "the keys sent so far were discarded, because another import or restore has begun or the transfer was idle for too long")
	default:
		if err = s.stage(l, at, c); err == nil && l.Finish == nil {
			return done, nil
		} else if err == nil {
			done, err = s.finish(l, at, c)
		}
	}
	if own {
		s.loading = loading{}
	}
	return done, err
}

// stage keeps the keys of a piece. What the last piece would be refused for is told early.
func (s *Store) stage(l *Load, at int64, c Cluster) error {
	w := &s.loading
	if err := s.stageZnodes(l); err != nil {
		return err
	}
	for _, saved := range l.Keys {
		if saved.Znode != nil {
			continue
		}
		k := &Key{Key: saved.Key, Value: saved.Value, CreateRevision: saved.Create, ModRevision: saved.Mod, Version: saved.Version}
		if w.Count > 0 && bytes.Compare(w.keys[w.Count-1].Key, k.Key) >= 0 {
			return status.Errorf(codes.InvalidArgument, "the key %.60q is out of order or duplicated", k.Key)
		}
		if err := l.Mode.permits(k, s.Get(k.Key)); err != nil {
			return err
		}
		w.keys, w.Count, w.Bytes = append(w.keys, k), w.Count+1, w.Bytes+Size(k)
	}
	maxLoad, maxTotal := loadLimits(c)
	switch w.At = at; {
	case w.Bytes > maxLoad || l.Mode != Replace && w.Bytes > s.spaces.Whole().Quota:
		return status.Errorf(codes.ResourceExhausted, "the data exceeds the store's quota of %s", bytesize.Text(s.spaces.Whole().Quota))
	case s.overloaded(c):
		return status.Errorf(codes.ResourceExhausted, "the existing keys, their history and the new keys together exceed %s: delete some keys first", bytesize.Text(maxTotal))
	}
	return nil
}

func (m LoadMode) permits(k, prev *Key) error {
	if m == Add && prev != nil && prev.Lease == 0 && !bytes.Equal(prev.Value, k.Value) {
		return status.Errorf(codes.AlreadyExists, "the key %.60q exists with another value", k.Key)
	}
	return nil
}

func (s *Store) overloaded(c Cluster) bool {
	_, limit := loadLimits(c)
	return s.Bytes()+s.past.bytes()+s.loading.Bytes > limit
}

// forgetLoad drops a load whose client is gone, or for which the store has no room any more.
func (s *Store) forgetLoad(now int64, c Cluster) {
	if now-s.loading.At > loadTimeout.Milliseconds() || s.overloaded(c) {
		s.loading = loading{}
	}
}

// finish judges the whole load, and then carries it out, which can not fail.
func (s *Store) finish(l *Load, at int64, c Cluster) (done Loaded, err error) {
	accounts, err := s.authAfter(l)
	if err != nil {
		return done, err
	}
	var g growth
	var revisions []int64
	for _, k := range s.loading.keys {
		prev := s.Get(k.Key)
		if err := l.Mode.permits(k, prev); err != nil {
			return done, err
		}
		if prev.GetLease() == 0 {
			g.add(s, k.Key, Size(k)-Size(prev))
		}
		revisions = append(revisions, k.CreateRevision, k.ModRevision)
	}
	if tree := s.loading.tree; tree != nil {
		g.whole, done.Znodes = g.whole+tree.Bytes()-s.Tree.Bytes(), tree.Len()
	}
	if l.Mode == Replace {
		done.Removed = s.removeOthers(s.loading.keys)
	} else if err := s.room(g); err != nil {
		return done, err
	}
	s.AuthState = accounts
	defer s.raiseCeiling(at)
	sourceRevision, sourceZxid := s.sourceReach(l, at, c)
	done.KeptOut = s.finishZnodes(l.Mode, sourceZxid)
	if done.Znodes -= done.KeptOut; s.loading.Import && s.loading.Count == 0 {
		done.Revision = s.Revision // the keys and their watches are not concerned
		return done, nil
	}
	// The keys keep the order of their revisions, by which queues are sorted.
	slices.Sort(revisions)
	revisions = slices.Compact(revisions)
	first := max(s.Revision, sourceRevision) + 1
	renumber := func(revision int64) int64 {
		i, _ := slices.BinarySearch(revisions, revision)
		return first + int64(i)
	}
	for _, k := range s.loading.keys {
		prev := s.Get(k.Key)
		if prev.GetLease() != 0 {
			done.Skipped++
			continue
		}
		s.set(&Key{Key: k.Key, Value: k.Value, CreateRevision: renumber(k.CreateRevision), ModRevision: renumber(k.ModRevision), Version: max(k.Version, prev.GetVersion()+1)})
		done.Written++
	}
	s.Revision = first + int64(len(revisions)) + 1 // no watch has come as far as this, so all of them end
	s.Compacted, s.past, s.dropped, done.Revision = s.Revision, nil, 0, s.Revision
	return done, nil
}

// removeOthers deletes the keys that have no session and are not in a sorted list.
func (s *Store) removeOthers(kept []*Key) (removed int) {
	for _, k := range slices.Collect(s.Keys(Prefix(""))) {
		_, found := slices.BinarySearchFunc(kept, k.Key, func(o *Key, name []byte) int { return bytes.Compare(o.Key, name) })
		if !found && k.Lease == 0 {
			s.set(&Key{Key: k.Key})
			removed++
		}
	}
	return removed
}
