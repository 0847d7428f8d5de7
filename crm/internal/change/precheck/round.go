package precheck

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Round is what a change asks the nodes.
type Round struct {
	Questions map[string][]Question // by node
	More      bool                  // there are other nodes, which nobody asks

	cases map[string]*Case // by the configured name of the resource
	order []string         // of the cases, as configured

	places map[string][]string // the nodes that may run a resource, by its configured name
	state  *state.State
	after  *policy.Config // of a change
	disks  disks
	trials []trial

	now          time.Time
	serverTrials []*serverTrial
	sorryTrials  map[string]*sorryTrial // by the name in the question
	own          map[string]bool        // the addresses of nodes and resources
	scriptTrials []*scriptTrial
	takenPorts   []Finding
	drops        string
	lacks        map[lack][]string                       // the nodes that have said so
	stopsInTime  map[string]bool                         // the resources whose stop timeout is enough for some node
	ruledOut     func() func(resource, node string) bool // by the new configuration
}

// Changes asks about all that is new between two configurations of a cluster: a resource,
// its agent or parameters on a node, or a node that may run it.
func Changes(st *state.State, now time.Time, before, after *policy.Config) *Round {
	input := func(c *policy.Config) policy.Input {
		next := *st
		next.Config.Policy, next.Removed = c, nil
		return next.Input(now, "", true)
	}
	type place struct{ resource, node string }
	type call struct {
		agent  agents.Spec
		params map[string]string
	}
	known, inForce, addresses := map[place]call{}, map[string]bool{}, addressesIn(st.InForce())
	for a := range Possible(input(before)) {
		known[place{a.Resource, a.Node}] = call{specOf(a), a.Params}
		inForce[state.BaseName(a.Resource)] = true
	}
	r := &Round{Questions: map[string][]Question{}, cases: map[string]*Case{}, places: map[string][]string{}, state: st, after: after, now: now}
	losesDevice := slices.ContainsFunc(before.Resources, func(d policy.Resource) bool {
		return d.Class == "stonith" && state.FindResource(after, d.ID) == nil
	})
	for _, device := range reliedOn(before, after) {
		inForce[device] = true
	}
	var dependent *needs
	former := state.FormerNames(before, after)
	unchanged := map[string]bool{} // on some node, which has no reason to be asked
	for a := range Possible(input(after)) {
		r.places[state.BaseName(a.Resource)] = append(r.places[state.BaseName(a.Resource)], a.Node)
		if old, ok := known[place{a.Resource, a.Node}]; ok && old.agent == specOf(a) && maps.Equal(old.params, a.Params) {
			unchanged[state.BaseName(a.Resource)] = true
			continue
		}
		if dependent == nil {
			dependent = startNeeds(after)
		}
		if name := state.BaseName(a.Resource); st.RunsElsewhere(cmp.Or(former[name], name), a.Node) {
			a.Meta = with(a.Meta, runsElsewhere)
		}
		if takesOver(a.Params, addresses) {
			a.Meta = with(a.Meta, hasAddress)
		}
		if a.Class == "stonith" && len(inForce) > 0 && state.Unfences(state.FindResource(after, state.BaseName(a.Resource))) {
			inForce[state.BaseName(a.Resource)] = true // what runs stops for it, and starts only if it works
		}
		if a.Class == "stonith" && (losesDevice || inForce[state.BaseName(a.Resource)]) {
			a.Meta = with(a.Meta, ReplacesDevice)
		}
		r.add(a, dependent)
	}
	for name, c := range r.cases {
		c.More, c.InForce = unchanged[name], inForce[name] || losesDevice && c.Agent.Class == "stonith" // it may be that device under a new name
		c.Active, c.Settled = activeOn(st, name), len(r.cases) == 1
		c.round = r
		if old := former[name]; old != "" {
			c.formerly = activeOn(st, old)
		}
	}
	r.tryNewChecks(before, after)
	r.TryServers(before, after, nil)
	r.askForChecks(before, after)
	r.askForPorts()
	r.askForActiveUnits(after)
	r.askForStopTimes(before, after)
	r.tryTrackedScripts(before, after, func(resource, node string) map[string]string { return known[place{resource, node}].params })
	return r
}

// Possible are the [policy.Validations] without the nodes that a colocation rules out.
func Possible(in policy.Input) iter.Seq[policy.Action] {
	return func(yield func(policy.Action) bool) {
		ruledOut := policy.RuledOut(in)
		for a := range policy.Validations(in) {
			if !ruledOut(a.Resource, a.Node) && !yield(a) {
				return
			}
		}
	}
}

// activeOn are the nodes on which a primitive runs, by the last that was seen of it.
func activeOn(st *state.State, primitive string) map[string]bool {
	out := st.Instances(primitive)
	for node := range out {
		out[node] = true
	}
	return out
}

// takesOver says whether a resource brings an address that the cluster has already: another node,
// or a resource that the change removes, may have it now.
func takesOver(params map[string]string, addresses map[string]bool) bool {
	for _, value := range params {
		if ip, ok := addressIn(value); ok && addresses[ip] {
			return true
		}
	}
	return false
}

// with adds a word to meta-attributes, which are the decision's.
func with(meta map[string]string, word string) map[string]string {
	own := maps.Clone(meta)
	if own == nil {
		own = map[string]string{}
	}
	own[word] = "true"
	return own
}

func specOf(a policy.Action) agents.Spec {
	return agents.Spec{Class: a.Class, Provider: a.Provider, Type: a.Type}
}

func (r *Round) add(a policy.Action, dependent *needs) {
	name := state.BaseName(a.Resource)
	q := Question{
		Resource: a.Resource, Agent: specOf(a),
		Params: a.Params, Meta: a.Meta, Timeout: time.Duration(a.TimeoutMS) * time.Millisecond,
	}
	if r.cases[name] == nil {
		r.cases[name] = &Case{Resource: name, Agent: q.Agent, Params: q.Params, Alone: dependent.alone(name), needs: dependent, Answers: map[string]Answer{}}
		r.order = append(r.order, name)
	}
	r.cases[name].Answers[a.Node] = Answer{Status: agents.Cancelled} // until there is one
	r.Questions[a.Node] = append(r.Questions[a.Node], q)
}

// Take notes what a node answered, in the order of its questions.
func (r *Round) Take(node string, answers []Answer) {
	for i, q := range r.Questions[node] {
		switch {
		case i >= len(answers):
		case q.Agent == whichDevices:
			r.disks.numbers[node] = answers[i].Devices
		case q.Agent == runsChecks:
			r.takeTrial(node, q, answers[i])
			r.takeScriptTrial(node, q, answers[i])
		case q.Agent == hasForChecks:
			r.takeCheckLack(node, q, answers[i])
		case q.Agent == unitIsActive:
			r.takeActiveUnit(node, q, answers[i])
		case q.Agent == stopsInTime:
			r.takeStopTime(node, q, answers[i])
		case q.Agent == hasWatchdog:
			r.takeWatchdogLack(node, q, answers[i])
		case q.Agent == admitsClients:
			r.takeObjections(node, q, answers[i])
		case q.Agent == listensOn:
			r.takePorts(node, q, answers[i])
		case q.Agent == hasForAlert:
			r.takeAlertLack(node, q, answers[i])
		default:
			r.cases[state.BaseName(q.Resource)].Answers[node] = answers[i]
		}
	}
}

// Findings judges the answers. silent says, for nodes that gave none, why.
func (r *Round) Findings(silent map[string]string) []Finding {
	cases := make([]Case, 0, len(r.order))
	late := map[string]int{}
	for _, name := range r.order {
		c := *r.cases[name]
		c.More = c.More || r.More
		cases = append(cases, c)
		for node, a := range r.cases[name].Answers {
			if a.Status == agents.Cancelled && silent[node] == "" {
				late[node]++
			}
		}
	}
	out := slices.Concat(Judge(cases), r.disks.findings(), r.entangled(), r.failedTrials(), r.failedServers(), r.failedScripts(), r.takenPorts, r.lacking())
	for _, node := range slices.Sorted(maps.Keys(silent)) {
		if about := r.about(node); len(about) > 0 {
			out = append(out, Finding{Nodes: []string{node}, Text: "not asked whether it could run " + some(about) + ": " + silent[node]})
		}
	}
	for _, node := range slices.Sorted(maps.Keys(late)) {
		out = append(out, Finding{Nodes: []string{node}, Text: fmt.Sprintf("did not come to %d of %d resources in time", late[node], len(r.about(node)))})
	}
	return out
}

// about names the resources that a node was to be asked about.
func (r *Round) about(node string) []string {
	asides := []agents.Spec{whichDevices, hasForChecks, hasForAlert, hasWatchdog, admitsClients, unitIsActive, stopsInTime, listensOn}
	names := make([]string, 0, len(r.Questions[node]))
	for _, q := range r.Questions[node] {
		name, _, _ := strings.Cut(q.Resource, "/") // trials of a sorry server or from a backup have a suffix
		if !slices.Contains(asides, q.Agent) && (q.Agent != runsChecks || r.cases[name] == nil) {
			names = append(names, name)
		}
	}
	return names
}
