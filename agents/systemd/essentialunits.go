package systemd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
)

// A resource is stopped, and restarted elsewhere, when the cluster sees fit. Without some units no
// daemon could do that, or anything else.
//
// Invariant: no configuration makes a resource of our own unit, or of one that the machine or the
// daemon can not do without. Its stop would wait for the daemon, which waits for the stop, and the
// node would be fenced for it.

// foundations are units without which a machine, or whatever asks systemd for something, stands still.
var foundations = []string{
	"dbus.service", "dbus.socket", "dbus-broker.service", "systemd-journald.service", "systemd-journald.socket",
	"systemd-udevd.service", "systemd-logind.service", "system.slice", "-.slice", "-.mount",
	"basic.target", "default.target", "graphical.target", "local-fs.target", "multi-user.target", "network.target", "sysinit.target",
	"shutdown.target", "reboot.target", "poweroff.target", "halt.target", "rescue.target", "emergency.target",
}

// vital says why a unit can be no resource, or "".
func (a *Agent) vital(unit string) string {
	switch {
	case unit == a.cfg.OwnUnit:
		return "is the cluster's own daemon: it cannot stop and start itself as a resource"
	case slices.Contains(foundations, unit), strings.HasPrefix(unit, "systemd-shutdown"):
		return "is a system service that this machine and the cluster depend on: stopping it would take the node down"
	}
	return ""
}

// vitalProblem is what Check has against such a unit.
func (a *Agent) vitalProblem(spec agents.Spec, unit string) []agents.Problem {
	why := a.vital(unit)
	if why == "" {
		return nil
	}
	p := agents.Problem{Text: fmt.Sprintf("%s %s", unit, why)}
	if spec.Class == agents.BuiltIn {
		p.Parameter = "unit"
	}
	return []agents.Problem{p}
}
