package try

import (
	"bufio"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// printSimulation writes a simulated decision for people: the present, the
// problems, what would run, and how the cluster would look then.
func printSimulation(a *console.App, s *simulation) error {
	b := bufio.NewWriterSize(console.Prose(a.Out), 32<<10)
	err := writeSimulation(a, b, s)
	if err == nil {
		err = b.Flush()
	}
	if err != nil {
		return exit.Errorf(exit.CannotCreate, "printing the result: %w", err)
	}
	return nil
}

func writeSimulation(a *console.App, b *bufio.Writer, s *simulation) error {
	doc, plan := s.doc, s.plan
	view := render.View{
		Config:    doc.Config,
		Nodes:     s.before.Nodes,
		Placement: s.before.Current,
		Agents:    render.HistoryAgents(doc.Status),
	}
	options := render.Options{Inactive: true, Indent: 1, Color: a.Color}

	b.WriteString("Current cluster status:\n")
	if err := render.Status(b, view, options); err != nil {
		return err
	}
	writeProblems(b, problems(s))
	if len(s.events) > 0 {
		b.WriteString("\nImagined:\n")
		for _, event := range s.events {
			b.WriteString("  " + event + "\n")
		}
	}
	b.WriteByte('\n')
	if err := render.Actions(b, plan); err != nil {
		return err
	}
	view.Nodes, view.Placement = nodesAfter(plan), plan.Placement
	b.WriteString("\nRevised cluster status:\n")
	return render.Status(b, view, options)
}

// problems lists each thing that is wrong once: what reading found, what a check
// of the configuration finds, and what the decision met besides.
func problems(s *simulation) []policy.Problem {
	all := append(slices.Clone(s.doc.Problems), policy.Check(s.doc.Config)...)
	known := map[string]bool{}
	for _, p := range all {
		known[p.Object] = true
	}
	for _, p := range s.plan.Problems {
		if !known[p.Object] {
			all = append(all, p)
		}
	}
	return all
}

func writeProblems(b *bufio.Writer, problems []policy.Problem) {
	if len(problems) == 0 {
		return
	}
	b.WriteString("\nProblems of the configuration:\n")
	for _, p := range problems {
		word := "warning"
		if p.Error {
			word = "error"
		}
		where := p.Pos.String()
		if where != "" {
			where += ": "
		}
		if p.Object != "" {
			where += p.Object + ": "
		}
		fmt.Fprintf(b, "  %s: %s\n", word, plain.Part(where+p.Text))
	}
}

// nodesAfter is what the nodes look like once every action succeeded: a node that was
// fenced or asked to leave is gone.
func nodesAfter(plan *policy.Plan) []policy.NodeView {
	gone := make(map[string]bool)
	for _, action := range plan.Actions {
		switch action.Task {
		case policy.TaskOff, policy.TaskReboot, policy.TaskShutdown:
			gone[action.Node] = gone[action.Node] || action.Kind == policy.FenceAction || action.Kind == policy.NodeAction
		}
	}
	out := make([]policy.NodeView, len(plan.Nodes))
	for i, n := range plan.Nodes {
		if gone[n.Name] {
			n = policy.NodeView{Name: n.Name, Remote: n.Remote, Standby: n.Standby, StandbyOnFail: n.StandbyOnFail, Maintenance: n.Maintenance}
		}
		out[i] = n
	}
	return out
}
