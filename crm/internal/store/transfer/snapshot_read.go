package transfer

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/store/boltfile"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

// ErrNotSnapshot is returned for a file of another format.
var ErrNotSnapshot = errors.New("the file is not an etcd snapshot or database")

// sectorSize divides the size of every database, so a remainder shows that a checksum follows.
const sectorSize = 512

// snapshotIndex locates the latest version of each key. The values stay in the file.
type snapshotIndex struct {
	*Stream
	file     io.ReaderAt
	prefix   []byte
	latest   map[string]location
	versions int
	own      bool // Holdfast wrote the file
}

type location struct {
	offset int64
	size   int
}

// ReadSnapshot verifies an etcd snapshot or a member's database, and returns the keys with a prefix.
func ReadSnapshot(file io.ReaderAt, size int64, prefix string, now time.Time) (*Stream, error) {
	s := &Stream{Head: Head{Source: kv.Source{Revision: 1, At: now.UnixMilli()}}}
	index := &snapshotIndex{Stream: s, file: file, prefix: []byte(prefix), latest: map[string]location{}}
	buckets, err := boltfile.Read(file, size, index.add)
	hasChecksum := size%sectorSize != 0
	if err == nil && hasChecksum {
		err = verifyChecksum(file, size-sha256.Size)
	}
	if errors.Is(err, boltfile.ErrFormat) || err == nil && !(slices.Contains(buckets, keyBucket) && slices.Contains(buckets, metaBucket)) {
		return nil, ErrNotSnapshot
	} else if err != nil {
		return nil, fmt.Errorf("%w: %.80v", ErrDamaged, err)
	}
	s.Keys, s.Each = len(index.latest), index.each
	if index.versions > s.Keys {
		s.Omitted.of(History)
	}
	if !index.own {
		s.Omitted.Unchecked(V2Keys, "the file contains only v3 data")
	}
	if !hasChecksum {
		s.Omitted.Unchecked(RecentWrites, "a member's database has no checksum, and can lag behind its write-ahead log")
	}
	return s, nil
}

func verifyChecksum(file io.ReaderAt, size int64) error {
	sum, stored := sha256.New(), make([]byte, sha256.Size)
	_, err := io.Copy(sum, io.NewSectionReader(file, 0, size))
	if err == nil {
		_, err = file.ReadAt(stored, size)
	}
	if err == nil && !bytes.Equal(stored, sum.Sum(nil)) {
		return errors.New("the checksum does not match")
	}
	return err
}

func (x *snapshotIndex) add(bucket string, item boltfile.Item) (err error) {
	switch bucket {
	case keyBucket:
		return x.addVersion(item)
	case metaBucket: // a compaction may have removed the latest change, if that was a deletion
		if name := string(item.Key); (name == compactedKey || name == "scheduledCompactRev") && len(item.Value) >= revisionSize {
			x.Revision = max(x.Revision, int64(binary.BigEndian.Uint64(item.Value)))
		}
	case leaseBucket:
		x.Omitted.count(Leases, 1)
	case authBucket, userBucket, roleBucket:
		return x.addAccount(bucket, item)
	case alarmBucket:
		var alarm pb.AlarmMember
		err = proto.Unmarshal(item.Key, &alarm)
		x.Omitted.Add(Alarms, alarm.Alarm.String())
	case headBucket:
		var head Head
		err = json.Unmarshal(item.Value, &head)
		x.own, x.Ceiling = true, head.Ceiling
		x.Omitted.count(Znodes, head.Znodes)
	}
	return err
}

func (x *snapshotIndex) addVersion(item boltfile.Item) error {
	var k kv.Key
	deleted := len(item.Key) == revisionSize+1 && item.Key[revisionSize] == 't'
	if len(item.Key) != revisionSize && !deleted || proto.Unmarshal(item.Value, &k) != nil {
		return fmt.Errorf("invalid key at offset %d", item.Offset)
	}
	revision := int64(binary.BigEndian.Uint64(item.Key))
	if !deleted && k.ModRevision != revision {
		return fmt.Errorf("invalid revision at offset %d", item.Offset)
	}
	if x.Revision = max(x.Revision, revision); !bytes.HasPrefix(k.Key, x.prefix) {
		return nil
	}
	if x.versions++; deleted {
		delete(x.latest, string(k.Key))
	} else {
		x.latest[string(k.Key)] = location{item.Offset, len(item.Value)}
	}
	return nil
}

func (x *snapshotIndex) each(take func(kv.Saved) error) error {
	for _, name := range slices.Sorted(maps.Keys(x.latest)) {
		at := x.latest[name]
		k, value := &kv.Key{}, make([]byte, at.size)
		_, err := x.file.ReadAt(value, at.offset)
		if err == nil {
			err = proto.Unmarshal(value, k)
		}
		if err != nil {
			return fmt.Errorf("%w: %.80v", ErrDamaged, err)
		}
		if err := x.offer(k, take); err != nil {
			return err
		}
	}
	return nil
}
