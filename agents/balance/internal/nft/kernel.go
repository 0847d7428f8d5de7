package nft

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/google/nftables"
	"github.com/google/nftables/userdata"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// Prefix and the name of the resource are the name of its table.
const Prefix = "holdfast-"

// Kernel is the nftables of one network namespace. Calls for one name must not overlap.
type Kernel struct {
	// Namespace is a descriptor of the network namespace, or 0 for that of the process.
	Namespace int

	verified sync.Map      // name -> verified
	left     atomic.Uint64 // numbers the tables of Leave
}

// verified says that a table was intact in one generation of the ruleset. Every transaction starts
// a new generation, so until then there is no need to read thousands of slots again.
type verified struct {
	generation uint32
	table      table.Table
	slots      table.Slots
}

func tableOf(name string) *nftables.Table {
	return &nftables.Table{Family: nftables.TableFamilyINet, Name: Prefix + name}
}

// Available returns an error that matches [table.ErrUnavailable] if nftables cannot be used.
func (k *Kernel) Available() error {
	_, err := k.generation()
	return err
}

// Inspect compares the kernel's table with the wanted one.
func (k *Kernel) Inspect(name string, want table.Table) (table.Condition, error) {
	generation, err := k.generation()
	if err != nil {
		return table.Absent, err
	}
	if v, ok := k.verified.Load(name); ok && v.(verified).generation == generation && v.(verified).table.Equal(want) {
		return table.Intact, nil
	}
	have, err := k.read(name, want)
	if err != nil {
		return table.Absent, fmt.Errorf("cannot read the nftables table %s: %w", Prefix+name, err)
	}
	same := func(a netip.AddrPort, t table.Target) bool { return a == t.Address }
	switch {
	case !have.exists:
		return table.Absent, nil
	case have.slots == nil || !slices.Equal(have.slots, contents(want)) || !slices.EqualFunc(have.servers, want.Targets, same):
		return table.Altered, nil
	}
	k.verified.Store(name, verified{generation, want, have.slots})
	return table.Intact, nil
}

// Apply makes the kernel's table the wanted one, in one transaction. If the rules are right, only
// the slots that differ are written.
func (k *Kernel) Apply(name string, want table.Table) error {
	have, err := k.known(name, want)
	if err == nil {
		err = k.transact(func(c *nftables.Conn) error { return write(c, name, have.slots, want) })
	}
	if errors.Is(err, unix.ENOENT) && have.slots != nil { // somebody removed the table after we read it
		err = k.transact(func(c *nftables.Conn) error { return write(c, name, nil, want) })
	}
	switch {
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.EOPNOTSUPP):
		return fmt.Errorf("NAT with nftables is %w: the kernel needs the modules nft_chain_nat, nft_nat, nft_masq, nft_hash, nft_ct, nft_fib_inet and nft_reject_inet", table.ErrUnavailable)
	case err != nil:
		return fmt.Errorf("cannot write the nftables table %s: %w", Prefix+name, err)
	case !have.exists:
		return k.forgetUntranslated(want)
	}
	return nil
}

// known is read without the reading, if the table was found intact and no transaction has followed.
func (k *Kernel) known(name string, want table.Table) (present, error) {
	generation, err := k.generation()
	if v, ok := k.verified.Load(name); ok && err == nil && v.(verified).generation == generation && v.(verified).table.SameRules(want) {
		return present{exists: true, slots: v.(verified).slots}, nil
	}
	return k.read(name, want)
}

// Remove deletes the table and forgets its connections. If the virtual server came back later,
// their old sequence numbers would make connection tracking drop their packets.
func (k *Kernel) Remove(name string, last table.Table) error {
	return k.remove(name, last, func(flow) {})
}

// remove shows each connection to forgotten.
func (k *Kernel) remove(name string, last table.Table, forgotten func(flow)) error {
	if err := k.Available(); err != nil {
		return err
	}
	k.verified.Delete(name)
	err := k.transact(func(c *nftables.Conn) error {
		c.DelTable(c.AddTable(tableOf(name))) // adding first makes the deletion idempotent
		return nil
	})
	if err != nil {
		return fmt.Errorf("cannot delete the nftables table %s: %w", Prefix+name, err)
	}
	return k.forget(last, func(f flow) bool { forgotten(f); return true })
}

// write adds to the transaction what turns the present slots into the wanted table. Without
// present slots it replaces the whole table.
func write(c *nftables.Conn, name string, have table.Slots, want table.Table) error {
	t := tableOf(name)
	s := newSets(t, want)
	if have == nil {
		have = make(table.Slots, keyCount(want))
		c.DelTable(c.AddTable(t))
		c.AddTable(t)
		for _, set := range s.all() {
			if err := c.AddSet(set, nil); err != nil {
				return err
			}
		}
		addChains(c, t, newBuilder(want).chains())
	}
	if err := s.replaceServers(c, want.Targets); err != nil {
		return err
	}
	return s.changeSlots(c, table.Diff(have, contents(want)))
}

func addChains(c *nftables.Conn, t *nftables.Table, chains []chain) {
	for _, ch := range chains {
		ch.Table = t
		c.AddChain(&ch.Chain)
		for _, r := range ch.rules {
			c.AddRule(&nftables.Rule{Table: t, Chain: &ch.Chain, Exprs: r.exprs, UserData: userdata.AppendString(nil, userdata.TypeComment, r.comment)})
		}
	}
}
