package membership

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// Self returns this node's own record as its files have it, for callers that need it before
// Open: a transport binds these addresses.
func Self(dir string) (core.Peer, error) {
	id, err := readIdentity(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return core.Peer{}, fmt.Errorf("membership in %s: this node does not belong to a cluster; run `crm cluster init` or `crm cluster join` first", dir)
	}
	return id.Self, err
}

// AddToken makes the cluster remember a join token that admits one node within ttl. hash is
// what a joiner's proof is checked against; the secret itself stays with the caller.
func (m *Member) AddToken(ctx context.Context, id string, hash []byte, ttl time.Duration) error {
	if ttl <= 0 {
		return fmt.Errorf("join token: lifetime %v must be above 0", ttl)
	}
	now := time.Now().UTC()
	t := core.Token{ID: id, Hash: hash, Expires: now.Add(ttl), UsesLeft: 1}
	_, err := m.command(ctx, core.Command{CreateToken: &core.CreateToken{Now: now, Token: t}})
	return err
}

// TakeOver goes on alone after the other one of two voters was fenced: boot, and all before
// it, have lost their power. data is put into the log first of all, and the answer comes
// once it is applied. core.ErrNoRight: this member may not, now. force overrides that, when
// an operator confirms that the other one never comes back.
func (m *Member) TakeOver(ctx context.Context, name string, boot uint64, data []byte, force bool) (Outcome, error) {
	out, _, err := m.call(ctx, func(key uint64) core.Input {
		return core.TakeOver{Key: key, Name: name, Boot: boot, Data: data, Force: force}
	})
	return out, err
}

// SuspendVote gives this member's vote back, if it is one of two, so that the other one
// goes on while this daemon is stopped. It returns when that is so.
func (m *Member) SuspendVote(ctx context.Context) error {
	views, cancel := m.Watch()
	defer cancel()
	for asked := false; ; {
		select {
		case v, open := <-views:
			switch {
			case !open:
				return m.closed()
			case (!isPair(v) || v.Format < core.PairFormat) && !asked, !v.Named(v.SelfName).Voter:
				return nil
			case asked:
				continue
			}
			asked = true
			if _, err := m.command(ctx, core.Command{Rest: &core.SuspendVote{Name: v.SelfName, Incarnation: v.Incarnation}}); err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// isPair says whether two nodes vote, and nobody else.
func isPair(v core.View) bool {
	voters := 0
	for _, m := range v.Members {
		if m.Voter && m.Witness {
			return false
		}
		if m.Voter {
			voters++
		}
	}
	return voters == 2
}

// SuspendVoteOf removes the vote of another member's daemon that was fenced. Its next
// incarnation gets the vote back.
func (m *Member) SuspendVoteOf(ctx context.Context, name string, incarnation uint64) error {
	_, err := m.command(ctx, core.Command{Rest: &core.SuspendVote{Name: name, Incarnation: incarnation}})
	return err
}

// SetPriorities says which links this member prefers to send on: the higher, the more.
// They are in the order of the links; what is missing is 0. It takes effect at once.
func (m *Member) SetPriorities(priorities []int) error {
	ctx, cancel := context.WithTimeout(context.Background(), closeWait)
	defer cancel()
	return m.inspect(ctx, func(n *core.Node) { n.SetPriorities(priorities) })
}

// SetFailureTimeout changes the silence after which this member, when it leads,
// declares another one lost. It takes effect at once.
func (m *Member) SetFailureTimeout(d time.Duration) error {
	cfg := m.cfg.timing()
	cfg.FailureTimeout = d
	if err := cfg.Validate(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeWait)
	defer cancel()
	return m.inspect(ctx, func(n *core.Node) { n.SetFailureTimeout(d) })
}
