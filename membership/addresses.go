package membership

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/storage"
)

// ErrRunning is returned by [Renumber] while a daemon uses the member's files.
var ErrRunning = errors.New("the daemon is running")

// SetAddresses replaces the addresses of members. It does not check that they work.
func (m *Member) SetAddresses(ctx context.Context, c core.SetAddresses) error {
	if m.View().Format < core.AddressFormat {
		return ErrTooOld
	}
	_, err := m.command(ctx, core.Command{SetAddresses: &c})
	return err
}

// Renumber tells a stopped member where it and its peers are from now on. choose gets the current addresses by
// member name, and returns the new ones. The log is not touched: each member writes its own addresses to it
// when there is quorum again.
func Renumber(dir string, choose func(current map[string][]string) (map[string][]string, error)) (err error) {
	if running, err := storage.InUse(dir); err != nil {
		return err
	} else if running {
		return ErrRunning
	}
	log, stored, err := storage.Open(dir, hclog.NewNullLogger()) // its lock keeps a daemon from starting
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	id, err := readIdentity(dir)
	if err != nil {
		return err
	}
	peers, err := stored.Peers(id.seed())
	if err != nil {
		return err
	}
	current := map[string][]string{id.Self.Name: id.Self.Addresses}
	for _, p := range peers {
		current[p.Name] = id.Book.Locate(p).Addresses
		id.PinnedAfter = max(id.PinnedAfter, p.Revision)
	}
	chosen, err := choose(current)
	if err != nil {
		return err
	}
	id.pin(chosen)
	if err := core.CheckPeer(id.Self); err != nil {
		return err
	}
	return writeJSON(identityFile(dir), id)
}

func (id *identity) pin(addresses map[string][]string) {
	if id.Book.Pinned == nil {
		id.Book.Pinned = map[string][]string{}
	}
	maps.Copy(id.Book.Pinned, addresses)
	id.Self = id.Book.Locate(id.Self)
}

// forgetRevisions prepares for a recovered log, which may lack changes of addresses and then reuses their revisions.
func (id *identity) forgetRevisions() {
	if id.Book.Newest, id.PinnedAfter = nil, 0; id.Self.Revision > 0 {
		id.pin(map[string][]string{id.Self.Name: id.Self.Addresses})
	}
}

// pinInterval is how often pinned addresses are compared with the roster.
const pinInterval = 500 * time.Millisecond

// settlePins writes this member's pinned addresses to the log. It drops a pin when the roster agrees with it.
// Only an up-to-date roster counts, because an old one may agree by chance.
//
// A change that the local log lacked may be earlier or later than the pin, so it replaces only a pin that does not work.
func (m *Member) settlePins(pinned map[string][]string, after uint64) {
	ctx := context.Background()  // all calls return when the member stops
	failures := map[string]int{} // consecutive
	for caughtUp := false; len(pinned) > 0; {
		select {
		case <-m.done:
			return
		case <-time.After(pinInterval):
		}
		if caughtUp = caughtUp || m.Barrier(ctx) == nil; !caughtUp {
			continue
		}
		roster, err := m.Roster(ctx)
		if err != nil {
			return
		}
		for name, addresses := range pinned {
			if failures[name]++; !misaddressed(m.View().Named(name)) {
				failures[name] = 0
			}
			switch p := roster.Named(name); {
			case p == nil, slices.Equal(p.Addresses, addresses), p.ID != m.View().Self && p.Revision > after && failures[name] > 1:
				delete(pinned, name)
				err = m.inspect(ctx, func(n *core.Node) { n.Unpin(name) })
			case p.ID == m.View().Self:
				err = m.SetAddresses(ctx, core.SetAddresses{Base: roster.AddressRevision, Members: map[core.ID]core.Addressing{p.ID: {Addresses: addresses}}})
			}
			if err != nil {
				m.logger.Debug("the new addresses are not in the log yet", "node", name, "error", err)
			}
		}
	}
}

// misaddressed reports whether a peer has shown signs of life, but no link to it works in both directions.
func misaddressed(p core.MemberView) bool {
	return (p.State == core.Up || !p.LastHeard.IsZero()) && !slices.ContainsFunc(p.Links, func(l core.LinkView) bool { return l.Up })
}
