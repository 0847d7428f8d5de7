package kv

import (
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// keyCost is the memory that a key takes beside its name and value. It counts, so that a quota
// also bounds the number of keys.
const keyCost = 160

// Size is what a key counts for a quota; 0 for none and for a deleted one.
func Size(k *Key) int64 {
	if k.GetVersion() == 0 {
		return 0
	}
	return int64(len(k.Key) + len(k.Value) + keyCost)
}

// Used is the size of the keys with a prefix. It is known for "" and the spaces; others are counted.
func (s *Store) Used(prefix string) (bytes int64) {
	if prefix == "" {
		return s.bytes
	}
	if i := slices.IndexFunc(s.spaces.Spaces, func(o settings.Space) bool { return o.Prefix == prefix }); i >= 0 {
		return s.within[i]
	}
	for k := range s.Keys(Prefix(prefix)) {
		bytes += Size(k)
	}
	return bytes
}

// divide counts by the spaces of other settings from now on.
func (s *Store) divide(c *settings.Coordination) {
	if c == s.spaces {
		return
	}
	within := make([]int64, len(c.Spaces))
	for i, space := range c.Spaces {
		within[i] = s.Used(space.Prefix)
	}
	s.spaces, s.within = c, within
}

// growth is what a transaction would add, to the whole store and to each space that it writes.
type growth struct {
	whole   int64
	inSpace map[int]int64
}

func (g *growth) add(s *Store, key []byte, bytes int64) {
	g.whole += bytes
	if i := s.spaces.SpaceOf(key); i >= 0 {
		if g.inSpace == nil {
			g.inSpace = map[int]int64{}
		}
		g.inSpace[i] += bytes
	}
}

// room refuses growth beyond a quota.
//
// Invariant: what does not grow is never refused, even where a lowered quota is exceeded already.
func (s *Store) room(g growth) error {
	for i, space := range s.spaces.Spaces {
		if more := g.inSpace[i]; more > 0 && space.Quota > 0 && s.within[i]+more > space.Quota {
			return status.Errorf(codes.ResourceExhausted, "the space %q is full (quota %s): delete keys, or raise its quota", space.Prefix, bytesize.Text(space.Quota))
		}
	}
	if quota := s.spaces.Whole().Quota; g.whole > 0 && s.Bytes()+g.whole > quota {
		return status.Errorf(codes.ResourceExhausted, "the store is full (quota %s): delete keys, or raise the quota of the coordination block", bytesize.Text(quota))
	}
	return nil
}
