package inspect

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// margin compares the failure timeout with the longest silences that the running daemons have seen.
type margin struct {
	TimeoutMS int64   `json:"failure-timeout-ms"`
	Machine   silence `json:"machine"`
	Daemon    silence `json:"daemon"`
}

type silence struct {
	Node    string `json:"node,omitempty"`
	MS      int64  `json:"longest-silence-ms"`
	LimitMS int64  `json:"limit-ms"`
}

// marginOf is nil for an older daemon, which does not measure silences.
func marginOf(c *api.Cluster) *margin {
	if c.FailureTimeoutMS == 0 {
		return nil
	}
	m := &margin{TimeoutMS: c.FailureTimeoutMS}
	m.Machine.LimitMS, m.Daemon.LimitMS = m.TimeoutMS, max(m.TimeoutMS, core.DaemonTimeout.Milliseconds())
	for _, n := range c.Members {
		m.Machine.note(n.Name, n.SilentMS)
		m.Daemon.note(n.Name, n.DaemonSilentMS)
	}
	return m
}

func (s *silence) note(node string, ms int64) {
	if ms > s.MS {
		s.Node, s.MS = node, ms
	}
}

func (s silence) String() string {
	if s.MS == 0 {
		return fmt.Sprintf("none, limit %v", millis(s.LimitMS))
	}
	return fmt.Sprintf("%v (%s), limit %v", millis(s.MS), s.Node, millis(s.LimitMS))
}

func millis(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

func (m *margin) String() string {
	if m == nil {
		return ""
	}
	return fmt.Sprintf("Longest time without a response from a machine: %v. Longest time without a response from a daemon: %v.\n", m.Machine, m.Daemon)
}

// timeoutNotes tell where the failure timeout is tight, or does not apply.
func timeoutNotes(c *api.Cluster) (out finding.List) {
	m := marginOf(c)
	if m != nil && 2*m.Machine.MS > m.TimeoutMS {
		out = append(out, finding.New(health.TimeoutTight, finding.Note, "the machine of %s was unresponsive for %v and then recovered; failure-timeout is %v: raise it to %v to avoid unnecessary fencing",
			m.Machine.Node, millis(m.Machine.MS), millis(m.TimeoutMS), millis(2*m.Machine.MS)))
	}
	for _, n := range c.Members {
		if n.Unprobed {
			out = append(out, finding.New(health.TimeoutNotQuick, finding.Note, "%s does not accept TCP connections from %s, so detecting its failure takes %v instead of %v",
				n.Name, c.Self, core.DaemonTimeout, millis(c.FailureTimeoutMS)))
		}
	}
	return out
}
