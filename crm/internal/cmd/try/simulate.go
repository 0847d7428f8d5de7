package try

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/inspect"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Simulate is "crm simulate": what a cluster would do, from a file.
func Simulate(app *console.App) *cobra.Command {
	var file, now, dot, svg string
	var events []string
	cmd := &cobra.Command{
		Use:   "simulate --cib FILE",
		Short: "Show the actions that a cluster would take for the state in a CIB file",
		Long: `Read the state of a cluster from a Pacemaker CIB file, and show the actions that the cluster
would take, their order and reasons, and the resulting state. Nothing is executed.

--if simulates an event first, and may be repeated:
  node-fail=NODE, node-up=NODE, node-standby=NODE, node-online=NODE
  op=RESOURCE_OPERATION_INTERVAL@NODE=RC   (the interval in milliseconds)
  quorum=yes, quorum=no
  ticket-grant=TICKET, ticket-revoke=TICKET, ticket-standby=TICKET
  now=TIME`,
		Example: "  crm simulate --cib /var/lib/pacemaker/pengine/pe-input-42.bz2\n" +
			"  crm simulate --cib cib.xml --format json --now 2026-07-01T00:00:00Z\n" +
			"  crm simulate --cib cib.xml --if node-fail=n2 --if quorum=yes --svg plan.svg",
		Args: console.NoArguments,
		RunE: func(*cobra.Command, []string) error {
			// Small clusters are done before a collection would pay: an eighth less CPU time.
			defer debug.SetGCPercent(debug.SetGCPercent(400))
			s, err := simulate(app, file, now, events)
			if err != nil {
				return err
			}
			if dot != "" || svg != "" {
				return errors.Join(writeGraph(app, dot, s.plan, render.Dot), writeGraph(app, svg, s.plan, render.SVG))
			}
			if app.Output == console.JSON {
				return app.PrintPlan(s.plan)
			}
			return printSimulation(app, s)
		},
	}
	cmd.Flags().StringVar(&file, "cib", "", "the CIB to read, \"-\" for standard input (required)")
	cmd.Flags().Var(&app.Output, "format", "the same as --output")
	cmd.Flags().StringVar(&now, "now", "", "evaluate the cluster at this RFC 3339 time (default: the CIB's timestamp, or the current time)")
	cmd.Flags().StringArrayVar(&events, "if", nil, "simulate an event first: node-fail=n2")
	cmd.Flags().StringVar(&svg, "svg", "", "draw the plan's graph into a file, \"-\" for standard output, and print nothing else")
	cmd.Flags().StringVar(&dot, "dot", "", "like --svg, but in Graphviz DOT format")
	return cmd
}

// simulation is a decision on a file, perhaps with imagined events.
type simulation struct {
	doc    *cib.Document
	before *policy.Plan // on the file as it is
	plan   *policy.Plan
	events []string // what was imagined, for people
}

func simulate(app *console.App, file, now string, events []string) (*simulation, error) {
	if file == "" {
		return nil, exit.Errorf(exit.Usage, "specify a CIB file with --cib FILE; for the running cluster, use 'crm plan' or 'crm configure plan'")
	}
	doc, err := inspect.ReadCIB(app, file)
	if err != nil {
		return nil, err
	}
	at, err := inspect.DecisionTime(now, doc)
	if err != nil {
		return nil, err
	}
	g := &imagining{in: policy.Input{Now: at, Config: doc.Config, Status: doc.Status}}
	before, err := policy.Decide(g.in)
	if err != nil {
		return nil, exit.Errorf(exit.Config, "computing the plan for %s: %w", file, err)
	}
	s := &simulation{doc: doc, before: before, plan: before}
	if len(events) > 0 {
		for _, event := range events {
			if err := g.event(event); err != nil {
				return nil, err
			}
		}
		if s.plan, err = policy.Decide(g.in); err != nil {
			return nil, exit.Errorf(exit.Config, "computing the plan for %s with %s: %w", file, strings.Join(events, ", "), err)
		}
		s.events = g.texts
	}
	return s, nil
}

// writeGraph writes the graph of a plan to a file, or to standard output.
func writeGraph(a *console.App, file string, plan *policy.Plan, write func(io.Writer, *policy.Plan) error) error {
	switch file {
	case "":
		return nil
	case "-":
		return write(a.Out, plan)
	}
	var b bytes.Buffer
	if err := write(&b, plan); err != nil {
		return err
	}
	return a.WriteFile(file, b.Bytes(), 0o644)
}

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
	b.WriteString("\nConfiguration problems:\n")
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
