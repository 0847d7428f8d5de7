package transfer

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"io"
	"slices"
	"time"

	"go.etcd.io/etcd/server/v3/lease/leasepb"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/store/boltfile"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

// An etcd snapshot is a bbolt file with these buckets, followed by the file's SHA-256.
const (
	keyBucket   = "key" // all versions of all keys, by revision
	metaBucket  = "meta"
	leaseBucket = "lease"
	alarmBucket = "alarm"
	authBucket  = "auth"
	userBucket  = "authUsers"
	roleBucket  = "authRoles"
	headBucket  = "holdfast" // the Head as JSON; etcd ignores this bucket

	compactedKey = "finishedCompactRev"
	revisionSize = 17 // a deletion's revision is followed by the letter t
)

// appendRevision encodes a revision and the position of a change within that revision.
func appendRevision(b []byte, revision int64, position int) []byte {
	return binary.BigEndian.AppendUint64(append(binary.BigEndian.AppendUint64(b, uint64(revision)), '_'), uint64(position))
}

// Snapshot prepares an etcd snapshot of a store's keys, leases, users and roles. It returns the size of the database,
// and a function that writes the database and returns the checksum that must follow it.
//
// Znodes are omitted, because their ACLs grant nothing to etcd clients.
func Snapshot(s *kv.Store, now time.Time) (size int64, write func(io.Writer) (sum []byte, err error)) {
	head, _ := json.Marshal(Dump(s, now).Head) // plain data
	size, database := boltfile.Plan(map[string]boltfile.Bucket{
		keyBucket:   keyItems(s),
		leaseBucket: leaseItems(s),
		metaBucket:  oneItem(compactedKey, appendRevision(nil, s.Revision, 0)),
		headBucket:  oneItem("head", head),
		authBucket:  authItems(s.Auth()),
		userBucket:  namedItems(s.Auth().Users, userMessage),
		roleBucket:  namedItems(s.Auth().Roles, roleMessage),
		alarmBucket: nil, "cluster": nil, "members": nil, "members_removed": nil,
	})
	return size, func(w io.Writer) ([]byte, error) {
		sum := sha256.New()
		err := database(io.MultiWriter(w, sum))
		return sum.Sum(nil), err
	}
}

func oneItem(key string, value []byte) boltfile.Bucket {
	return func(yield func(key, value []byte) bool) { yield([]byte(key), value) }
}

func keyItems(s *kv.Store) boltfile.Bucket {
	keys := slices.AppendSeq(make([]*kv.Key, 0, s.Len()), s.Keys(kv.Prefix("")))
	slices.SortFunc(keys, func(a, b *kv.Key) int { return cmp.Compare(a.ModRevision, b.ModRevision) })
	return func(yield func(key, value []byte) bool) {
		var revision, value []byte
		for i, k := range keys {
			revision = appendRevision(revision[:0], k.ModRevision, i)
			value, _ = proto.MarshalOptions{}.MarshalAppend(value[:0], k) // only bytes and numbers
			if !yield(revision, value) {
				return
			}
		}
	}
}

func leaseItems(s *kv.Store) boltfile.Bucket {
	sessions := slices.SortedFunc(s.Sessions(), func(a, b *kv.Session) int { return cmp.Compare(uint64(a.ID), uint64(b.ID)) })
	return func(yield func(key, value []byte) bool) {
		for _, session := range sessions {
			value, _ := proto.Marshal(&leasepb.Lease{ID: session.ID, TTL: session.TTL}) // only numbers
			if !yield(binary.BigEndian.AppendUint64(nil, uint64(session.ID)), value) {
				return
			}
		}
	}
}
