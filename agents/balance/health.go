package balance

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// describe is the status with the latest answers of the checks.
func (d *director) describe() Status {
	st := d.status
	st.Servers, st.Takeover = slices.Clone(st.Servers), d.takeover(time.Now())
	for i, s := range st.Servers {
		st.Servers[i].Uncounted = st.Takeover != nil && hasTarget(d.former, s.addrPort())
		st.Servers[i].Silent = d.isSilent(s)
		if answer := d.findings[s.Name].complaint; answer != nil {
			st.Servers[i].Answer = answer.String()
		}
	}
	if st.Sorry != nil {
		st.Sorry = new(*st.Sorry)
	}
	return st
}

// health is the monitor's result for an intact table.
//
// The resource fails when it loses its quorum, not because it lacks it. After the recovery it starts
// below the quorum, from the verdicts in the log, and is only degraded until it has reached the quorum
// again. So an outage of the servers costs one restart or move, and the checks keep running.
// After a reload it has to reach the quorum anew, since no other node would mend a mistyped server or check.
func (d *director) health() agents.Result {
	st := d.status
	count := fmt.Sprintf("%d of %d servers are healthy", st.Good, len(st.Servers))
	notFailed := lists.Count(st.Servers, func(s ServerStatus) bool { return s.State != Failed })
	unforwarded := d.cannotForward()
	unanswered, _ := d.unanswered()
	switch {
	case notFailed < st.Quorum && d.quorate:
		return outcome.Of(agents.ErrGeneric, "%s, but the quorum parameter requires %d%s", count, st.Quorum, st.firstFailure())
	case unforwarded != "":
		return outcome.Of(agents.Degraded, "%s", unforwarded)
	case unanswered != "":
		return outcome.Of(agents.Degraded, "%s", unanswered)
	case notFailed < st.Quorum:
		return outcome.Of(agents.Degraded, "%s, but the quorum parameter requires %d%s", count, st.Quorum, st.firstFailure())
	case st.Fallback != "":
		return outcome.Of(agents.Degraded, "no server is available; new connections %s%s", st.Fallback.Effect(), st.firstFailure())
	}
	for _, s := range st.Servers {
		if answer := d.findings[s.Name].complaint; answer != nil && answer.Unable {
			return outcome.Of(agents.Degraded, "the server %s cannot be checked: %s", s.Name, answer)
		}
	}
	return outcome.OK()
}

// Effect ends a sentence that begins with "new connections".
func (f Fallback) Effect() string {
	return map[Fallback]string{Keep: "go to the servers that failed last", Sorry: "go to the sorry server", Refuse: "are refused"}[f]
}

func (st Status) firstFailure() string {
	for _, s := range st.Servers {
		if s.State == Failed {
			return fmt.Sprintf(" (%s: %s)", s.Name, s.Reason)
		}
	}
	return ""
}

// recovered is the reason of a return to health. It has no count: other servers may be about to return too.
const recovered = "servers are available for new connections"

// monitored is health for a monitor. A recovery gives its own reason, since the event that called the
// monitor may tell of a state that is over.
func (d *director) monitored() agents.Result {
	result := d.health()
	if result.Code == agents.OK && d.ailing {
		result.Reason = recovered
	}
	d.ailing = result.Code != agents.OK
	return result
}

// hasQuorum reports whether enough servers are good by the present checks.
func (d *director) hasQuorum() bool {
	good := d.status.Good
	for _, s := range d.status.Servers {
		if s.State != Failed && d.findings[s.Name].outdated && len(d.service.Checks) > 0 {
			good--
		}
	}
	return good >= d.status.Quorum
}

// noteHealth has the monitor run when its result would change.
func (d *director) noteHealth() {
	d.quorate = d.quorate || d.hasQuorum()
	result := d.health()
	unanswered, all := d.unanswered()
	d.noteSilent(all)
	before := d.told
	d.told = result.Code.String() + string(d.status.Fallback) + d.cannotForward() + unanswered
	switch {
	case before == "" || before == d.told:
	case result.Code == agents.OK:
		d.tell(false, recovered)
	default:
		d.tell(false, "%s", result.Reason)
	}
}
