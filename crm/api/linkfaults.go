package api

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// LinkFaults are the links to members that are here but not heard over all of their
// addresses, or badly. The cluster goes on over the others, so that nobody would notice
// before the last one fails, which costs a node. A member without any link is no matter
// of links: it is lost, or in a large cluster another one talks to it.
func (c Cluster) LinkFaults() []string {
	members := map[string][]string{} // by what is wrong
	var faults []string
	for _, m := range c.Members {
		if m.Name == c.Self || m.well() == 0 {
			continue
		}
		for _, l := range m.Links {
			what := l.fault()
			if what == "" {
				continue
			}
			if members[what] == nil {
				faults = append(faults, what)
			}
			members[what] = append(members[what], fmt.Sprintf("%s (%s)", m.Name, l.Address))
		}
	}
	for i, what := range faults {
		faults[i] = fmt.Sprintf(what, strings.Join(members[what], ", "))
	}
	return faults
}

// well is how many links to a member carry anything.
func (m *Member) well() int {
	n := 0
	for _, l := range m.Links {
		if l.Up {
			n++
		}
	}
	return n
}

// fault is what is wrong with a link, with a place for the members behind it, or "".
func (l *Link) fault() string {
	switch {
	case !l.Up:
		return fmt.Sprintf("link %d to %%s is down: look at its cables, switches and interfaces before the next one fails", l.Index)
	case l.Degraded != "":
		return fmt.Sprintf("link %d to %%s is degraded: %s", l.Index, strings.ReplaceAll(l.Degraded, "%", "%%"))
	}
	return ""
}

// deafAfter is how long a voter is silent before a broken path is told. A node that is lost is no member
// by then.
const deafAfter = 10 * time.Second

// LongUnheard says whether a member has been silent here for longer than a majority takes to declare it
// lost. If the state still has it online, other nodes hear it.
func (c Cluster) LongUnheard(m Member, now time.Time) bool {
	return c.Quorum && c.FailureTimeout > 0 && m.State != "up" && now.Sub(m.LastHeard) > 2*c.FailureTimeout+2*time.Second
}

// UnheardAttribute is the attribute of a node that has its [Cluster.BrokenPaths], separated by spaces.
const UnheardAttribute = history.UnheardAttribute

// BrokenPaths names the voters that this voter does not hear although they
// are members. A third node hears both, and would not know that its own loss leaves no majority.
func (c Cluster) BrokenPaths(s *state.State, now time.Time) []string {
	if !slices.ContainsFunc(c.Members, func(m Member) bool { return m.Name == c.Self && m.Voter }) {
		return nil
	}
	var out []string
	for _, m := range c.Members {
		n := s.Nodes[m.Name]
		if m.Name == c.Self || !m.Voter || m.State == "up" || n == nil || n.Phase != state.PhaseMember {
			continue
		}
		if now.Sub(m.LastHeard) > deafAfter && now.Sub(milli(n.Since)) > deafAfter {
			out = append(out, m.Name)
		}
	}
	return out
}

// brokenPath is that one member does not hear another.
type brokenPath struct{ node, deafTo string }

func (p brokenPath) String() string {
	return p.node + ": it does not hear " + p.deafTo + ", which is a member: repair the network between them, or the loss of another node may leave no majority"
}

// brokenPaths are those of which members have told.
func brokenPaths(s *state.State) []brokenPath {
	var out []brokenPath
	for _, name := range mapkeys.Sorted(s.Nodes) {
		if n := s.Nodes[name]; n.Phase == state.PhaseMember {
			for other := range strings.FieldsSeq(n.Attributes[UnheardAttribute]) {
				out = append(out, brokenPath{name, other})
			}
		}
	}
	return out
}
