package standalone

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// configure derives the private cluster's configuration from the log's, with the operators' settings.
func (m *Machine) configure() {
	s, now := m.in.State, m.in.View.ClusterTime(m.in.Now)
	version := [2]int64{int64(max(s.Changed["config"], s.Changed["nodes"])), s.NextExpiry(now).Unix()}
	if version == m.configured {
		return
	}
	m.configured, m.config = version, nil
	if len(static.Standalone(s.InForce())) > 0 {
		m.config = withoutQuarantine(s, m.in.View.SelfName).Effective(now)
		m.config.Resources, m.config.FencingLevels = static.Standalone(m.config), nil
		static.WithoutFencing(m.config)
	}
	m.listContests(now)
}

// withoutQuarantine ends the standby that the cluster has imposed on a node, because no leader can end it when the node
// is needed. The node remains the last choice.
func withoutQuarantine(s *state.State, node string) *state.State {
	set, next := s.Settings.Nodes[node], *s
	if set.Quarantine != "" {
		set.Standby, next.Settings.Nodes = false, maps.Clone(s.Settings.Nodes)
		next.Settings.Nodes[node] = set
	}
	return &next
}

// cluster is a cluster of this node alone, whose log is applied immediately and not stored.
type cluster struct {
	self       string
	state      *state.State
	controller *control.Controller
	config     *policy.Config // without the bans
	bans       []string
	decided    *state.State
	wake       time.Time
	retried    time.Time
	inherited  map[string]string // the node's attributes at the beginning
}

const term = 1

func newCluster(in Input) *cluster {
	v := in.View
	c := &cluster{self: v.SelfName, state: state.New(), controller: control.New(control.DefaultConfig(v.SelfName))}
	c.apply(in.Now, v, state.Command{Join: &state.Join{Node: c.self, Boot: v.Boot, Incarnation: v.Incarnation}})
	if n := in.State.Nodes[c.self]; n != nil && n.Boot == v.Boot {
		c.inherited = n.Attributes
		maps.Copy(c.state.Nodes[c.self].Attributes, n.Attributes)
	}
	c.controller.Step(in.Now, control.Members{Format: core.Format})
	return c
}

func (c *cluster) apply(now time.Time, v core.View, cmd state.Command) (out state.Outcome) {
	cmd.At = now.UnixMilli()
	cmd.SetClock(v.ClusterTime(now))
	data, _ := cmd.Encode() // Apply refuses an empty entry
	c.state, out = state.Apply(c.state, state.Entry{Index: c.state.Index + 1, Term: term, Data: data})
	return out
}

// configure sets the configuration, and keeps some top-level resources off this node. A nil configuration stops everything.
func (c *cluster) configure(config *policy.Config, bans []string) {
	if config == c.config && slices.Equal(bans, c.bans) {
		return
	}
	c.config, c.bans = config, bans
	next, own := *c.state, policy.Config{Options: c.state.Config.Policy.Options}
	if config != nil {
		own = *config
	}
	own.Constraints = slices.Clip(own.Constraints)
	for _, name := range bans {
		own.Constraints = append(own.Constraints, policy.Constraint{Location: &policy.Location{ID: name + "-left-to-another-node", Resource: name, Node: c.self, Score: "-INFINITY"}})
	}
	next.Index++
	next.Config.Policy, next.Changed = &own, maps.Clone(next.Changed)
	next.Changed["config"], c.state = next.Index, &next
}

// decide runs the controller until it has nothing more to propose, and returns its notes.
func (c *cluster) decide(in Input) (notes []string) {
	c.controller.SetClockOffset(in.View.ClockOffset(in.Now))
	events := control.Together{control.Lead{Term: term}}
	for due := !c.wake.IsZero() && !in.Now.Before(c.wake); due || c.decided != c.state; due = false {
		effects := c.controller.Step(in.Now, append(events, control.Changed{State: c.state}))
		events, c.decided, c.wake = nil, c.state, time.Time{}
		for _, effect := range effects {
			switch e := effect.(type) {
			case control.Propose:
				events = append(events, control.Answered{Tag: e.Tag, Outcome: c.apply(in.Now, in.View, e.Command)})
			case control.WakeAt:
				c.wake = e.At
			case control.Note:
				notes = append(notes, e.Text)
			}
		}
	}
	return notes
}

// retryEvery is the pause between automatic cleanups while an address is down. An operator cannot clean up without quorum.
const retryEvery = 10 * time.Second

func (c *cluster) retry(in Input) {
	if c.settled() && len(c.state.Nodes[c.self].Failures) > 0 && in.Now.Sub(c.retried) >= retryEvery {
		c.retried = in.Now
		c.apply(in.Now, in.View, state.Command{Cleanup: &state.Cleanup{Look: true}})
	}
}

// newAttributes returns the commands that enter the results of tracked scripts in the log.
func (c *cluster) newAttributes() (commands []state.Command) {
	own := c.state.Nodes[c.self].Attributes
	for _, name := range mapkeys.Sorted(own) {
		if own[name] != c.inherited[name] {
			commands = append(commands, state.Command{By: c.self, SetAttribute: &state.SetAttribute{Node: c.self, Name: name, Value: own[name]}})
		}
	}
	return commands
}

func (c *cluster) settled() bool { return len(c.state.Pending) == 0 }

// holds reports whether an address may be on this node. That includes the time until its probe has answered.
func (c *cluster) holds(address string) bool {
	for _, op := range c.state.Pending {
		if op.Action.HistoryID == address {
			return true
		}
	}
	n := c.state.Nodes[c.self]
	return n.History[address] == nil || n.MayRun(address)
}
