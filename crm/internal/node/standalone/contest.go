package standalone

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// The service network chooses the holder of an address, so the nodes need not hear each other. A probe does not show
// which node has answered. Preference is therefore expressed as time: a better node takes a free address one turn
// sooner, and keeps a contested one a turn longer. A node that follows the log never yields.
const (
	probeEvery = 90 * time.Millisecond // two steps
	turn       = 3                     // probes; counting them makes a pause of this node harmless
	steady     = 30                    // after so many equal answers, probes are half as frequent
)

// contest is the competition for the first address of a top-level resource.
type contest struct {
	top       policy.Resource
	probe     policy.Action
	nodes     []string // most preferred first
	reaches   []string
	followers []string // the related single-instance resources without an address
	asked     time.Time
	asking    bool
	tally
}

// tally counts consecutive probes.
type tally struct {
	answered, silent int
	withQuorum       int
	backoff          int  // further silent probes after yielding, in case two nodes disagree about their order
	claimed          bool // the address may run here
}

func (m *Machine) listContests(now time.Time) {
	old := map[string]*contest{}
	for _, c := range m.contests {
		old[c.probe.Resource] = c
	}
	if m.contests = nil; m.config == nil {
		return
	}
	open, probes := *m.config, map[string]policy.Action{}
	open.Constraints, open.Options, open.Nodes = nil, nil, m.in.State.Allowed(now).Config.Nodes
	alone := newCluster(m.in)
	alone.configure(&open, nil)
	for a := range policy.ValidationsOn(alone.state.Allowed(now), alone.self) {
		probes[a.Resource] = a
	}
	scores, sets, reaches := policy.LocationScores(m.in.State.InputWithoutHistories(now)), static.Related(m.config, true), map[string][]string{}
	for _, need := range reach.Needs(m.config) {
		reaches[need.Top.ID] = need.Addresses
	}
	followers := map[string][]string{}
	for _, top := range m.config.Resources {
		members := static.Primitives(top)
		switch i := slices.IndexFunc(members, static.IsVIP); {
		case top.Kind == policy.Clone:
		case i < 0:
			followers[sets.Find(top.ID)] = append(followers[sets.Find(top.ID)], top.ID)
		case probes[members[i].ID].Resource != "": // otherwise the configuration has this node in standby
			c := cmp.Or(old[members[i].ID], &contest{})
			c.top, c.probe, c.reaches, c.nodes = top, probes[members[i].ID], reaches[top.ID], mapkeys.Sorted(m.in.State.Nodes)
			slices.SortStableFunc(c.nodes, func(a, b string) int { return m.preference(b, scores(top.ID, b)) - m.preference(a, scores(top.ID, a)) })
			m.contests = append(m.contests, c)
		}
	}
	for _, c := range m.contests {
		c.followers = followers[sets.Find(c.top.ID)]
	}
}

// preference sums a node's location scores. A node that an operator has taken out of service comes last.
func (m *Machine) preference(node string, scores map[string]int) (total int) {
	if set := m.in.State.Settings.Nodes[node]; set.Standby || set.StandbyReboot || set.Maintenance {
		return static.Score("-INFINITY")
	}
	for _, score := range scores {
		total += score
	}
	return total
}

// probe requests the probes that are due, and reports whether more will follow. With quorum, only a holder probes, and
// only while a missing node could take its clients away.
func (m *Machine) probe() (watching bool) {
	missing := slices.ContainsFunc(m.in.View.Members, func(v core.MemberView) bool { return v.State != core.Up && !v.Witness })
	for _, c := range m.contests {
		if missing {
			c.withQuorum = min(c.withQuorum, 2*turn)
		}
		if m.private == nil && (!m.holds(c) || !missing && c.answered == 0 && (c.asked.IsZero() || c.withQuorum > steady)) {
			continue
		}
		pause := probeEvery
		if watching = true; c.answered+c.silent > steady {
			pause *= 2
		}
		if !c.asking && m.in.Now.Sub(c.asked) >= pause {
			c.asking, c.asked, m.out.Probes = true, m.in.Now, append(m.out.Probes, c.probe)
		}
	}
	return watching
}

// Probed takes the result of the action rivals.Probe.
func (m *Machine) Probed(address string, code agents.Code) {
	i := slices.IndexFunc(m.contests, func(c *contest) bool { return c.probe.Resource == address })
	if i < 0 {
		return
	}
	c := m.contests[i]
	if c.asking, c.withQuorum = false, c.withQuorum+1; !m.follows() {
		c.withQuorum = 0
	}
	better, worse := m.standing(c)
	// The remaining holder announces the address. A node that is certain to remain does so before the other one yields.
	certain := m.private == nil || worse > 0 && len(c.nodes) == 2
	m.out.Announce = m.out.Announce || m.holds(c) && (code == agents.NotRunning && c.answered > 0 || code == agents.OK && certain && c.answered < steady)
	switch blind := code == agents.ErrUnsupported; { // then the best node that is heard counts as the holder
	case code == agents.OK, blind && better > 0:
		c.answered, c.silent = c.answered+1, 0
	case code == agents.NotRunning, blind:
		c.answered, c.silent = 0, c.silent+1
	default:
		c.answered, c.silent = 0, 0
	}
}

func (m *Machine) holds(c *contest) bool {
	if m.private != nil {
		return m.private.holds(c.probe.Resource)
	}
	n := m.in.State.Nodes[m.in.View.SelfName]
	return n != nil && n.MayRun(c.probe.Resource)
}

// standing counts the preferred nodes that are heard, and all nodes that would yield to this one. The log's holder comes first.
func (m *Machine) standing(c *contest) (better, worse int) {
	v, holder := m.in.View, decide.AddressHolder(m.in.State, c.top)
	nodes := slices.Insert(slices.DeleteFunc(slices.Clone(c.nodes), func(name string) bool { return name == holder }), 0, holder)
	for i, name := range nodes {
		if name == v.SelfName {
			return better, len(nodes) - 1 - i
		}
		if member := v.Named(name); member.Name != "" && member.State == core.Up {
			if better++; name == holder && v.Quorum {
				break
			}
		}
	}
	return better, 0
}

// bans returns the top-level resources that may not run here now.
func (m *Machine) bans() (bans []string) {
	allowed := map[string]bool{}
	for _, c := range m.contests {
		if c.silent > steady && !m.holds(c) {
			m.out.Unserved = append(m.out.Unserved, c.probe.Resource)
		}
		if m.claims(c) {
			allowed[c.top.ID] = true
			for _, name := range c.followers {
				allowed[name] = true
			}
		}
	}
	for _, top := range cmp.Or(m.config, &policy.Config{}).Resources {
		if m.mustStop() || top.Kind != policy.Clone && !allowed[top.ID] {
			bans = append(bans, top.ID)
		}
	}
	return bans
}

// claims reports whether this node keeps or takes an address.
func (m *Machine) claims(c *contest) bool {
	better, worse := m.standing(c)
	cutOff := slices.ContainsFunc(c.reaches, func(address string) bool { return slices.Contains(m.in.Unreached, address) })
	// A switch may learn a virtual MAC address from frames that it then drops, and send the clients' traffic here.
	if !m.holds(c) || cutOff && c.probe.Params["mac"] != "" && m.mute() {
		c.claimed = !cutOff && c.silent >= turn*(1+better)+c.backoff
		return c.claimed
	}
	keeps := c.answered <= turn*(1+worse)
	if c.claimed && !keeps {
		m.note("another machine answers for " + c.probe.Resource + ": releasing the address")
		c.backoff = int(m.random() * 2 * turn)
	}
	c.claimed = keeps
	return keeps
}

// mute reports whether this node receives heartbeats, while no member receives its own.
func (m *Machine) mute() (mute bool) {
	limit := m.in.View.FailureTimeout / 2
	for _, member := range m.in.View.Members {
		if m.in.Now.Sub(member.LastHeard) < limit {
			if mute = member.LastHeard.Sub(member.Contact) > limit; !mute {
				break
			}
		}
	}
	return mute
}

// undecided reports whether the leader must not see an address yet. Of two holders, the leader might stop one while the
// other yields. Holders report first, so that the address never appears to run nowhere.
func (m *Machine) undecided(c *contest) bool {
	if m.holds(c) {
		return c.withQuorum < 2 || c.answered > 0 && c.answered <= steady+turn*len(c.nodes) // an unmanaged address never yields
	}
	return c.withQuorum < 2*turn
}
