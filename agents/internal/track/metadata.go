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
		Short: "keeps the result of a script in a node attribute",
		Long: `Runs a script or check at an interval, and sets the node attribute of the resource's name to "passes" or "fails". ` +
			"Clone it, and let a location read the attribute.",
		Parameters: []agents.Parameter{
			{Name: "command", Type: "string", Short: "the program and its arguments, in words as in a shell; no shell runs; exit code 0 passes"},
			{Name: "ask", Type: "string", Short: "a check in place of a command, such as: http port=8080 path=/health"},
			{Name: "user", Type: "string", Short: "USER or USER:GROUP to run the command as; default: the daemon's own"},
			{Name: "interval", Type: "time", Default: "1s", Short: "from the beginning of one run to the next; at least 500ms"},
			{Name: "timeout", Type: "time", Short: "a run that takes longer is killed, and has failed; default: the interval"},
			{Name: "fall", Type: "integer", Default: "1", Short: `failed runs in a row that change the result to "fails"`},
			{Name: "rise", Type: "integer", Default: "1", Short: `good runs in a row that change the result to "passes"`},
			{Name: "initial", Type: "select", Default: check.NoResult, Options: []string{check.NoResult, check.Fails, check.Passes}, Short: "the result that the first runs have to change; with none, the first run counts at once"},
			{Name: "report", Type: "boolean", Default: "true", Short: "a failure shows in the status and the health; false where failing is normal on some nodes"},
			{Name: "tests", Type: "string", Short: "the resources, units or port numbers that it tests, so that a command which stops one can warn"},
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
