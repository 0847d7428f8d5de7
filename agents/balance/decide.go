package balance

import (
	"math"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// State is the condition of one server.
type State string

// The states of a server. One that is drained and has failed is Failed.
const (
	Good      State = "good"
	Failed    State = "failed"
	Drained   State = "drained"
	Unchecked State = "unchecked" // its checks have not answered often enough yet
)

// Status is the condition of a virtual server.
type Status struct {
	Servers  []ServerStatus `json:"servers"`
	Sorry    *ServerStatus  `json:"sorry,omitempty"`
	Good     int            `json:"good"` // servers that pass their checks, drained ones included
	Quorum   int            `json:"quorum"`
	Fallback Fallback       `json:"fallback,omitempty"` // the one that is active; "" while a server takes connections

	// Damage says that somebody changed the kernel's table and it is not repaired, as in maintenance.
	// The status then tells what the table should do.
	Damage string `json:"damage,omitempty"`

	// Only the director knows these.
	Takeover *Takeover `json:"takeover,omitempty"`
	Removed  []Remnant `json:"removed,omitempty"` // sorted

	// Displaced counts the connections that a change of director would reset although others outlive it,
	// because their slots have moved to other servers, or they began with the return path "masquerade".
	Displaced int `json:"displaced,omitempty"`
}

// Remnant is an address that is no server any more, and still has connections.
type Remnant struct {
	Address     string `json:"address"` // with the port
	Connections int    `json:"connections"`
}

// ServerStatus is the condition of one server. Its weight is the one in effect.
type ServerStatus struct {
	Server
	State       State  `json:"state"`
	InRotation  bool   `json:"in-rotation"`      // it gets new connections
	Since       int64  `json:"since,omitempty"`  // of the verdict, in Unix milliseconds
	Reason      string `json:"reason,omitempty"` // why it failed
	Answer      string `json:"answer,omitempty"` // the latest answer of a check that did not pass
	Connections int    `json:"connections"`      // open TCP connections and UDP flows

	// Uncounted says that it may have connections from before the takeover, which are not counted.
	Uncounted bool `json:"uncounted,omitempty"`

	// Answered says that it has answered a connection that the director still tracks. It is known only with "nat".
	Answered bool `json:"answered,omitempty"`

	// Silent says that the director passes connections on to it and sees no answer.
	Silent bool `json:"silent,omitempty"`
}

// Decide says which servers get new connections. It is pure, so any node can tell from the log what
// the director does; only answers and connections are missing.
//
// Invariant: no new connection goes to a failed or drained server while another one is good.
func (s Service) Decide(members []Server, settings map[string]Setting, verdicts map[string]Verdict) Status {
	st, verdicts := Status{Quorum: s.Quorum}, s.Assign(members, verdicts)
	for _, m := range members {
		server := s.judge(m, settings[m.Name], verdicts)
		if server.State == Good || server.State == Drained && (len(s.Checks) == 0 || verdicts[m.Name].Good) {
			st.Good++
		}
		st.Servers = append(st.Servers, server)
	}
	// A server that was never judged is a better guess than one that has failed.
	switch {
	case st.rotate(func(v ServerStatus) bool { return v.State == Good }):
	case st.rotate(func(v ServerStatus) bool { return v.State == Unchecked && !settings[v.Name].doubted }):
	case st.rotate(func(v ServerStatus) bool { return v.State == Unchecked }):
	case s.AllFailed == Keep && st.rotate(s.failedLast(st.Servers, settings)):
		st.Fallback = Keep
	case s.AllFailed != Refuse && s.Sorry != nil:
		st.Fallback = Sorry
	default:
		st.Fallback = Refuse
	}
	if s.Sorry != nil {
		st.Sorry = &ServerStatus{Server: *s.Sorry, State: Unchecked, InRotation: st.Fallback == Sorry}
	}
	return st
}

func (s Service) judge(m Server, setting Setting, verdicts map[string]Verdict) ServerStatus {
	server := ServerStatus{Server: m, State: Good}
	if setting.Weight != nil {
		server.Weight = min(max(*setting.Weight, 0), MaxWeight)
	}
	verdict, judged := verdicts[m.Name]
	checked, judged := len(s.Checks) > 0, judged && !verdict.Away
	if checked && judged {
		server.Since = verdict.Since
	}
	switch {
	case !s.reaches(m):
		server.State, server.Reason = Failed, "connections to "+s.Address.String()+" cannot be passed to the node's address "+m.Address.String()
	case checked && judged && !verdict.Good:
		server.State, server.Reason = Failed, verdict.Why
	case setting.Drained:
		server.State = Drained
	case checked && !judged:
		server.State = Unchecked
	}
	return server
}

// rotate puts the chosen servers that have a weight into rotation, and reports whether there are any.
func (st *Status) rotate(chosen func(ServerStatus) bool) bool {
	found := false
	for i, server := range st.Servers {
		if server.Weight > 0 && chosen(server) {
			st.Servers[i].InRotation, found = true, true
		}
	}
	return found
}

// failedLast chooses the servers for all-failed = "keep". A wrong check fails all servers within the
// time that a verdict takes, and they all stay. One that had failed before that stays out.
func (s Service) failedLast(servers []ServerStatus, settings map[string]Setting) func(ServerStatus) bool {
	var window time.Duration
	for _, c := range s.Checks {
		window = max(window, time.Duration(c.FailAfter)*max(c.Interval, c.Timeout)+c.Timeout)
	}
	eligible := func(v ServerStatus) bool {
		return v.State == Failed && v.Weight > 0 && s.reaches(v.Server) && !settings[v.Name].Drained
	}
	last := int64(math.MinInt64)
	for _, v := range servers {
		if eligible(v) {
			last = max(last, v.Since)
		}
	}
	return func(v ServerStatus) bool { return eligible(v) && last-v.Since <= window.Milliseconds() }
}

// tableFor is what the kernel needs to act as the status says. Servers that are out of rotation but
// may have connections are in it with weight 0. Of the failed ones, those are the spared.
func (s Service) tableFor(st Status, spared ...Server) table.Table {
	t := s.emptyTable()
	servers := st.Servers
	if st.Fallback == Sorry {
		servers = append(slices.Clone(servers), *st.Sorry)
	}
	for _, server := range servers {
		if server.InRotation {
			t.Targets = append(t.Targets, table.Target{Address: server.addrPort(), Weight: server.Weight})
		} else if server.State != Failed || slices.Contains(spared, server.Server) {
			t.Targets = append(t.Targets, table.Target{Address: server.addrPort()})
		}
	}
	// The sorry server may be a node of the clone too. Then the higher weight counts.
	slices.SortFunc(t.Targets, func(a, b table.Target) int {
		if a.Address == b.Address {
			return b.Weight - a.Weight
		}
		return a.Address.Compare(b.Address)
	})
	t.Targets = slices.CompactFunc(t.Targets, func(a, b table.Target) bool { return a.Address == b.Address })
	return t
}
