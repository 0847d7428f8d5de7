package cli

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/policy"
)

// newSimulate is "crm simulate": what a cluster would do, from a file.
func newSimulate(app *App) *cobra.Command {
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
		Args: noArguments,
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
			if app.Output == JSON {
				return app.printPlan(s.plan)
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

func simulate(app *App, file, now string, events []string) (*simulation, error) {
	if file == "" {
		return nil, exitf(ExitUsage, "which cluster? name a CIB file with --cib FILE; for the running one there are 'crm plan' and 'crm configure plan'")
	}
	doc, err := readCIB(app, file)
	if err != nil {
		return nil, err
	}
	at, err := decisionTime(now, doc)
	if err != nil {
		return nil, err
	}
	g := &imagining{in: policy.Input{Now: at, Config: doc.Config, Status: doc.Status}}
	before, err := policy.Decide(g.in)
	if err != nil {
		return nil, exitf(ExitConfig, "deciding on %s: %w", file, err)
	}
	s := &simulation{doc: doc, before: before, plan: before}
	if len(events) > 0 {
		for _, event := range events {
			if err := g.event(event); err != nil {
				return nil, err
			}
		}
		if s.plan, err = policy.Decide(g.in); err != nil {
			return nil, exitf(ExitConfig, "deciding on %s with %s: %w", file, strings.Join(events, ", "), err)
		}
		s.events = g.texts
	}
	return s, nil
}

// writeGraph writes the graph of a plan to a file, or to standard output.
func writeGraph(a *App, file string, plan *policy.Plan, write func(io.Writer, *policy.Plan) error) error {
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
	return a.writeFile(file, b.Bytes(), 0o644)
}

func readCIB(app *App, file string) (*cib.Document, error) {
	input := app.In
	if file == "-" {
		file = "standard input"
	} else {
		f, err := os.Open(file)
		if errors.Is(err, fs.ErrPermission) {
			return nil, exitf(ExitNoPermission, "%w", err)
		} else if err != nil {
			return nil, exitf(ExitNoInput, "%w", err)
		}
		defer f.Close()
		if info, err := f.Stat(); err == nil && info.Size() >= largeFile {
			app.largeHeap(info.Size())
		}
		input = f
	}
	doc, err := cib.Read(input, file)
	if err != nil {
		return nil, exitf(ExitData, "%w", err)
	}
	if places(doc.Config) >= largeCluster {
		app.largeHeap(0)
	}
	return doc, nil
}

// decisionTime is the flag's, else the document's, else the present.
func decisionTime(flag string, doc *cib.Document) (time.Time, error) {
	if flag != "" {
		at, err := time.Parse(time.RFC3339, flag)
		if err != nil {
			return at, exitf(ExitUsage, "--now %q is not an RFC 3339 time such as 2026-07-01T00:00:00Z", flag)
		}
		return at, nil
	}
	if !doc.ExecutionDate.IsZero() {
		return doc.ExecutionDate, nil
	}
	return time.Now().UTC().Truncate(time.Second), nil
}
