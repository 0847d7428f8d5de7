package systemd

import (
	"context"
	"math"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// Metadata is made up from what systemd says of the unit: its description and
// its own timeouts, which the cluster's should not undercut. Without a unit or
// without systemd it is general.
func (a *Agent) Metadata(ctx context.Context, spec agents.Spec) (*agents.Metadata, error) {
	m := &agents.Metadata{
		Name:  "systemd",
		Short: "A systemd unit",
		Long: "Runs a systemd unit as a resource. The unit must not be enabled at boot: the cluster starts it. " +
			"While it is managed, systemd does not restart it by itself.",
		Actions: actions(defaultUnitTimeout, defaultUnitTimeout),
	}
	if spec.Class == agents.BuiltIn {
		m.Parameters = []agents.Parameter{{
			Name: "unit", Type: "string", Required: true, Unique: true, Short: "the systemd unit",
			Long: "Name of the unit; .service is added when it has no unit suffix. " +
				"Template instances (web@1) and other types (data.mount, app.socket, batch.timer, all.target) are accepted.",
		}}
		return m, nil
	}
	name, err := UnitName(spec.Type)
	if err != nil {
		return nil, err
	}
	m.Name, m.Short, m.Parameters = name, "systemd unit "+name, []agents.Parameter{reloadOn}
	ctx, cancel := context.WithTimeout(ctx, absence)
	defer cancel()
	var description string
	var stop stopping
	start, reloads := uint64(math.MaxUint64), false
	err = a.do(ctx, func(l *link) error {
		path, err := l.load(ctx, name)
		if err != nil {
			return err
		}
		iface := interfaces[suffixOf(name)]
		return l.getAll(ctx, path, append([]property{
			{unitIface, "Description", &description},
			{unitIface, "CanReload", &reloads},
			{iface, "TimeoutStartUSec", &start},
		}, stop.properties(iface)...))
	})
	if err != nil {
		a.log.Debug("cannot query systemd; using generic metadata", "unit", name, "error", err)
		return m, nil
	}
	if description != "" {
		m.Short = description
	}
	m.Actions = actions(unitTimeout(start), stop.longest())
	if reloads {
		m.Actions = append(m.Actions, agents.ActionDef{Name: takesOver, Timeout: unitTimeout(start)})
	}
	return m, nil
}

// takesOver is the action by which an agent says that changed parameters need no restart
// (resource agent API 1.1). A unit offers it if it can be reloaded.
const takesOver = "reload-agent"

// reloadOn is nothing to the unit itself. It stands for what the service reads from elsewhere,
// so that a change of the cluster's configuration has it read that again.
var reloadOn = agents.Parameter{
	Name: "reload_on", Type: "string", Reloadable: true, Short: "an arbitrary value; changing it reloads the unit",
	Long: "Set this to a value that changes with the service's own configuration, such as its version. A unit without ExecReload= is restarted instead.",
}

// defaultUnitTimeout is systemd's own default.
const defaultUnitTimeout = 90 * time.Second

// unitTimeout converts a timeout of systemd's; infinity and the absence of one
// are its default.
func unitTimeout(usec uint64) time.Duration {
	if usec == 0 || usec > uint64(24*time.Hour/time.Microsecond) {
		return defaultUnitTimeout
	}
	return time.Duration(usec) * time.Microsecond
}

// actions advises timeouts that leave systemd's own ones time to act first.
func actions(start, stop time.Duration) []agents.ActionDef {
	const margin = 10 * time.Second
	return []agents.ActionDef{
		{Name: string(agents.Start), Timeout: start + margin},
		{Name: string(agents.Stop), Timeout: stop + margin},
		{Name: string(agents.Monitor), Timeout: 100 * time.Second, Interval: time.Minute},
		{Name: string(agents.Reload), Timeout: start + margin},
		{Name: string(agents.ValidateAll), Timeout: 20 * time.Second},
		{Name: string(agents.MetaData), Timeout: 20 * time.Second},
	}
}
