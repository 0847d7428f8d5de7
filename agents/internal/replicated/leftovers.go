package replicated

import (
	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// MarkOf is the mark of a server, and of the programs that copy or mend its data. path is that by which the agent knows the server.
func MarkOf(path string) program.Mark { return program.Mark{Variable: "HOLDFAST_DATA", Value: path} }

// NoServer is the result of a monitor that finds no server.
func NoServer(req agents.Request, family proc.Family) error {
	r := outcome.Probe(family, req, outcome.Of(agents.NotRunning, ""))
	return Says(r.Code, "%s", r.Reason)
}
