package dashboard

import (
	"context"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
)

const printed = "<b>no space</b>\n"

func (*cluster) RunOutput(context.Context, string, string, uint64, int64) (*apitypes.RunOutput, error) {
	return &apitypes.RunOutput{Data: []byte(printed)}, nil
}

func TestAJobsPageHasItsRunsAndForOperatorsItsOutput(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("jobs.hcl", unfenced+"job \"backup\" {\n command = \"backup -phunter2\"\n schedule = \"@daily\"\n}", "")
	c.apply(state.Command{AskRun: &jobstate.Request{Job: "backup"}})
	c.apply(state.Command{OrderRuns: &jobstate.Orders{Seen: c.State().Index, Steps: []jobstate.Step{{Do: jobstate.Start, Job: "backup", Run: 1, Attempt: 1, Node: "n2", Boot: 1}}}})
	c.apply(state.Command{RunEnded: &jobstate.Report{Node: "n2", Incarnation: 1, Token: c.State().Jobs.Token, End: jobstate.End{Result: jobstate.Failed, Why: "exit code 3", Tail: printed}}})
	pages := c.crawl(looker)
	says(t, pages["/"], "job backup: run 1 failed: exit code 3")
	says(t, pages["/ui/jobs"], "backup failed on n2 in ", "@daily UTC · next at", "run 1: failed on n2")
	for address, page := range pages {
		if strings.Contains(page, "hunter") || strings.Contains(page, "no space") {
			t.Errorf("%s shows the command or its output", address)
		}
	}
	_, page := c.request(operator, "/ui/jobs?name=backup", nil)
	says(t, page, "Output of run 1 <b>no space</b>", "attempt 1 on n2: failed")
}
