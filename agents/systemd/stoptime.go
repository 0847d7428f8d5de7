package systemd

import (
	"fmt"
	"math"
	"time"
)

// stopping is what decides how long systemd takes to stop a unit that hangs.
type stopping struct {
	timeout, abortTimeout uint64  // microseconds
	commands, cleanups    [][]any // ExecStop and ExecStopPost
	failureMode           string
}

func (s *stopping) properties(iface string) []property {
	return []property{
		{iface, "TimeoutStopUSec", &s.timeout},
		{iface, "TimeoutAbortUSec", &s.abortTimeout},
		{iface, "TimeoutStopFailureMode", &s.failureMode},
		{iface, "ExecStop", &s.commands},
		{iface, "ExecStopPost", &s.cleanups},
	}
}

// longest is the time until systemd has sent its last SIGKILL. TimeoutStopSec applies to each
// command and to each wait after SIGTERM on its own (systemd.service(5)). There is one such wait
// for the service, and one more for what ExecStopPost leaves running.
func (s *stopping) longest() time.Duration {
	timeout := unitTimeout(s.timeout)
	wait := timeout
	if s.failureMode == "abort" {
		wait += unitTimeout(s.abortTimeout)
	}
	return time.Duration(len(s.commands)+len(s.cleanups))*timeout + time.Duration(1+min(len(s.cleanups), 1))*wait
}

// endless warns of a unit for which no stop timeout of the cluster is long enough.
func (s *stopping) endless(name string) string {
	if s.timeout != math.MaxUint64 {
		return ""
	}
	return fmt.Sprintf("%s has no stop timeout in systemd: if the unit hangs, the stop fails and the node is fenced; give the unit a TimeoutStopSec", name)
}
