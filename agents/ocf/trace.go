package ocf

import (
	"cmp"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/agents"
)

// TraceFolder is where the shell library of the OCF agents writes traces, unless trace_dir says otherwise.
const TraceFolder = "/var/lib/heartbeat/trace_ra"

// closeTraces makes the folder of an agent's traces, for its owner alone. A trace has the whole environment, with
// the secrets, and the library would let everybody read it. An existing folder of the user's choice may serve
// others too, and keeps its mode. An agent whose folder cannot be made runs without a trace.
func closeTraces(req agents.Request) {
	if req.Params["trace_ra"] == "" {
		return
	}
	dir := cmp.Or(req.Params["trace_dir"], TraceFolder)
	_ = os.MkdirAll(dir, 0o755)
	if own := filepath.Join(dir, req.Agent.Type); os.Mkdir(own, 0o700) != nil && dir == TraceFolder {
		_ = os.Chmod(own, 0o700)
	}
}
