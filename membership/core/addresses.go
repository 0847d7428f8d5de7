package core

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"
)

// AddressFormat is the first log format that has [SetAddresses].
const AddressFormat = 10

// ErrAddressesChanged refuses a [SetAddresses] that is based on an outdated roster.
var ErrAddressesChanged = errors.New("another change of addresses was made at the same time")

// SetAddresses atomically replaces the addresses of several members. They get the revision Base+1.
type SetAddresses struct {
	Base    uint64 // the [Roster.AddressRevision] that the proposer saw
	Members map[ID]Addressing
}

// Addressing is the part of a [Peer] that says where it listens.
type Addressing struct {
	Addresses []string
	Spare     []string `json:",omitempty"`
	Revision  uint64   `json:",omitempty"` // ignored in a command
}

func (p Peer) addressing() Addressing { return Addressing{p.Addresses, p.Spare, p.Revision} }

func (p Peer) at(a Addressing) Peer {
	p.Addresses, p.Spare, p.Revision = slices.Clone(a.Addresses), slices.Clone(a.Spare), a.Revision
	return p
}

func (r *Roster) setAddresses(c SetAddresses) error {
	if c.Base != r.AddressRevision {
		return ErrAddressesChanged
	}
	var ids []ID
	for id := range c.Members {
		ids = append(ids, id)
	}
	slices.Sort(ids) // every member must report the same error
	for _, id := range ids {
		m, a := r.Member(id), c.Members[id]
		if m == nil {
			return fmt.Errorf("set the addresses of member %d: %w", id, ErrNoMember)
		}
		if len(a.Spare) > MaxLinks {
			return fmt.Errorf("set the addresses of %q: %w", m.Name, ErrBadCommand)
		}
		if err := CheckPeer(m.at(a)); err != nil {
			return err
		}
	}
	r.AddressRevision++
	for id, a := range c.Members {
		a.Revision = r.AddressRevision
		m := r.Member(id)
		m.Peer = m.at(a)
	}
	return nil
}

// updated returns the record that an [Update] leaves. New keys that were proposed during a change of
// addresses must not undo it.
func (r *Roster) updated(old, next Peer) Peer {
	if next.Revision != old.Revision {
		return next.at(old.addressing())
	}
	if old.Revision > 0 && !slices.Equal(old.Addresses, next.Addresses) {
		r.AddressRevision++
		next.Revision = r.AddressRevision
	}
	return next
}

// AddressBook overrides the roster's addresses on one member. It is stored beside the log, and is not replicated.
type AddressBook struct {
	// Newest has the latest addresses that this member has applied. A restarted daemon replays older
	// rosters, whose addresses may no longer exist.
	Newest map[ID]Addressing `json:",omitempty"`
	// Pinned has the addresses that an operator has set without quorum, by member name.
	Pinned map[string][]string `json:",omitempty"`
}

// Locate returns p with its effective addresses.
func (b AddressBook) Locate(p Peer) Peer {
	if pinned, ok := b.Pinned[p.Name]; ok {
		return p.at(Addressing{Addresses: pinned})
	}
	if newest := b.Newest[p.ID]; newest.Revision > p.Revision {
		return p.at(newest)
	}
	return p
}

func (b AddressBook) clone() AddressBook {
	return AddressBook{cloneMap(b.Newest), cloneMap(b.Pinned)}
}

func cloneMap[K comparable, V any](m map[K]V) map[K]V {
	if m == nil {
		return nil
	}
	out := make(map[K]V, len(m))
	for k, v := range m {
		out[k] = v
	}
	return out
}

// AddressBook returns what has to be stored for [Options.Book].
func (n *Node) AddressBook() AddressBook {
	b := n.book.clone()
	for _, m := range n.roster.Members {
		if m.Revision <= b.Newest[m.ID].Revision {
			continue
		}
		if b.Newest == nil {
			b.Newest = map[ID]Addressing{}
		}
		b.Newest[m.ID] = m.Clone().addressing()
	}
	return b
}

// Unpin reverts to the roster's addresses of a member.
func (n *Node) Unpin(name string) {
	delete(n.book.Pinned, name)
	n.peersChanged()
}

// Peers lists the members that a stopped member's log names, including those whose admission may not be committed.
// seed is used if there is no snapshot.
func (s Stored) Peers(seed *Roster) ([]Peer, error) {
	roster := seed.Clone()
	if s.Snapshot != nil {
		r, _, _, err := decodeSnapshot(s.Snapshot.GetData())
		if err != nil {
			return nil, err
		}
		roster = r.Roster
	}
	for _, e := range s.Entries {
		env, err := decodeEnvelope(e.GetData())
		if e.GetType() != raftpb.EntryNormal || err != nil || env.kind != kindCommand {
			continue
		}
		c, err := decodeCommand(env.data)
		switch {
		case err != nil:
		case c.Remove != nil && len(roster.Members) > 1: // the roles that it depends on are not tracked here
			roster.Members = slices.DeleteFunc(roster.Members, func(m Member) bool {
				return m.Name == c.Remove.Name && (c.Remove.ID == 0 || c.Remove.ID == m.ID)
			})
		default:
			_, _ = roster.apply(c, e.GetIndex()) // a refused command changes nothing
		}
	}
	return roster.Peers(0), nil
}

// announcePause is the time between two announcements of the voters' addresses.
const announcePause = time.Second

// announceAddresses introduces the voters to silent members, if this voter's addresses have ever changed. A member that
// was down then sends its heartbeats to the old addresses, so it would never get the usual introduction.
func (n *Node) announceAddresses() {
	if n.self.Revision == 0 || n.now.Sub(n.announcedAt) < announcePause {
		return
	}
	if own := n.roster.Member(n.self.ID); own == nil || own.Role != Voter || own.Revision != n.self.Revision {
		return
	}
	n.announcedAt = n.now
	in := introduction{Index: n.rosterIndex}
	for _, m := range n.roster.Members {
		if m.Role == Voter {
			in.Peers = append(in.Peers, m.Peer)
		}
	}
	body, _ := json.Marshal(in) // it has only strings and numbers
	for _, p := range n.det.peers {
		if n.now.Sub(p.heard) >= announcePause {
			n.emit(SendMessage{To: p.id, Payload: append([]byte{msgPeers}, body...)})
		}
	}
}
