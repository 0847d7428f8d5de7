package transfer

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// Head describes the keys that follow.
type Head struct {
	kv.Source
	Keys   int   `json:"keys"` // at most
	Zxid   int64 `json:"zxid,omitempty"`
	Znodes int   `json:"znodes,omitempty"` // below the root, at most
	Leased int   `json:"leased,omitempty"` // keys that stay behind, because they belong to a session
	Behind bool  `json:"behind,omitempty"` // the node had no quorum, so its copy may lack the latest writes

	Ceiling  kv.Ceiling     `json:"ceiling,omitzero"`
	Accounts *auth.Accounts `json:"accounts,omitempty"` // nil without users and roles
}

// Stream is the keys of a store at one revision.
type Stream struct {
	Head
	// Omitted lists the data that stays at the source of an import. It is complete when Each has returned.
	Omitted Omissions
	// Each goes through the keys, once. Only if it returns nil were they all there, and undamaged.
	Each func(take func(kv.Saved) error) error
}

// offer passes a key to take, unless the key has a lease.
func (s *Stream) offer(k *kv.Key, take func(kv.Saved) error) error {
	if k.Lease == 0 {
		return take(kv.Save(k))
	}
	s.Leased++
	s.Omitted.Add(LeasedKeys, string(k.Key))
	return nil
}

// Dump is the stream of a store.
func Dump(s *kv.Store, now time.Time) *Stream {
	head := Head{
		Source: kv.Source{Revision: s.Revision, At: now.UnixMilli()}, Keys: s.Len() - s.Leased(), Leased: s.Leased(),
		Zxid: s.Tree.Zxid, Znodes: s.Tree.Len() - s.Tree.EphemeralCount(), Ceiling: s.Ceiling,
	}
	if a := s.Auth().Accounts; len(a.Users)+len(a.Roles) > 0 {
		head.Accounts = &a
	}
	return &Stream{Head: head, Each: func(take func(kv.Saved) error) error {
		for k := range s.Keys(kv.Prefix("")) {
			if k.Lease != 0 {
				continue
			}
			if err := take(kv.Save(k)); err != nil {
				return err
			}
		}
		for n := range s.Tree.All() {
			if !n.Saved() || s.Tree.Zxid == 0 {
				continue
			}
			if err := take(kv.Saved{Znode: n}); err != nil {
				return err
			}
		}
		return nil
	}}
}

// Line is one line of a dump. The first has the head, the last the checksum, and each other one a key or a znode.
type Line struct {
	Head *Head `json:"holdfast-store,omitempty"`
	kv.Saved
	Sum string `json:"sha256,omitempty"`
}

// maxLine is room for the largest key in base64.
const maxLine = 2 * settings.MaxRequestLimit

// Write renders a stream as lines of JSON.
func (s *Stream) Write(w io.Writer) error {
	buffer := bufio.NewWriterSize(w, 64<<10)
	out, sum := json.NewEncoder(buffer), newChecksum(s.Head)
	err := out.Encode(Line{Head: &s.Head})
	if err == nil {
		err = s.Each(func(k kv.Saved) error {
			sum.add(k)
			return out.Encode(Line{Saved: k})
		})
	}
	if err == nil {
		err = out.Encode(Line{Sum: sum.String()})
	}
	if err != nil {
		return err
	}
	return buffer.Flush()
}

// ErrDamaged is in every error of reading a dump.
var ErrDamaged = errors.New("the store dump is truncated or damaged")

// Read takes the head of a dump. The keys are read as the stream is gone through.
func Read(r io.Reader) (*Stream, error) {
	limit := &io.LimitedReader{R: r}
	in := json.NewDecoder(limit)
	next := func() (line Line, err error) {
		limit.N = maxLine
		if err := in.Decode(&line); err != nil {
			return line, fmt.Errorf("%w: %.80v", ErrDamaged, err)
		}
		return line, nil
	}
	first, err := next()
	if err != nil {
		return nil, err
	} else if first.Head == nil {
		return nil, fmt.Errorf("%w: the first line is missing", ErrDamaged)
	}
	return &Stream{Head: *first.Head, Each: func(take func(kv.Saved) error) error {
		sum := newChecksum(*first.Head)
		line, err := next()
		for ; err == nil && line.Sum == ""; line, err = next() {
			sum.add(line.Saved)
			if err := take(line.Saved); err != nil {
				return err
			}
		}
		switch {
		case err != nil:
			return err
		case line.Sum != sum.String():
			return fmt.Errorf("%w: the checksum does not match", ErrDamaged)
		case in.More():
			return fmt.Errorf("%w: unexpected data after the end", ErrDamaged)
		}
		return nil
	}}, nil
}

// checksum is of the content, so a dump survives another layout of its JSON.
type checksum struct{ hash.Hash }

func newChecksum(h Head) checksum {
	c := checksum{sha256.New()}
	c.numbers(h.Revision, h.At, int64(h.Keys))
	if h.Accounts != nil {
		_ = json.NewEncoder(c).Encode(h.Accounts) // plain data
	}
	return c
}

func (c checksum) numbers(all ...int64) {
	_ = binary.Write(c, binary.BigEndian, all) // a hash does not fail
}

func (c checksum) add(k kv.Saved) {
	c.numbers(int64(len(k.Key)), int64(len(k.Value)), k.Create, k.Mod, k.Version)
	c.Write(k.Key)
	if c.Write(k.Value); k.Znode != nil {
		c.Write(zkwire.AppendFrame(nil, k.Znode))
	}
}

func (c checksum) String() string { return hex.EncodeToString(c.Sum(nil)) }
