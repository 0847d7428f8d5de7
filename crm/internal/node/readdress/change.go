package readdress

import (
	"context"
	"errors"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Change is a change of addresses that this member drives.
type Change struct {
	service  Service
	roster   *core.Roster        // before the change
	wanted   map[string][]string // by member name
	running  []core.Peer
	revision uint64    // of the last entry
	changed  []core.ID // by the last entry
}

// Plan checks that the machines have the wanted addresses, and changes nothing. Absent members are never asked.
// base has the addresses from which wanted was derived.
func (s Service) Plan(ctx context.Context, base, wanted map[string][]string, absent []string) (*Change, error) {
	roster, err := s.Member.Roster(ctx)
	if err != nil {
		return nil, err
	}
	c := &Change{service: s, roster: roster, wanted: wanted, revision: roster.AddressRevision}
	c.running = lists.Filter(roster.Peers(0), func(p core.Peer) bool { return !slices.Contains(absent, p.Name) })
	for _, m := range s.Member.View().Members {
		if !slices.Equal(m.Addresses, base[m.Name]) {
			return nil, core.ErrAddressesChanged
		}
	}
	return c, forAll(ctx, c.running, func(ctx context.Context, p core.Peer) error {
		return s.ask(ctx, p, question{Own: lists.Filter(wanted[p.Name], func(a string) bool { return !slices.Contains(p.Addresses, a) })})
	})
}

// Switch tests the new addresses and activates them. After an error other than [core.ErrOutcomeUnknown],
// this change has not activated them and never will.
func (c *Change) Switch(ctx context.Context) error {
	err := c.write(ctx, func(old, next []string) core.Addressing { return core.Addressing{Addresses: old, Spare: next} })
	if err != nil {
		return err
	}
	if err = c.test(ctx); err == nil {
		return c.write(ctx, func(old, next []string) core.Addressing { return core.Addressing{Addresses: next, Spare: old} })
	}
	// If this fails too, unused sockets stay open, and the status says so.
	_ = c.write(ctx, func(old, _ []string) core.Addressing { return core.Addressing{Addresses: old} })
	return err
}

// Finish waits until no running member uses the old addresses, and closes them.
func (c *Change) Finish(ctx context.Context) error {
	if err := c.askAll(ctx, nil); err != nil {
		return err
	}
	if err := c.write(ctx, func(_, next []string) core.Addressing { return core.Addressing{Addresses: next} }); err != nil {
		return err
	}
	return c.askAll(ctx, nil)
}

func (c *Change) test(ctx context.Context) error {
	if err := c.askAll(ctx, nil); err != nil { // all must listen first
		return err
	}
	if err := c.askAll(ctx, lists.Map(c.running, func(p core.Peer) core.ID { return p.ID })); err != nil {
		return err
	}
	for _, m := range c.service.Member.View().Members {
		tested := slices.ContainsFunc(c.running, func(p core.Peer) bool { return p.ID == m.ID })
		if !tested && (m.State == core.Up || c.roster.Member(m.ID) == nil) {
			return errors.New(m.Name + " has joined during the test")
		}
	}
	return nil
}

func (c *Change) askAll(ctx context.Context, try []core.ID) error {
	return forAll(ctx, c.running, func(ctx context.Context, p core.Peer) error {
		q := question{Revision: c.revision, Changed: c.changed, Try: try}
		if try != nil {
			q.Keep = c.wanted[p.Name]
		}
		return c.service.ask(ctx, p, q)
	})
}

// write proposes one entry, which also drops the spare addresses that an interrupted change has left.
// It ignores a caller that has gone, because the next step depends on the outcome.
func (c *Change) write(ctx context.Context, step func(old, next []string) core.Addressing) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), answerLimit)
	defer cancel()
	members := map[core.ID]core.Addressing{}
	for _, m := range c.roster.Members {
		if next, ok := c.wanted[m.Name]; ok {
			members[m.ID] = step(m.Addresses, next)
		} else if len(m.Spare) > 0 {
			members[m.ID] = core.Addressing{Addresses: m.Addresses}
		}
	}
	if err := c.service.Member.SetAddresses(ctx, core.SetAddresses{Base: c.revision, Members: members}); err != nil {
		return err
	}
	c.revision, c.changed = c.revision+1, mapkeys.Sorted(members)
	return nil
}
