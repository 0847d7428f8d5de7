package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	fenceagent "github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Before a person's command stops a resource in order to start it again, there or elsewhere, the nodes are asked
// whether they have what it needs. No answer in time counts as no objection.

// askLimit bounds the questions before a standby or a ban, which may be urgent.
const askLimit = 5 * time.Second

// deviceLimit is the part of it in which a fence device may refuse. Some take longer for any answer.
const deviceLimit = 2 * time.Second

// firstObstacle asks the nodes about some starts. It returns the first that would fail with what its node
// says, which is "" if there is none, and sentences about what is not known.
func (s *Server) firstObstacle(ctx context.Context, st *state.State, starts []arrival, now time.Time) (at arrival, why string, unsure []string) {
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	found, unsure := s.askTargets(ctx, st, byNode(starts, map[arrival]bool{}), now)
	slices.Sort(unsure)
	for _, at := range starts {
		if texts := found[at]; len(texts) > 0 {
			return at, discreet(st, texts), unsure
		}
	}
	return arrival{}, "", unsure
}

// discreet joins what agents have said, without sensitive values: who may only look can ask.
func discreet(st *state.State, texts []string) string {
	if len(texts) == 0 {
		return ""
	}
	return fenceagent.Hide(config.SensitiveIn(apitypes.SetOf(st.Config.Documents)).All(), strings.Join(texts, "; "))
}

// unstartable says what a change would stop in vain, or "", and which starts would fail. st is the
// state after the change; from and to are the placements before and after it, and actions lead there.
func (s *Server) unstartable(ctx context.Context, st *state.State, from, to []policy.Placement, actions []policy.Action, now time.Time) (why string, doubts []string) {
	if why := s.stopsInVain(st, now); why != "" {
		return why, nil
	}
	against, silent, err := s.avoidObstacles(ctx, st, from, to, actions, now, func(banned *state.State) ([]policy.Placement, error) {
		d, err := s.decide(banned, now)
		if err == nil {
			to = d.Plan.Placement
		}
		return to, err
	})
	if err != nil {
		return "", nil
	}
	placed := lookup.ByResource(to)
	for _, name := range mapkeys.Sorted(against) {
		said := discreet(st, against[name].lines())
		if why == "" && len(placed[name]) == 0 {
			why = fmt.Sprintf("%s would stop, and start on no other node: %s", name, said)
		}
		doubts = append(doubts, fmt.Sprintf("%s would fail to start on %s", name, said))
	}
	if why == "" {
		why = s.barredByFailures(st, from, to, now)
	}
	if why == "" {
		why = s.unservedAfter(ctx, st, from, to, now)
	}
	if why == "" {
		why = s.unservedOnceReported(ctx, st, to, actions, now)
	}
	return why, append(doubts, silent...)
}

// barredByFailures says what a change leaves without a node only because it, or its test, has failed on the others,
// or "". Those are not asked, because no plan moves it there.
func (s *Server) barredByFailures(st *state.State, from, to []policy.Placement, now time.Time) string {
	placed, devices := lookup.ByResource(to), lookup.FenceDevices(st)
	var ended []string
	for _, p := range from {
		if name := state.BaseName(p.Resource); lookup.Running(p) && !p.Failed && len(placed[name]) == 0 && !devices[name] {
			ended = append(ended, name)
		}
	}
	if len(ended) == 0 {
		return ""
	}
	passed, err := nodetest.WithAllPassed(st, now)
	if err != nil {
		return ""
	}
	cleaned, err := lookup.Imagine(passed, state.Command{Cleanup: &state.Cleanup{}}, now)
	if err != nil {
		return ""
	}
	without, err := s.decide(cleaned, now)
	if err != nil {
		return ""
	}
	placed = lookup.ByResource(without.Plan.Placement)
	with, err := s.decide(st, now)
	if err != nil {
		return ""
	}
	anyway := lookup.ByResource(with.Plan.Placement) // to may be of a later decision, after the stops of a removal
	ended = slices.DeleteFunc(ended, func(name string) bool { return len(placed[name]) == 0 || len(anyway[name]) > 0 })
	if len(ended) == 0 {
		return ""
	}
	related, said := control.Related(st, ended[0]), objections{}
	if barred := nodetest.Barred(st, related); len(barred) > 0 {
		return fmt.Sprintf("%s would stop, and start on no other node: %s", ended[0], strings.Join(slices.Sorted(maps.Values(barred)), "; "))
	}
	told := map[[2]string]bool{} // one cause on a node may fail many resources
	for _, f := range render.Failures(st.Input(now, "", true).Status) {
		reason := cmp.Or(f.Reason, render.ResultText(f.RC))
		if text, cause := f.Resource+" has failed: "+reason, [2]string{f.Node, reason}; related[state.BaseName(f.Resource)] && !told[cause] {
			said[text], told[cause] = append(said[text], f.Node), true
		}
	}
	if len(said) == 0 {
		return ""
	}
	return fmt.Sprintf("%s would stop, and start on no other node: %s; mend that, and run 'crm resource cleanup' if the failure stays",
		ended[0], discreet(st, said.lines()))
}

// checkMoves asks the nodes on which a new configuration starts running resources again. It refuses one that
// would leave a resource nowhere, unless it is forced, and returns the starts that would fail.
func (s *Server) checkMoves(ctx context.Context, to *state.State, placement []policy.Placement, actions []policy.Action, force bool, now time.Time) ([]string, error) {
	present, err := s.backend.Decision(now)
	if err != nil {
		return nil, nil // a new configuration may be what mends that
	}
	if len(restarts(to, present.Plan.Current, actions)) > 0 {
		actions = ofUnchanged(actions, s.backend.State(), to.Config.Policy, now)
	}
	why, doubts := s.unstartable(ctx, to, present.Plan.Current, placement, actions, now)
	if moves := lookup.Movements(present.Plan.Placement, placement); why == "" { // also by a test that the change removes
		why = cmp.Or(strings.Join(failedTests(to, moves), "; "), strings.Join(toFailingNodes(s.backend.State(), moves), "; "))
	}
	if why != "" && !force {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%s (-F does it all the same)", why)
	}
	return doubts, nil
}

// ofUnchanged leaves out the actions of resources that a configuration changes: [Server.ask] has asked about those.
func ofUnchanged(actions []policy.Action, st *state.State, next *policy.Config, now time.Time) []policy.Action {
	asked := map[arrival]bool{}
	for node, questions := range precheck.Changes(st, now, st.Config.Policy, next).Questions {
		for _, q := range questions {
			asked[arrival{state.BaseName(q.Resource), node}] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(actions), func(a policy.Action) bool { return asked[arrival{state.BaseName(a.Resource), a.Node}] })
}

// refuseUnstartable is checkMoves for a commit. One that cannot be planned has its error elsewhere.
func (s *Server) refuseUnstartable(ctx context.Context, c *apitypes.Candidate, cmd state.Command) error {
	st, now := s.backend.State(), time.Now()
	if c.Force || st.Config.Version == 0 || s.movesChecked.has(questionsOf(c, st)) {
		return nil
	}
	to, err := lookup.Imagine(st, cmd, now)
	if err != nil {
		return nil
	}
	after, err := s.decide(to, now)
	if err != nil {
		return nil
	}
	_, err = s.checkMoves(ctx, to, after.Plan.Placement, after.Plan.Actions, false, now)
	return err
}

// obstacleBan begins the id of the imagined ban that stands for an objection.
const obstacleBan = "imagined-obstacle-"

// objections are the nodes that object to a resource, by what they say.
type objections map[string][]string

func (o objections) lines() []string {
	var out []string
	for text, nodes := range o {
		out = append(out, strings.Join(slices.Sorted(slices.Values(nodes)), ", ")+": "+text)
	}
	slices.Sort(out)
	return out
}

// avoidObstacles asks the nodes on which a decision starts running resources again, and returns their objections by
// resource. Where a start would fail the cluster goes on to the next node, so decide is called again
// with a ban for each objection. silent are sentences about what is not known.
func (s *Server) avoidObstacles(ctx context.Context, st *state.State, from, to []policy.Placement, actions []policy.Action, now time.Time,
	decide func(banned *state.State) ([]policy.Placement, error),
) (against map[string]objections, silent []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	asked, against := map[arrival]bool{}, map[string]objections{}
	for banned := st; ctx.Err() == nil; {
		found, unheard := s.askTargets(ctx, st, byNode(append(arrivals(from, to), restarts(st, from, actions)...), asked), now)
		if silent = append(silent, unheard...); len(found) == 0 {
			break
		}
		for at, texts := range found {
			if against[at.resource] == nil {
				against[at.resource] = objections{}
			}
			for _, text := range texts {
				against[at.resource][text] = append(against[at.resource][text], at.node)
			}
			ban := &state.ManualRule{ID: obstacleBan + at.resource + "-" + at.node, Resource: at.resource, Node: at.node, Score: "-INFINITY"}
			if banned, err = lookup.Imagine(banned, state.Command{AddRule: ban}, now); err != nil {
				return nil, nil, err
			}
		}
		if to, err = decide(banned); err != nil {
			return nil, nil, err
		}
	}
	slices.Sort(silent)
	return against, slices.Compact(silent), nil
}

// arrival is a primitive that is to start on a node.
type arrival struct{ resource, node string }

// arrivals are the running services and fence devices that one placement has on another node than the other.
func arrivals(from, to []policy.Placement) []arrival {
	var out []arrival
	for _, m := range lookup.Movements(from, to) {
		if len(m.From) == 1 && len(m.To) == 1 && m.From[0].Node != m.To[0].Node {
			out = append(out, arrival{m.Resource, m.To[0].Node})
		}
	}
	return out
}

// restarts are the healthy services that some actions start on the node where they run now.
func restarts(st *state.State, from []policy.Placement, actions []policy.Action) []arrival {
	healthy, devices := map[arrival]bool{}, lookup.FenceDevices(st)
	for _, p := range from {
		if lookup.Running(p) && !p.Failed && !devices[p.Resource] {
			healthy[arrival{state.BaseName(p.Resource), p.Node}] = true
		}
	}
	var out []arrival
	for _, a := range actions {
		if at := (arrival{state.BaseName(a.Resource), a.Node}); a.Kind == policy.ResourceAction && a.Task == policy.TaskStart && healthy[at] {
			out = append(out, at)
		}
	}
	return out
}

// byNode sorts resources by the node to ask. It leaves out those in asked, and adds the rest there.
func byNode(list []arrival, asked map[arrival]bool) map[string]map[string]bool {
	out := map[string]map[string]bool{}
	for _, at := range list {
		if asked[at] {
			continue
		}
		asked[at] = true
		if out[at.node] == nil {
			out[at.node] = map[string]bool{}
		}
		out[at.node][at.resource] = true
	}
	return out
}

// askTargets asks all nodes at once about what is to arrive there, and returns the obstacles, and a
// sentence for each doubt, and for each node that gave no answer.
func (s *Server) askTargets(ctx context.Context, st *state.State, coming map[string]map[string]bool, now time.Time) (found map[arrival][]string, unsure []string) {
	found = map[arrival][]string{}
	var mu sync.Mutex
	var all sync.WaitGroup
	isDevice := lookup.FenceDevices(st)
	for node, names := range coming {
		for name := range names {
			if !isDevice[name] {
				continue
			}
			delete(names, name)
			all.Go(func() {
				texts := s.askDevice(ctx, st, arrival{name, node}, now)
				mu.Lock()
				defer mu.Unlock()
				if len(texts) > 0 {
					found[arrival{name, node}] = texts
				}
			})
		}
		if len(names) == 0 {
			continue
		}
		all.Go(func() {
			round := precheck.Place(st, now, names, node)
			round.AskFirewalls(now, s.backend.Cluster().Addresses())
			why := s.askAll(ctx, round)[node]
			mu.Lock()
			defer mu.Unlock()
			if n := s.backend.State().Nodes[node]; why != "" && n != nil && n.Phase == state.PhaseMember {
				unsure = append(unsure, fmt.Sprintf("it is not known whether %s has what would start there: %s", node, why))
			}
			for _, text := range round.Unchecked() {
				unsure = append(unsure, discreet(st, []string{text}))
			}
			for name := range names {
				if texts := round.ObstaclesOf(name); len(texts) > 0 {
					found[arrival{name, node}] = texts
				} else if texts := round.DoubtsOf(name); len(texts) > 0 {
					unsure = append(unsure, fmt.Sprintf("%s may fail to start on %s: %s", name, node, discreet(st, texts)))
				}
			}
		})
	}
	all.Wait()
	return found, unsure
}

// askDevice returns why a fence device does not work from a node. It is asked apart from the
// resources, whose answers must not wait for it.
func (s *Server) askDevice(ctx context.Context, st *state.State, at arrival, now time.Time) []string {
	ctx, cancel := context.WithTimeout(ctx, deviceLimit)
	defer cancel()
	round := precheck.Place(st, now, map[string]bool{at.resource: true}, at.node)
	if s.askAll(ctx, round); ctx.Err() != nil {
		return nil
	}
	return round.ObstaclesOf(at.resource)
}
