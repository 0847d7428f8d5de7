package daemon

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/mask"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	fenceexec "github.com/holdfast-ha/holdfast/fencing/executor"
)

// discreetAgents are fence agents whose answers hold no value of a secret(). The agents' runner
// knows only the parameters whose names look like passwords.
type discreetAgents struct {
	fenceexec.Agents
	secrets func() []string
}

// Run implements fenceexec.Agents.
func (a discreetAgents) Run(ctx context.Context, req agent.Request) agent.Result {
	hidden := a.secrets()
	res := a.Agents.Run(ctx, req)
	res.Reason, res.Stdout, res.Stderr = agent.Hide(hidden, res.Reason), agent.Hide(hidden, res.Stdout), agent.Hide(hidden, res.Stderr)
	return res
}

// List implements fenceexec.Agents.
func (a discreetAgents) List(ctx context.Context, d fencing.Device, action fencing.Action, timeout time.Duration) ([]fencing.Port, error) {
	hidden := a.secrets()
	ports, err := a.Agents.List(ctx, d, action, timeout)
	if err != nil && agent.Hide(hidden, err.Error()) != err.Error() {
		err = errors.New(agent.Hide(hidden, err.Error()))
	}
	return ports, err
}

// sensitiveValues returns a function that finds the values of sensitive variables in parameters.
func (d *Daemon) sensitiveValues() func(params map[string]string) []string {
	known := new(mask.Sensitive)
	return func(params map[string]string) []string { return known.Within(d.machine.State(), params) }
}

// fenceSecrets are the values of the secrets and sensitive variables that fence devices use.
func (d *Daemon) fenceSecrets(sensitive func(map[string]string) []string) []string {
	var values []string
	for _, dev := range fencejob.Devices(d.machine.State().Config.Policy) {
		values = append(values, sensitive(dev.Params)...)
		for _, param := range dev.Params {
			if _, name, isRef := secretref.Parse(param); isRef {
				value, _ := d.secret(name) // a missing one can not be shown
				values = append(values, value)
			}
		}
	}
	return values
}
