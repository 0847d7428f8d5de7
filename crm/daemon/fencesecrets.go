package daemon

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/mask"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	fenceexec "github.com/holdfast-ha/holdfast/fencing/executor"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// A fence device is monitored on one node and used from all, and each has its own copy of the password. So a node
// asks a device when a secret of it has changed there. Failed logins may lock an account, so they are repeated seldom.
const (
	firstLoginRetry   = time.Minute
	longestLoginRetry = 16 * time.Minute
)

// fenceLogin is what this node knows about its secrets for one device.
type fenceLogin struct {
	configured, revealed map[string]string // the parameters without and with the secrets' values
	failure              string            // of the last try
	retry                time.Time
	pause                time.Duration
}

// due takes the present parameters, and says whether to try them. A change of the configuration is no
// reason, because its commit has asked the nodes.
func (l *fenceLogin) due(configured, revealed map[string]string, now time.Time) bool {
	if !maps.Equal(l.configured, configured) || !maps.Equal(l.revealed, revealed) {
		due := maps.Equal(l.configured, configured) || l.failure != ""
		*l = fenceLogin{configured: configured, revealed: revealed}
		return due
	}
	return l.failure != "" && !now.Before(l.retry)
}

// tried takes the reason why a try has failed, or "".
func (l *fenceLogin) tried(failure string, now time.Time) {
	l.pause = min(max(firstLoginRetry, 2*l.pause), longestLoginRetry)
	l.failure, l.retry = failure, now.Add(l.pause)
}

// runFenceLogins keeps d.failedLogins up to date.
func (d *Daemon) runFenceLogins(ctx context.Context) {
	var known map[string]fenceLogin
	var lastTest string
	for ctx.Err() == nil {
		st, tested := d.machine.State(), false
		if n := len(st.FenceTests); n > 0 {
			tested, lastTest = st.FenceTests[n-1].ID != lastTest, st.FenceTests[n-1].ID
		}
		known = d.tryFenceLogins(ctx, st, known, tested)
		pause, cancel := context.WithTimeout(ctx, strayEvery)
		_ = d.machine.Await(pause, func(s *state.State) bool { return s.Config.Version != st.Config.Version })
		cancel()
	}
}

// tryFenceLogins asks the devices that are due, and after a fence test all that have failed.
func (d *Daemon) tryFenceLogins(ctx context.Context, st *state.State, known map[string]fenceLogin, tested bool) map[string]fenceLogin {
	next := map[string]fenceLogin{}
	var failed fault.List
	for _, configured := range fencejob.DevicesOn(st, d.name, time.Now()) {
		dev, missing := d.secret.withSecrets(configured) // a probe tells of a missing one
		l := known[dev.Name]
		if due := l.due(configured.Params, dev.Params, time.Now()) || tested && l.failure != ""; due && missing == nil && !fencesOnly(dev, d.name) {
			l.tried(d.tryFenceLogin(ctx, dev), time.Now())
		}
		if next[dev.Name] = l; l.failure != "" {
			text := "the device has been failing since its secret changed on this node, so this node cannot fence with it: " + l.failure
			failed = append(failed, fault.Fault{Code: fault.FenceLogin, Resource: dev.Name, Text: text})
		}
	}
	d.failedLogins.Store(&failed)
	return next
}

// fencesOnly says whether a node is a device's only target. Many machines cannot reach their own management controller.
func fencesOnly(dev fencing.Device, node string) bool {
	settings, _ := dev.Settings()
	return slices.Equal(settings.HostList, []string{node})
}

// tryFenceLogin returns why a device fails, or "". If it works, a start that has failed here may be repeated at once.
func (d *Daemon) tryFenceLogin(ctx context.Context, dev fencing.Device) string {
	dev, _ = d.fenceExec.Learn(ctx, dev, d.name) // the test fails too if the agent does
	for _, f := range d.fenceExec.Test(ctx, dev) {
		if !f.OK() {
			return cmp.Or(plain.OneLine(f.Reason), string(f.Outcome))
		}
	}
	if me := d.machine.State().Nodes[d.name]; me != nil && me.HasFailures(dev.Name) {
		if err := d.proposeOnce(ctx, state.Command{Cleanup: &state.Cleanup{Resource: dev.Name, Node: d.name, Operation: "start_0"}}); err != nil {
			d.log.Debug("cannot clear the failed start of a fence device", "device", dev.Name, "error", err)
		}
	}
	return ""
}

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
	for _, dev := range fencejob.DevicesOn(d.machine.State(), d.name, time.Now()) {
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
