package apitypes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
)

// Cluster is the membership as one node sees it.
type Cluster struct {
	Name    string   `json:"name"`
	ID      string   `json:"id"`
	Self    string   `json:"self"`
	Leader  string   `json:"leader,omitempty"` // the designated controller
	Term    uint64   `json:"term"`
	Quorum  bool     `json:"quorum"` // a leader with a majority is known here
	Voters  int      `json:"voters"`
	Needed  int      `json:"needed"` // votes for a majority
	Members []Member `json:"members"`
	Alone   Alone    `json:"alone,omitempty"`      // whether this node may continue without the other node of a two-node cluster
	ByHand  string   `json:"by-hand,omitempty"`    // why it then needs a person to confirm that the other one is off
	Format  uint64   `json:"log-format,omitempty"` // what all members understand
	DiskAge int64    `json:"disk-age-ms"`          // of the oldest write that is still on its way to the disk
	Disk    Disk     `json:"disk,omitzero"`        // of this node
	Strays  []string `json:"strays,omitempty"`     // what runs on this node, and on another one by the cluster's will

	FenceError string `json:"fence-error,omitempty"` // why this node has not fenced the voter that it must fence in order to continue

	Awaited []string `json:"awaited,omitempty"` // former voters that must answer or be off before this node starts alone

	Starting bool `json:"starting,omitempty"` // the daemon has just started, and it is too early to miss a majority

	MissingAddresses []string `json:"missing-addresses,omitempty"` // IP addresses of this node that its machine does not have

	Stalled bool `json:"stalled,omitempty"` // this node has quorum, and its proposals have got no answer for a while

	StateGone string `json:"-"` // the state folder, if this node's keys or log are no longer in it

	AtBoot []string `json:"at-boot,omitempty"` // warnings of resources that this node starts at boot, by itself

	Unfit      []string `json:"-"` // what this node may have to run and could not, each by [CouldNotRun]
	Unmended   []string `json:"-"` // the tables of virtual servers that were damaged here in maintenance
	ShutOut    []string `json:"-"` // warnings that this node or another accepts no new connections of members
	Unwatched  []string `json:"-"` // a warning that this node's watchdog does not work
	LostAlerts []string `json:"-"` // warnings of alerts that this node could not deliver

	StoreFaults fault.List `json:"-"` // why applications get no answer here
	Defects     fault.List `json:"-"` // the panics that this daemon has recently survived, and its abandoned fencing

	FailureTimeout   time.Duration `json:"-"`                            // in force; 0: not known
	FailureTimeoutMS int64         `json:"failure-timeout-ms,omitempty"` // the same

	ClockOffset time.Duration `json:"-"` // from this node's clock to the cluster's time

	MayRun  map[string]bool `json:"-"` // the instances that this node may run, as it knows itself; nil: it does not
	Demoted map[string]bool `json:"-"` // the instances that this node has demoted without quorum

	Standalone map[string]bool `json:"-"` // whether each resource that this node manages without quorum runs here
	Unserved   []string        `json:"-"` // the addresses among them for which no node answers
}

// NeededNodes are those without which there would be no majority.
func (c Cluster) NeededNodes() []string {
	var out []string
	for _, m := range c.Members {
		if m.Needed {
			out = append(out, m.Name)
		}
	}
	return out
}

// Takeover says in a sentence whether this node goes on without the other one of two.
func (c Cluster) Takeover() string {
	other := "NODE"
	if c.Voters == 2 {
		for _, m := range c.Members {
			if m.Voter && m.Name != c.Self {
				other = m.Name
			}
		}
	}
	confirm := fmt.Sprintf("switch it off manually, then run 'crm node confirm-off %s'", other)
	switch {
	case c.Starting && c.Alone == AloneWaiting:
		return justStarted
	case c.Alone == AloneWaiting && c.WrongAddress() != "":
		return c.WrongAddress()
	case len(c.Awaited) > 0:
		fate := cmp.Or(c.FenceError, "is fenced after dc-deadtime")
		if c.ByHand != "" {
			fate = "is not fenced, because " + c.ByHand
		}
		return fmt.Sprintf("%s may have continued without this node, and %s: start its daemon, or switch it off and run 'crm node confirm-off %[1]s'", c.Awaited[0], fate)
	case c.Alone == AloneReady && c.ByHand != "":
		return fmt.Sprintf("this node does not take over automatically, because %s: if %s is lost, %s", c.ByHand, other, confirm)
	case c.Alone == AloneFencing && c.ByHand != "":
		return fmt.Sprintf("a voting node is unresponsive or has a hung disk, and is not fenced, because %s: wait for the node to recover, or %s", c.ByHand, confirm)
	case c.Alone == AloneFencing && c.FenceError != "":
		return fmt.Sprintf("%s is lost, and must be confirmed off to restore quorum, but %s; fix the fence device, or %s on %s", other, c.FenceError, confirm, c.Self)
	case c.Alone == AloneFencing:
		return fmt.Sprintf("%s; if that fails, %s", c.Alone, confirm)
	}
	return c.Alone.String()
}

// justStarted takes the place of all advice while [Cluster.Starting] holds.
const justStarted = "the daemon has just started and has not reached quorum yet: check again in a few seconds"

// WithoutQuorum says in a sentence how a node without quorum gets it back.
func (c Cluster) WithoutQuorum() string {
	if c.Unaddressed() {
		return c.AddressFault()
	}
	if text := c.WrongAddress(); text != "" {
		return text
	}
	if c.Starting && c.Alone == "" {
		return justStarted
	}
	if c.Alone != "" {
		return c.Takeover()
	}
	var voters []string
	for _, m := range c.Members {
		if m.Voter && m.State == "up" && m.Name != c.Self && !m.Witness {
			voters = append(voters, m.Name)
		}
	}
	const last = "if the other nodes are permanently lost: crm cluster recover --from-minority"
	if hint := c.Isolation(); hint != "" {
		if slices.ContainsFunc(c.Members, func(m Member) bool { return m.Name == c.Self && m.Observer }) {
			return hint + "; otherwise run 'crm status' on a voting node"
		}
		return hint + "; " + last
	}
	if len(voters) == 0 {
		return "the cluster takes no action until quorum is restored; " + last
	}
	return fmt.Sprintf("the cluster takes no action until quorum is restored; first run 'crm cluster status' on %s, which may be able to take over; %s", strings.Join(voters, " or "), last)
}

// Alone says whether one of two voters may go on without the other one, and why a node of
// any cluster will never find a majority. Otherwise it is empty.
type Alone string

// The words of Alone.
const (
	AloneReady   Alone = "ready"   // once the other one is fenced
	AloneNotYet  Alone = "not-yet" // the other one may have acknowledged what this one lacks
	AloneFencing Alone = "fencing" // the other one is silent or its disk hangs, and it is about to be fenced
	AloneWaiting Alone = "waiting" // this node has started, and the other node may have continued without it

	AloneRemoved Alone = "removed" // the cluster has removed this node while it was away
	AloneUnknown Alone = "unknown" // a member refuses this node, and too few others answer to know why
)

// Refused says whether members answer this node and do not count it as one of them.
func (a Alone) Refused() bool { return a == AloneRemoved || a == AloneUnknown }

// String is a sentence about this node.
func (a Alone) String() string {
	switch a {
	case AloneReady:
		return "this node may take over: if the other node is lost, this node fences it and continues alone"
	case AloneNotYet:
		return "this node may not take over now: if the other node is lost, this node waits for it"
	case AloneFencing:
		return "a voting node is unresponsive or has a hung disk, and is being fenced; the remaining nodes will then continue"
	case AloneWaiting:
		return "this node is waiting for the other node, which may have newer data; if that node is permanently lost, run 'crm node confirm-off' with --accept-loss"
	case AloneRemoved:
		return "this node was removed from the cluster: run 'crm cluster leave -F', then join again"
	case AloneUnknown:
		return "a member does not recognize this node, which was either removed or added recently; if no member recognizes it, run 'crm cluster leave -F', then join again"
	}
	return ""
}

// Member is one member of the cluster.
type Member struct {
	Name        string    `json:"name"`
	Number      uint64    `json:"number,omitempty"` // from the day it joined until it leaves; no other member ever gets it
	Addresses   []string  `json:"addresses"`
	Voter       bool      `json:"voter"`
	Observer    bool      `json:"observer,omitempty"` // it never votes
	Witness     bool      `json:"witness,omitempty"`  // it runs nothing, and votes beside an even number of nodes
	Rests       bool      `json:"rests,omitempty"`    // the majority is counted without it until it is back
	State       string    `json:"state"`              // up, suspect, lost, unknown
	Needed      bool      `json:"needed,omitempty"`   // without it there is no majority
	Boot        uint64    `json:"boot,omitempty"`
	Incarnation uint64    `json:"incarnation,omitempty"`
	LastHeard   time.Time `json:"last-heard,omitzero"`
	Links       []Link    `json:"links,omitempty"`

	SpareAddresses []string `json:"spare-addresses,omitempty"` // at which it also listens during a change of addresses

	CutFrom   []string `json:"cut-from,omitempty"`   // the members with which its heartbeats pass, but no messages
	DiskHangs bool     `json:"disk-hangs,omitempty"` // a write to the member's log has been pending for several seconds

	SilentMS       int64 `json:"longest-silence-ms,omitempty"`        // of its machine, if it came back without a reboot
	DaemonSilentMS int64 `json:"longest-daemon-silence-ms,omitempty"` // the same of its daemon
	Unprobed       bool  `json:"unprobed,omitempty"`                  // its machine answers no probes, so a failure timeout below 1 s does not apply to it
}

// Link is one path to a member.
type Link struct {
	Index   int     `json:"index"`
	Address string  `json:"address"`
	Up      bool    `json:"up"`
	RTT     float64 `json:"rtt-ms,omitempty"`
	// Loss is the share of the other side's last 64 heartbeats that did not come, in
	// percent.
	Loss int `json:"loss,omitempty"`
	// Degraded says why other links are preferred, if they are.
	Degraded string `json:"degraded,omitempty"`
	// Priority is that of the link's network. Of the links that are well, the one with the
	// highest is used.
	Priority int `json:"priority"`
	// Used is true if this link currently carries the messages to the member. Heartbeats use all links.
	Used bool `json:"used,omitempty"`

	AnsweredBy string `json:"answered-by,omitempty"` // another member that answers at this address
}

// TokenRequest asks for a join token.
type TokenRequest struct {
	TTL int64 `json:"ttl,omitempty"` // seconds; 0: one hour
}

// Token lets one machine join.
type Token struct {
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
	Command string    `json:"command"` // to run on the new machine
}

// RemoveRequest names the member to remove.
type RemoveRequest struct {
	Node string `json:"node"`
}

// Addresses are those of the members, by name.
func (c Cluster) Addresses() map[string][]string {
	out := map[string][]string{}
	for _, m := range c.Members {
		out[m.Name] = m.Addresses
	}
	return out
}

// WatchdogLease says whether a majority has just confirmed that a node is a member, and is not being fenced.
type WatchdogLease struct {
	Granted bool `json:"granted"`
}

// MemberNamed returns the member with a name, or the zero value.
func MemberNamed(members []Member, name string) Member {
	if i := slices.IndexFunc(members, func(m Member) bool { return m.Name == name }); i >= 0 {
		return members[i]
	}
	return Member{}
}
