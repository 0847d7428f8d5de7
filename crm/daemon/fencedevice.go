package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/builtin"
	"github.com/holdfast-ha/holdfast/fencing/builtin/slots"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
)

// fenceDevice makes a fence device look like a resource: started where a node
// has shown that it can reach it, monitored there, and shown in the status. Any
// member may use it to fence; being started means that it works.
type fenceDevice struct {
	run builtin.Agents
	dir string // one empty file per started device; it does not outlive a reboot
}

var _ agents.Agent = (*fenceDevice)(nil)

func newFenceDevice(run builtin.Agents, runDir string) *fenceDevice {
	return &fenceDevice{run: run, dir: filepath.Join(runDir, "fence-devices")}
}

// Metadata converts the fence agent's metadata to that of a resource agent.
func (f *fenceDevice) Metadata(ctx context.Context, spec agents.Spec) (*agents.Metadata, error) {
	m, err := f.run.Metadata(ctx, spec.Type)
	if err != nil {
		return nil, err
	}
	return fenceMetadata(m), nil
}

func fenceMetadata(m agent.Metadata) *agents.Metadata {
	out := &agents.Metadata{Name: m.Name, Short: m.ShortDesc, Long: m.LongDesc}
	for _, p := range m.Params {
		out.Parameters = append(out.Parameters, agents.Parameter{
			Name: p.Name, Short: p.ShortDesc, Type: p.Type, Default: p.Default, Options: p.Options,
			Required: p.Required && !named(p.Name), Deprecated: p.Deprecated, Secret: agent.Secret(p.Name), Replaces: p.Obsoletes,
		})
	}
	for _, a := range m.Actions {
		out.Actions = append(out.Actions, agents.ActionDef{Name: string(a.Name), Timeout: a.Timeout})
	}
	return out
}

// named reports whether the cluster supplies a parameter at each operation, so that the
// configuration need not.
func named(parameter string) bool {
	return slices.Contains([]string{"action", "plug", "port", "nodename"}, parameter)
}

// Run starts (asks the device whether it answers), monitors or stops.
func (f *fenceDevice) Run(ctx context.Context, req agents.Request) agents.Result {
	switch req.Action {
	case agents.Start:
		return f.check(ctx, req, true)
	case agents.Monitor:
		if !f.isStarted(req.Resource) {
			return agents.Result{Status: agents.Done, Code: agents.NotRunning}
		}
		return f.check(ctx, req, false)
	case agents.ValidateAll:
		return f.validate(ctx, req)
	case agents.Stop:
		if err := os.Remove(f.mark(req.Resource)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return agents.Result{Status: agents.Done, Code: agents.ErrGeneric, Reason: err.Error()}
		}
		return agents.Result{Status: agents.Done}
	}
	return agents.Result{Status: agents.NotSupported, Code: agents.ErrUnsupported, Reason: fmt.Sprintf("fence devices do not support the action %q", req.Action)}
}

// validate judges the parameters, and asks a device that has to work from here. Only a device that
// fails is a generic error: an agent may object to parameters that work.
func (f *fenceDevice) validate(ctx context.Context, req agents.Request) agents.Result {
	judged := f.validateParams(ctx, req)
	if req.Meta[precheck.ReplacesDevice] != "true" {
		return judged
	}
	if res := f.check(ctx, req, false); res.Code != agents.OK {
		res.Reason = cmp.Or(judged.Reason, res.Reason)
		return res
	}
	if judged.Code != agents.OK {
		return judged
	}
	return f.askPlug(ctx, req)
}

// validateParams asks the agent to check its parameters, if it can. Most agents need a target for that.
func (f *fenceDevice) validateParams(ctx context.Context, req agents.Request) agents.Result {
	if m, err := f.Metadata(ctx, req.Agent); err == nil && !m.Offers(agents.ValidateAll) {
		return agents.Result{Status: agents.Done}
	}
	params := fencing.Device{Name: req.Resource, Agent: req.Agent.Type, Params: req.Params}.AgentParams()
	if params["plug"]+params["port"] == "" {
		params["plug"] = req.Node
	}
	out := f.run.Run(ctx, agent.Request{Agent: req.Agent.Type, Action: fencing.ValidateAll, Params: params, Timeout: req.Timeout})
	if err := out.Err(); err != nil {
		return agents.Result{Status: agents.Done, Code: agents.ErrArgs, Reason: err.Error()}
	}
	return agents.Result{Status: agents.Done}
}

// askPlug asks for the status of the plug that a host map gives this node, or of a device's only one: a device that
// answers may have no such plug. Only of a power switch does the status not depend on the device being in use.
func (f *fenceDevice) askPlug(ctx context.Context, req agents.Request) agents.Result {
	dev := fencing.Device{Name: req.Resource, Agent: req.Agent.Type, Params: req.Params}
	settings, _ := dev.Settings()
	target, source := req.Node, "pcmk_host_map"
	fixed := dev.Params["plug"] != "" && len(settings.HostList) == 1 && !fencing.OneMachine(dev.Agent)
	if fixed {
		target, source = settings.HostList[0], "plug"
	}
	arg, plug, _ := dev.Plug(target)
	if settings.HostMap[target] == "" && !fixed || arg == "" || fencing.LetsIn(dev.Agent) || slices.Contains([]string{slots.Name, "fence_sbd", watchdogonly.Name}, dev.Agent) {
		return agents.Result{Status: agents.Done}
	}
	action := settings.Calls[fencing.Status].Action
	if m, err := f.run.Metadata(ctx, dev.Agent); err != nil || action != fencing.Status || !fenceMetadata(m).Offers(agents.Action(action)) {
		return agents.Result{Status: agents.Done}
	}
	params := dev.AgentParams()
	params[arg] = plug
	if out := f.run.Run(ctx, agent.Request{Agent: dev.Agent, Action: action, Params: params, Timeout: req.Timeout}); out.Outcome == fencing.Failure {
		return agents.Result{Status: agents.Done, Code: agents.ErrGeneric, Lasting: true, Reason: fmt.Sprintf("parameter %s: cannot get the status of plug %s: %s; the device would be unable to fence %s", source, plug, out.Reason, target)}
	}
	return agents.Result{Status: agents.Done}
}

func (f *fenceDevice) check(ctx context.Context, req agents.Request, start bool) agents.Result {
	res := agents.Result{Status: agents.Done, Started: time.Now()}
	if req.Agent.Type != fencing.ManualAgent {
		dev := fencing.Device{Name: req.Resource, Agent: req.Agent.Type, Params: req.Params}
		out := f.run.Run(ctx, agent.Request{Agent: dev.Agent, Action: fencing.Monitor, Params: dev.AgentParams(), Timeout: req.Timeout})
		if err := out.Err(); err != nil {
			res.Code, res.Reason = agents.ErrGeneric, err.Error()
			if out.Outcome == fencing.TimedOut {
				res.Status = agents.TimedOut
			}
		}
	}
	if start && res.Code == agents.OK {
		if err := f.setStarted(req.Resource); err != nil {
			res.Code, res.Reason = agents.ErrGeneric, err.Error()
		}
	}
	res.Finished = time.Now()
	return res
}

func (f *fenceDevice) isStarted(name string) bool {
	_, err := os.Stat(f.mark(name))
	return err == nil
}

func (f *fenceDevice) mark(name string) string { return filepath.Join(f.dir, url.PathEscape(name)) }

func (f *fenceDevice) setStarted(name string) error {
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return err
	}
	return os.WriteFile(f.mark(name), nil, 0o600)
}
