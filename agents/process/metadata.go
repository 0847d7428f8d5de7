package process

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// Metadata describes the parameters.
func (a *Agent) Metadata(_ context.Context, spec agents.Spec) (*agents.Metadata, error) {
	if spec.Type != "process" {
		return nil, fmt.Errorf("cannot provide metadata for %s: this agent is holdfast:process", spec)
	}
	return &agents.Metadata{
		Name: "process", Version: "1",
		Short: "runs a command as a supervised daemon",
		Long:  "Starts a command in a session of its own, watches it without polling, and stops it with all its children. The command must stay in the foreground.",
		Parameters: []agents.Parameter{
			{Name: "command", Type: "string", Required: true, Short: "the program and its arguments, with shell-style quoting; it is run without a shell"},
			{Name: "directory", Type: "string", Default: "/", Short: "working directory"},
			{Name: "environment", Type: "string", Short: "environment variables as NAME=value, with shell-style quoting"},
			{Name: "pidfile", Type: "string", Unique: true, Short: "the pid file that the agent writes; default: in the daemon's run directory"},
			{Name: "stop-signal", Type: "string", Default: "TERM", Short: "the signal sent to stop the process group"},
			{Name: "kill-after", Type: "time", Default: "10s", Short: "how long to wait after the stop signal before sending SIGKILL; at most three quarters of the operation's timeout"},
			{Name: "ready", Type: "string", Short: "the readiness check (tcp:HOST:PORT, http://URL or a path); the start completes when the check passes, and monitors of depth 10 or more repeat the check"},
			{Name: "user", Type: "string", Short: "USER or USER:GROUP to run as; default: the daemon's own"},
		},
		Actions: []agents.ActionDef{
			{Name: string(agents.Start), Timeout: 20 * time.Second},
			{Name: string(agents.Stop), Timeout: 20 * time.Second},
			{Name: string(agents.Monitor), Timeout: 20 * time.Second, Interval: time.Minute, Depth: "0"},
			{Name: string(agents.Monitor), Timeout: 20 * time.Second, Interval: 10 * time.Second, Depth: "10"},
			{Name: string(agents.ValidateAll), Timeout: 5 * time.Second},
		},
	}, nil
}
