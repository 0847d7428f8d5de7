package replicated

import (
	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/agents/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// MarkOf is the mark of the server of a data folder, and of the programs that copy or mend that.
func MarkOf(data string) program.Mark { return program.Mark{Variable: "HOLDFAST_DATA", Value: data} }

// NoServer is the result of a monitor that finds no server.
func NoServer(req agents.Request, family proc.Family) error {
	r := family.Probe(req, outcome.Of(agents.NotRunning, ""))
	return Says(r.Code, "%s", r.Reason)
}
