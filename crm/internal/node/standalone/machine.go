package standalone

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// Period is the longest time between two steps, unless [Output.Idle] is set.
const Period = 50 * time.Millisecond

// Input is what the node knows at the moment of a step.
type Input struct {
	Now       time.Time
	State     *state.State // of the replicated log
	View      core.View
	Leaving   bool     // the daemon is being stopped
	Unreached []string // the addresses in 'reaches' that have not answered their last ping
}

// Output is the work for the driver.
type Output struct {
	Private  *state.State    // for the second executor; nil ends that executor, before anything is proposed
	Borrowed Borrowed        // for the first executor
	Probes   []policy.Action // each is answered by [Machine.Probed]
	Announce bool            // all addresses of this node
	Propose  []state.Command // in order, and answered by one [Machine.Proposed]
	Notes    []string
	Unserved []string // addresses that neither run here nor are answered for
	Idle     bool     // nothing happens until the state or the view changes
	Stopped  bool     // a leaving node need not wait for the private cluster
}

// Machine is the state of one daemon. It is not safe for concurrent use.
type Machine struct {
	random func() float64
	in     Input
	out    Output

	started, detached time.Time // detached is zero while the node follows the log
	resumed           bool
	configured        [2]int64       // the log index of the configuration, and the next expiry of a setting
	config            *policy.Config // nil without standalone resources
	contests          []*contest
	private           *cluster
	borrowed          Borrowed
	handback
}

// New returns the machine of a daemon. resumed means that an earlier daemon of this boot has not handed its resources
// back, so a private cluster must find them again. random returns numbers in [0, 1).
func New(now time.Time, resumed bool, random func() float64) *Machine {
	return &Machine{started: now, resumed: resumed, random: random}
}

// Step decides what to do now.
func (m *Machine) Step(in Input) Output {
	in.View.Quorum = in.View.Quorum && !stalled(in.View)
	m.in = in
	m.configure()
	if m.follows() {
		m.detached = time.Time{}
	} else if m.detached.IsZero() {
		m.detached = in.Now
	}
	if m.private == nil && m.config != nil && (m.resumed || !m.mustStop() && !m.proposing && m.isolated()) {
		m.note("this node has no quorum or is to be fenced: it now manages the resources with requires = \"nothing\" by itself")
		m.private, m.handback = newCluster(in), handback{}
		for _, c := range m.contests {
			c.tally = tally{}
		}
	}
	m.resumed = false
	watching := m.probe()
	if m.private != nil {
		m.runPrivately()
	}
	m.handBack()
	out := m.out
	out.Borrowed, out.Idle = m.borrowed, m.borrowed == nil && !watching && (m.config == nil || m.follows())
	if out.Stopped = m.private == nil || m.mustStop() && m.private.settled(); m.private != nil {
		out.Private = m.private.state
	}
	m.out = Output{}
	return out
}

func (m *Machine) runPrivately() {
	if m.private.config != m.config {
		m.borrowed = m.borrowed.with(m.config)
	}
	if m.private.configure(m.config, m.bans()); len(m.out.Unserved) > 0 && !m.mustStop() {
		m.private.retry(m.in)
	}
	m.out.Notes = append(m.out.Notes, m.private.decide(m.in)...)
	v := m.in.View
	if m.follows() && !m.proposing && v.Applied >= v.Named(v.LeaderName).Applied && m.private.settled() && !slices.ContainsFunc(m.contests, m.undecided) {
		m.note("quorum is back: handing the resources back to the cluster")
		m.out.Propose, m.private = m.private.newAttributes(), nil
	}
}

// Apply enters a result or an attribute in the private cluster, and returns the index, or 0 if there is no such cluster.
func (m *Machine) Apply(now time.Time, c state.Command) uint64 {
	if m.private == nil {
		return 0
	}
	return m.private.apply(now, m.in.View, c).Index
}

// follows reports whether this node takes orders from the log. A node that is to be fenced receives none, although its
// addresses start elsewhere.
func (m *Machine) follows() bool {
	s, v := m.in.State, m.in.View
	return v.Quorum && fenceloop.Joined(s.Nodes[v.SelfName], v) && s.Fencing[v.SelfName] == nil
}

// stalled reports whether the leader cannot commit, although its heartbeats pass.
func stalled(v core.View) bool {
	working := lists.Filter(v.Members, func(m core.MemberView) bool {
		return m.Voter && !m.Stalled && !m.DiskHangs && m.State != core.StateLost
	})
	return v.Leading && 2*len(working) <= v.Voters() || v.Named(v.LeaderName).Stalled
}

// mustStop reports whether this node may run nothing: its daemon is ending without quorum, or this boot was fenced.
func (m *Machine) mustStop() bool {
	n := m.in.State.Nodes[m.in.View.SelfName]
	return m.in.Leaving && !m.follows() || n != nil && n.Fenced && n.Boot == m.in.View.Boot
}

// isolated reports whether no orders can be expected. Silent machines get three quarters of the failure timeout, which
// leaves the rest for the probes. Daemons whose machines answer get their usual time.
func (m *Machine) isolated() bool {
	v, now := m.in.View, m.in.Now
	if m.follows() {
		return false
	}
	if m.in.State.Fencing[v.SelfName] != nil && slices.ContainsFunc(m.contests, m.startedElsewhere) {
		return true
	}
	heard := 0
	for _, member := range v.Members {
		last := slices.MaxFunc([]time.Time{member.LastHeard, member.LastAnswer, m.started, v.Resumed}, time.Time.Compare)
		if member.Voter && (member.ID == v.Self || !member.Stalled && now.Sub(last) < v.FailureTimeout*3/4) {
			heard++
		}
	}
	return !v.Quorum && 2*heard <= v.Voters() || now.Sub(m.detached) >= max(v.FailureTimeout, core.DaemonTimeout)
}

// startedElsewhere reports whether the log has an address of this node on another member too.
func (m *Machine) startedElsewhere(c *contest) bool {
	return m.holds(c) && slices.ContainsFunc(c.nodes, func(name string) bool {
		n := m.in.State.Nodes[name]
		return name != m.in.View.SelfName && n != nil && n.Phase == state.PhaseMember && n.MayRun(c.probe.Resource)
	})
}

func (m *Machine) note(text string) { m.out.Notes = append(m.out.Notes, text) }
