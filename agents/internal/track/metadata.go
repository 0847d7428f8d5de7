package track

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/check"
)

// Metadata describes the parameters of "ping" or "track".
func (a *Agent) Metadata(_ context.Context, spec agents.Spec) (*agents.Metadata, error) {
	if spec.Type == pingType {
		return pingMetadata(), nil
	}
	return &agents.Metadata{
		Name: "track", Version: "1",
		Short: "runs a script periodically and stores its result in a node attribute",
		Long: `Runs a script or check at an interval, and sets the node attribute named after the resource to "passes" or "fails". ` +
			"Clone it, and use the attribute in a location rule.",
		Parameters: []agents.Parameter{
			{Name: "command", Type: "string", Short: "the program and its arguments, with shell-style quoting; it is run without a shell; exit code 0 means success"},
			{Name: "ask", Type: "string", Short: "a built-in health check to run instead of a command, such as: http port=8080 path=/health"},
			{Name: "user", Type: "string", Short: "USER or USER:GROUP to run the command as; default: the daemon's own"},
			{Name: "interval", Type: "time", Default: "1s", Short: "time between the starts of consecutive runs; at least 500ms"},
			{Name: "timeout", Type: "time", Short: "the time limit for each run, after which the script is killed and counts as failed; default: the interval"},
			{Name: "fall", Type: "integer", Default: "1", Short: `number of consecutive failed runs that change the result to "fails"`},
			{Name: "rise", Type: "integer", Default: "1", Short: `number of consecutive successful runs that change the result to "passes"`},
			{Name: "initial", Type: "select", Default: check.NoResult, Options: []string{check.NoResult, check.Fails, check.Passes}, Short: `the result to assume at startup; if set to "none", the first run determines the result`},
			{Name: "report", Type: "boolean", Default: "true", Short: "show failures in the status and health reports; set to false if the check normally fails on some nodes"},
			{Name: "tests", Type: "string", Short: "the resources, units or ports that the script checks; crm warns before running a command that would stop any of them"},
		},
		Actions: actions(),
	}, nil
}

func actions() []agents.ActionDef {
	return []agents.ActionDef{
		{Name: string(agents.Start), Timeout: 20 * time.Second},
		{Name: string(agents.Stop), Timeout: 20 * time.Second},
		{Name: string(agents.Monitor), Timeout: 20 * time.Second, Interval: 10 * time.Second, Depth: "0"},
		{Name: string(agents.ValidateAll), Timeout: 5 * time.Second},
	}
}
