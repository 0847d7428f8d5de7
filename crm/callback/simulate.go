package callback

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// simulation is what a command line of crm_simulate asks for.
type simulation struct {
	*call
	events              []string // for 'crm simulate --if'
	run, scores, silent bool
	dotFile             string
}

// crmSimulate is crm_simulate(8). The decision is that of 'crm simulate'.
func crmSimulate(ctx context.Context, c *call) error {
	s := &simulation{call: c}
	s.declareAll()
	if err := c.parse(); err != nil {
		return err
	}
	source, err := c.source()
	if err != nil {
		return err
	}
	if source == "live-check" && c.byAgent() && s.events == nil {
		return c.transition(ctx)
	}
	if s.scores && s.events != nil {
		return usage("--show-scores cannot be combined with simulated events: 'crm simulate --if EVENT' shows the reason for each action")
	}
	text, doc, err := s.load(ctx, source)
	if err != nil {
		return err
	}
	in := policy.Input{Now: cmp.Or(doc.ExecutionDate, time.Now()), Config: doc.Config, Status: doc.Status}
	before, err := policy.Decide(in)
	if err != nil {
		return err
	}
	plan, err := s.decide(ctx, text, before)
	if err != nil {
		return err
	}
	return s.print(in, before, plan)
}

func (s *simulation) declareAll() {
	f := s.flags
	s.declareSource()
	f.BoolVarP(&s.run, "simulate", "S", false, "show the planned actions and the resulting cluster status")
	s.declare("run R", "show what would change (always enabled)")
	f.BoolVarP(&s.scores, "show-scores", "s", false, "show the score of each resource on each node")
	f.BoolVarP(&s.silent, "quiet", "Q", false, "omit the initial cluster status")
	f.StringVarP(&s.dotFile, "save-dotfile", "D", "", "write the action graph to this file in Graphviz format")
	for spec, event := range map[string]string{
		"node-up u": "node-up", "node-fail f": "node-fail", "op-inject i": "op", "quorum q": "quorum", "set-datetime t": "now",
		"ticket-grant g": "ticket-grant", "ticket-revoke r": "ticket-revoke", "ticket-standby b": "ticket-standby",
	} {
		long, short, _ := strings.Cut(spec, " ")
		f.FuncP(long, short, "simulate this event first, like 'crm simulate --if "+event+"=…'", func(value string) error { return s.imagine(event, value) })
	}
	s.replaced("use --node-fail to simulate a lost node, or 'crm plan --if node-standby=NODE' to simulate draining a node", "node-down d=")
	s.replaced("use --op-inject to simulate an operation's result", "op-fail F=")
	s.replaced("use --ticket-grant to simulate taking a ticket out of standby", "ticket-activate e=")
	s.replaced("use 'crm simulate -o json' to print the full result of the simulation", "in-place X", "save-input I=", "save-output O=", "save-graph G=", "all-actions a", "watchdog w=", "profile P=", "repeat N=")
	if s.byAgent() {
		s.needless("resource agents use only the list of planned actions", "show-utilization U", "show-attrs A")
	} else {
		s.replaced("crm_mon -A -f shows attributes and fail counts; 'crm explain' shows which resources exceed a node's capacity", "show-utilization U", "show-attrs A", "show-failcounts c")
	}
}

func (s *simulation) imagine(event, value string) error {
	switch event {
	case "quorum":
		on, err := boolean("the quorum", value)
		if err != nil {
			return err
		}
		value = map[bool]string{true: "yes", false: "no"}[on]
	case "now":
		for _, layout := range []string{"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05 Z07:00", time.DateTime, "2006-01-02T15:04:05", time.DateOnly} {
			if at, err := time.ParseInLocation(layout, value, time.Local); err == nil {
				value = at.Format(time.RFC3339)
			}
		}
	}
	s.events = append(s.events, event+"="+value)
	return nil
}

// load is the CIB that is meant, as text and as a document.
func (s *simulation) load(ctx context.Context, source string) ([]byte, *cib.Document, error) {
	if source != "live-check" {
		return s.readSource(source)
	}
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	v, err := s.snapshotOf(ctx, s.daemon.State) // with hidden parameters, everything would restart
	if err != nil {
		return nil, nil, err
	}
	in := v.input()
	doc := &cib.Document{Config: in.Config, Status: in.Status, ExecutionDate: in.Now}
	var text bytes.Buffer
	err = doc.ExportWithStatus(&text)
	return text.Bytes(), doc, err
}

// decide is the plan with the imagined events.
func (s *simulation) decide(ctx context.Context, text []byte, before *policy.Plan) (*policy.Plan, error) {
	if s.events == nil {
		return before, nil
	}
	var out bytes.Buffer
	args := []string{"simulate", "--cib=-", "--output=json"}
	for _, event := range s.events {
		args = append(args, "--if="+event)
	}
	if err := s.call.run(ctx, crmLine{args: args, input: bytes.NewReader(text), out: &out}); err != nil {
		return nil, err
	}
	plan := &policy.Plan{}
	if err := json.Unmarshal(out.Bytes(), plan); err != nil {
		return nil, fmt.Errorf("cannot parse the output of 'crm simulate': %w", err)
	}
	return plan, nil
}

func (s *simulation) print(in policy.Input, before, plan *policy.Plan) error {
	if !s.silent {
		s.status("Current cluster status", render.View{Config: in.Config, Nodes: before.Nodes, Placement: before.Current})
		s.line("")
	}
	if s.scores {
		if err := s.printScores(in); err != nil {
			return err
		}
	}
	s.line("Transition Summary:")
	for _, line := range transitionSummary(plan) {
		s.line("  * %s", line)
	}
	if s.run {
		s.printActions(plan)
		s.status("Revised Cluster Status", render.View{Config: in.Config, Nodes: nodesAfter(plan), Placement: plan.Placement})
	}
	if s.dotFile == "" {
		return nil
	}
	return display{file: s.dotFile}.print(s.out, func(w io.Writer) error { return render.Dot(w, plan) })
}

func (s *simulation) status(title string, v render.View) {
	var parts []string
	for _, b := range rendered(v, render.Options{Inactive: true}) {
		parts = append(parts, "  * "+b.title+":\n  "+strings.Join(b.lines, "\n  ")+"\n")
	}
	fmt.Fprintf(s.out, "%s:\n%s", title, strings.Join(parts, "\n"))
}

func (s *simulation) printScores(in policy.Input) error {
	s.line("Allocation Scores:")
	var each func([]policy.Resource) error
	each = func(list []policy.Resource) error {
		for _, r := range list {
			if r.Kind != policy.Primitive {
				if err := each(r.Children); err != nil {
					return err
				}
				continue
			}
			x, err := policy.Explain(in, r.ID, "")
			if err != nil {
				return err
			}
			for _, n := range x.Nodes {
				s.line("  * pcmk__primitive_assign: %s allocation score on %s: %s", cmp.Or(n.Instance, r.ID), n.Node, cmp.Or(n.Score, "-INFINITY"))
			}
		}
		return nil
	}
	defer s.line("")
	return each(in.Config.Resources)
}

func (s *simulation) printActions(plan *policy.Plan) {
	s.line("\nExecuting Cluster Transition:")
	for _, a := range plan.Actions {
		switch {
		case a.Kind == policy.FenceAction:
			s.line("  * Fencing %s (%s)", a.Node, a.Task)
		case a.Kind == policy.ResourceAction && a.IntervalMS > 0:
			s.line("  * Resource action: %-15s %s=%d on %s", state.BaseName(a.Resource), a.Task, a.IntervalMS, a.Node)
		case a.Kind == policy.ResourceAction:
			s.line("  * Resource action: %-15s %s on %s", state.BaseName(a.Resource), a.Task, a.Node)
		}
	}
	s.line("")
}

// nodesAfter are the nodes once a plan is carried out: those that were fenced are offline.
func nodesAfter(plan *policy.Plan) []policy.NodeView {
	nodes := slices.Clone(plan.Nodes)
	for i, n := range nodes {
		if slices.ContainsFunc(plan.Actions, func(a policy.Action) bool { return a.Kind == policy.FenceAction && a.Task != "on" && a.Node == n.Name }) {
			nodes[i].Online, nodes[i].Unclean = false, false
		}
	}
	return nodes
}

// transition is what agents ask with "-Ls": what the cluster is doing, and is about to do.
func (c *call) transition(ctx context.Context) error {
	v, err := c.look(ctx, display{})
	if err != nil {
		return err
	}
	fmt.Fprintln(c.out, "Current cluster status:")
	if err := render.Status(c.out, v.View(), render.Options{Inactive: true, Indent: 1, NoHeaders: true}); err != nil {
		return err
	}
	fmt.Fprintln(c.out, "\nTransition Summary:")
	for _, o := range v.Pending {
		if o.Interval == 0 {
			fmt.Fprintf(c.out, "  * %s ( %s ), in progress\n", o.Text, o.Node)
		}
	}
	for _, a := range v.Next {
		if a.Kind != policy.PseudoAction && a.IntervalMS == 0 {
			fmt.Fprintf(c.out, "  * %s ( %s )\n", render.ActionText(a), a.Node)
		}
	}
	return nil
}
