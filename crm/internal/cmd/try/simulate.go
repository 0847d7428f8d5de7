package try

import (
	"bytes"
	"errors"
	"io"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/inspect"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/policy"
)

// Simulate is "crm simulate": what a cluster would do, from a file.
func Simulate(app *console.App) *cobra.Command {
	var file, now, dot, svg string
	var events []string
	cmd := &cobra.Command{
		Use:   "simulate --cib FILE",
		Short: "Show what a cluster in the state of a CIB file would do",
		Long: `Show what a cluster in the state of a Pacemaker CIB file would do, in which
order and why, and how it would look afterwards. Nothing is executed.

With --if the cluster is first imagined to be different; it may be repeated:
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
	cmd.Flags().StringVar(&now, "now", "", "the time of the decision, RFC 3339 (default: when the CIB was recorded, else the present)")
	cmd.Flags().StringArrayVar(&events, "if", nil, "imagine an event first: node-fail=n2")
	cmd.Flags().StringVar(&svg, "svg", "", "draw the plan's graph into a file, \"-\" for standard output, and print nothing else")
	cmd.Flags().StringVar(&dot, "dot", "", "the same, as text for Graphviz")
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
		return nil, exit.Errorf(exit.Usage, "which cluster? name a CIB file with --cib FILE; for the running one there are 'crm plan' and 'crm configure plan'")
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
		return nil, exit.Errorf(exit.Config, "deciding on %s: %w", file, err)
	}
	s := &simulation{doc: doc, before: before, plan: before}
	if len(events) > 0 {
		for _, event := range events {
			if err := g.event(event); err != nil {
				return nil, err
			}
		}
		if s.plan, err = policy.Decide(g.in); err != nil {
			return nil, exit.Errorf(exit.Config, "deciding on %s with %s: %w", file, strings.Join(events, ", "), err)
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
