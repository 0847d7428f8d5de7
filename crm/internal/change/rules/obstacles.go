package rules

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbcheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Before a command stops a resource in order to start it again, there or elsewhere, the nodes are asked
// whether they have what it needs. No answer in time counts as no objection.

// StartImpossible finds a running resource that would not start again. A move or restart names its node; for
// other changes the cluster goes on to the next one.
var StartImpossible = guard.Rule{
	Code: "start-impossible", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move | guard.Apply | guard.Leave | guard.Restart, Later: true,
	Meaning: "A running resource would stop and could not start again, because every eligible node lacks a prerequisite such as a program, user, secret or device.",
	Remedy:  "Install the missing prerequisite on that node, then repeat the change.",
	Judge: func(c *guard.Case) {
		found := guard.Shared(c, FindObstacles)
		if len(found.Against) == 0 {
			return
		}
		placed := lookup.ByResource(found.Detour.After.Plan.Placement)
		for _, name := range found.order {
			said := found.Against[name]
			switch node := slices.Min(slices.Concat(slices.Collect(maps.Values(said))...)); {
			case c.Verb == guard.Move:
				if lb.WithVirtualServers(c.From.Config.Policy, c.Resource)[name] {
					name = c.Resource
				}
				c.Report(name, node, "%s would not start on %s: %s", name, node, inquiry.Discreet(c.To, mapkeys.Sorted(said)...))
			case c.Verb == guard.Restart:
				c.Report(name, node, "%s would stop, and not start again on %s: %s", name, node, inquiry.Discreet(c.To, mapkeys.Sorted(said)...))
			case len(placed[name]) == 0:
				c.Report(name, "", "%s would stop, and start on no other node: %s", name, said.Text(c.To))
			}
		}
	},
}

// StartDoubtful tells of the starts that would fail or may fail.
var StartDoubtful = guard.Rule{
	Code: "start-doubtful", Level: finding.Warn, Lists: guard.Notes | guard.Doubts,
	Meaning: "The node chosen for a resource lacks a prerequisite, or did not respond to the check. After a failed start the cluster tries the next node.",
	Remedy:  "'crm doctor' checks all resources on all nodes.",
	Judge: func(c *guard.Case) {
		found := guard.Shared(c, FindObstacles)
		for _, name := range mapkeys.Sorted(found.Against) {
			c.Report(name, "", "%s would fail to start on %s", name, found.Against[name].Text(c.To))
		}
		for _, doubt := range found.doubts {
			c.Report(doubt.Resource, doubt.Node, "%s", doubt.Text)
		}
	},
}

// NodeLacks tells the same from what the nodes have reported by themselves.
var NodeLacks = guard.Rule{
	Code: "node-lacks", Level: finding.Warn, Lists: guard.Doubts,
	Meaning: "A resource would move to a node that has reported a missing prerequisite for that resource.",
	Remedy:  "'crm status' shows what the node lacks.",
	Judge: func(c *guard.Case) {
		for _, m := range c.Moves {
			for _, to := range m.To {
				if n := c.From.Nodes[to.Node]; n != nil {
					for _, f := range n.Faults().Of(fault.Lacks...).About(m.Resource) {
						c.Report(m.Resource, to.Node, "%s would fail to start on %s: %s", m.Resource, to.Node, f.Text)
					}
				}
			}
		}
	},
}

// Objections are the nodes that object to a resource, by what they say.
type Objections map[string][]string

// Text joins them, without sensitive values.
func (o Objections) Text(st *state.State) string {
	var lines []string
	for text, nodes := range o {
		lines = append(lines, strings.Join(slices.Sorted(slices.Values(nodes)), ", ")+": "+text)
	}
	slices.Sort(lines)
	return inquiry.Discreet(st, lines...)
}

// Obstacles are what the nodes say against the starts of a change.
type Obstacles struct {
	Against map[string]Objections // by resource
	Detour  *preview.Preview      // the change with a ban for each objection

	order  []string // of Against, as the resources would start
	doubts finding.List
	asked  map[lookup.Arrival]bool
}

// FindObstacles asks the nodes on which a change starts running resources again. Where a start would fail the
// cluster goes on to the next node, so that one is asked too.
func FindObstacles(c *guard.Case) Obstacles {
	o := Obstacles{Against: map[string]Objections{}, Detour: c.Preview, asked: map[lookup.Arrival]bool{}}
	starts := slices.Concat(ofMove(c), lookup.Arrivals(c.Running, c.After.Plan.Placement), unchangedRestarts(c))
	for {
		bans := o.ask(c, starts)
		if len(bans) == 0 || c.Verb.In(guard.Move|guard.Restart) {
			break
		}
		detour, err := c.Instead(c.With(o.Detour.To, bans...))
		if err != nil {
			break
		}
		o.Detour, starts = detour, lookup.Arrivals(c.Running, detour.After.Plan.Placement)
	}
	slices.SortFunc(o.doubts, func(a, b finding.Finding) int { return strings.Compare(a.Text, b.Text) })
	return o
}

// ofMove are the starts that a move asks for, also of what does not run now.
func ofMove(c *guard.Case) (starts []lookup.Arrival) {
	if c.Verb == guard.Move {
		for _, part := range mapkeys.Sorted(lb.WithVirtualServers(c.From.Config.Policy, c.Resource)) {
			starts = append(starts, lookup.Arrival{Resource: part, Node: c.Nodes[0]})
		}
	}
	return starts
}

// unchangedRestarts leaves out the resources that a configuration changes: the nodes were asked about those when it was read.
func unchangedRestarts(c *guard.Case) []lookup.Arrival {
	starts := lookup.Restarts(c.To, c.Running, c.Actions)
	if len(starts) == 0 || c.Verb != guard.Apply {
		return starts
	}
	changed := map[lookup.Arrival]bool{}
	for node, questions := range precheck.Changes(c.From, c.Now, c.From.Config.Policy, c.To.Config.Policy).Questions {
		for _, q := range questions {
			changed[lookup.Arrival{Resource: state.BaseName(q.Resource), Node: node}] = true
		}
	}
	return slices.DeleteFunc(starts, func(at lookup.Arrival) bool { return changed[at] })
}

// deviceLimit is the time in which a fence device may refuse. Some take longer for any answer.
const deviceLimit = 2 * time.Second

// ask asks about the starts that are new, and returns a ban for each that would fail.
func (o *Obstacles) ask(c *guard.Case, starts []lookup.Arrival) (bans []state.Command) {
	devices, coming := lookup.FenceDevices(c.To), map[string]map[string]bool{}
	rounds, fresh, byNode := map[string]*precheck.Round{}, []lookup.Arrival{}, map[string][]string{}
	for _, at := range starts {
		if !o.asked[at] {
			o.asked[at], fresh = true, append(fresh, at)
			byNode[at.Node] = append(byNode[at.Node], at.Resource)
			if coming[at.Node] == nil {
				coming[at.Node] = map[string]bool{}
			}
			coming[at.Node][at.Resource] = !devices[at.Resource]
		}
	}
	if len(fresh) == 0 {
		return nil
	}
	arrivals := precheck.NewArrivals(c.To, c.Now, byNode)
	for _, at := range fresh {
		if !devices[at.Resource] && rounds[at.Node] == nil {
			rounds[at.Node] = arrivals.Place(coming[at.Node], at.Node)
			o.askNode(c, at.Node, rounds[at.Node])
		}
		round := rounds[at.Node]
		if devices[at.Resource] { // apart, so that no other answer waits for it
			round = arrivals.Place(map[string]bool{at.Resource: true}, at.Node)
			c.Answers.Put(round, deviceLimit)
		}
		if texts := round.ObstaclesOf(at.Resource); len(texts) > 0 {
			o.object(at, texts)
			bans = append(bans, preview.Ban(at.Resource, at.Node))
		} else if texts := round.DoubtsOf(at.Resource); len(texts) > 0 && !devices[at.Resource] {
			o.doubt(at.Resource, at.Node, "%s may fail to start on %s: %s", at.Resource, at.Node, inquiry.Discreet(c.To, texts...))
		}
	}
	return bans
}

func (o *Obstacles) askNode(c *guard.Case, node string, round *precheck.Round) {
	limit := inquiry.ShortLimit
	lbcheck.AskFirewalls(round, c.Now, c.Cluster.Addresses())
	if c.Verb.In(guard.Move | guard.Restart) {
		limit = inquiry.LongLimit
	}
	if why, n := c.Answers.Put(round, limit)[node], c.From.Nodes[node]; why != "" && n != nil && n.Phase == state.PhaseMember {
		o.doubt("", node, "could not check whether %s can run the resources that would start there: %s", node, why)
	}
	for _, text := range round.Unchecked() {
		o.doubt("", node, "%s", inquiry.Discreet(c.To, text))
	}
}

func (o *Obstacles) object(at lookup.Arrival, texts []string) {
	if o.Against[at.Resource] == nil {
		o.Against[at.Resource], o.order = Objections{}, append(o.order, at.Resource)
	}
	for _, text := range texts {
		o.Against[at.Resource][text] = append(o.Against[at.Resource][text], at.Node)
	}
}

func (o *Obstacles) doubt(resource, node, format string, args ...any) {
	o.doubts = append(o.doubts, finding.Finding{Resource: resource, Node: node, Text: fmt.Sprintf(format, args...)})
}
