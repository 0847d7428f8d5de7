package core

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.etcd.io/raft/v3/raftpb"
)

// Role is a member's part in agreement.
type Role string

// The roles of a member.
const (
	Joining Role = "joining" // admitted, not yet part of the raft configuration
	Learner Role = "learner" // receives the log, has no vote yet
	Voter   Role = "voter"
	Leaving Role = "leaving" // to be taken out of the raft configuration
)

// Member is one entry of the roster.
type Member struct {
	Peer
	Role   Role
	Joined uint64 // log index of its admission
	Token  string `json:",omitempty"` // join token that admitted it
	Rests  uint64 `json:",omitempty"` // the last incarnation that has no vote any more, see SuspendVote
	Voted  bool   `json:",omitempty"` // it has had a vote
	Keyed  uint64 `json:",omitempty"` // log index since which it has the present keys, if not those it joined with
	Worked bool   `json:",omitempty"` // it has put something into the log

	Witness  bool `json:",omitempty"` // it may vote, and runs nothing: see witness.go
	Observer bool `json:",omitempty"` // it never votes
}

// Revocation bars a removed member's id and certificate for ever.
type Revocation struct {
	ID    ID
	Name  string
	Cert  []byte
	Index uint64 // log index of the removal
}

// Token is a join token as the cluster remembers it; the secret itself is known only to the
// token's holder.
type Token struct {
	ID       string
	Hash     []byte // SHA-256 of the secret
	Expires  time.Time
	UsesLeft int
	UsedBy   []string `json:",omitempty"` // names of the members it admitted
}

// Roster is the replicated membership: equal logs give equal rosters.
type Roster struct {
	ClusterID   string
	ClusterName string
	NextID      ID
	Members     []Member // sorted by ID
	Revoked     []Revocation
	Tokens      []Token // sorted by ID
	Format      uint64  `json:",omitempty"` // that the log uses, see the constant; 0 is 1
	VotersSince uint64  `json:",omitempty"` // log index at which the present voters came to vote

	AddressRevision uint64 `json:",omitempty"` // counts the changes of addresses, see SetAddresses

	Eras     []string `json:",omitempty"` // one for each recovery from a minority, the present one last
	EraSince uint64   `json:",omitempty"` // the last index that was written before it
}

// Clone returns a copy that shares no memory with r.
func (r *Roster) Clone() *Roster {
	c := *r
	c.Members = slices.Clone(r.Members)
	for i := range c.Members {
		c.Members[i].Peer = c.Members[i].Peer.Clone()
	}
	c.Eras = slices.Clone(r.Eras)
	c.Revoked = slices.Clone(r.Revoked)
	for i := range c.Revoked {
		c.Revoked[i].Cert = bytes.Clone(c.Revoked[i].Cert)
	}
	c.Tokens = slices.Clone(r.Tokens)
	for i := range c.Tokens {
		c.Tokens[i].Hash = bytes.Clone(c.Tokens[i].Hash)
		c.Tokens[i].UsedBy = slices.Clone(c.Tokens[i].UsedBy)
	}
	return &c
}

// Member returns the member with this id, or nil.
func (r *Roster) Member(id ID) *Member {
	i, found := slices.BinarySearchFunc(r.Members, id, func(m Member, id ID) int { return cmp.Compare(m.ID, id) })
	if !found {
		return nil
	}
	return &r.Members[i]
}

// Named returns the member with this name, or nil.
func (r *Roster) Named(name string) *Member {
	for i := range r.Members {
		if r.Members[i].Name == name {
			return &r.Members[i]
		}
	}
	return nil
}

// IsRevoked says whether this certificate belonged to a member that was removed.
func (r *Roster) IsRevoked(cert []byte) bool {
	return slices.ContainsFunc(r.Revoked, func(v Revocation) bool { return bytes.Equal(v.Cert, cert) })
}

// Peers returns the peer records of all members but self, sorted by id.
func (r *Roster) Peers(self ID) []Peer {
	var ps []Peer
	for _, m := range r.Members {
		if m.ID != self {
			ps = append(ps, m.Peer.Clone())
		}
	}
	return ps
}

// setConf brings the roles in line with the raft configuration that took
// effect at index. It returns the members that are gone with it.
func (r *Roster) setConf(conf *raftpb.ConfState, index uint64) []Member {
	var gone []Member
	keep := r.Members[:0:0]
	for _, m := range r.Members {
		voter, learner := inConf(conf, m.ID)
		switch {
		case m.Role == Leaving && !voter && !learner:
			gone = append(gone, m)
			r.Revoked = append(r.Revoked, Revocation{ID: m.ID, Name: m.Name, Cert: bytes.Clone(m.Cert), Index: index})
			continue
		case m.Role == Leaving:
		case voter:
			m.Role, m.Voted = Voter, true
		case learner:
			m.Role = Learner
		default:
			m.Role = Joining
		}
		keep = append(keep, m)
	}
	r.Members = keep
	return gone
}

func inConf(conf *raftpb.ConfState, id ID) (voter, learner bool) {
	return isVoter(conf, id), slices.Contains(conf.GetLearners(), uint64(id)) || slices.Contains(conf.GetLearnersNext(), uint64(id))
}

func isVoter(conf *raftpb.ConfState, id ID) bool {
	return slices.Contains(conf.GetVoters(), uint64(id)) || slices.Contains(conf.GetVotersOutgoing(), uint64(id))
}

// Voters counts the members that vote now or are about to leave but still vote.
func (r *Roster) Voters() int {
	return r.voters(func(Member) bool { return true })
}

func (r *Roster) voters(which func(Member) bool) int {
	n := 0
	for _, m := range r.Members {
		if m.Role == Voter && which(m) {
			n++
		}
	}
	return n
}

// String lists the members, one per line.
func (r *Roster) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "cluster %s %s\n", r.ClusterName, r.ClusterID)
	for _, m := range r.Members {
		fmt.Fprintf(&b, "member %d %s %s %s\n", m.ID, m.Name, m.Role, strings.Join(m.Addresses, ","))
	}
	for _, v := range r.Revoked {
		fmt.Fprintf(&b, "revoked %d %s\n", v.ID, v.Name)
	}
	for _, t := range r.Tokens {
		fmt.Fprintf(&b, "token %s uses left %d\n", t.ID, t.UsesLeft)
	}
	return b.String()
}
