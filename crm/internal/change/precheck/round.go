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
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Round is what a change asks the nodes.
type Round struct {
	Questions map[string][]Question // by node
	More      bool                  // there are other nodes, which nobody asks

	Cases     map[string]*Case // by the configured name of the resource
	CaseOrder []string         // of the cases, as configured

	Places map[string][]string // the nodes that may run a resource, by its configured name
	State  *state.State        // before the change
	Jobs   jobstate.Book       // after the change; AskForJobs sets it
	After  *policy.Config      // of a change
	Now    time.Time

	judges  []func() finding.List // of the questions other than validations, called once the answers are in
	Remarks Remarks
	Awaited map[string]bool // the resources for which the change brings a file
}

// NewRound returns a round without questions.
func NewRound(st *state.State, now time.Time) *Round {
	return &Round{
		Questions: map[string][]Question{}, Cases: map[string]*Case{}, Places: map[string][]string{}, State: st, Now: now,
		Remarks: Remarks{}, Awaited: map[string]bool{},
	}
}

// Changes asks about all that is new between two configurations of a cluster: a resource,
// its agent or parameters on a node, or a node that may run it.
func Changes(st *state.State, now time.Time, before, after *policy.Config) *Round {
	input := func(c *policy.Config) policy.Input {
		next := *st
		next.Config.Policy, next.Removed = c, nil
		return next.InputWithoutHistories(now)
	}
	type place struct{ resource, node string }
	type call struct {
		agent  agents.Spec
		params map[string]string
	}
	known, inForce, addresses := map[place]call{}, map[string]bool{}, AddressesIn(st.InForce())
	for a := range Possible(input(before)) {
		known[place{a.Resource, a.Node}] = call{specOf(a), a.Params}
		inForce[state.BaseName(a.Resource)] = true
	}
	r := NewRound(st, now)
	r.After = after
	losesDevice := slices.ContainsFunc(before.Resources, func(d policy.Resource) bool {
		return d.Class == "stonith" && state.FindResource(after, d.ID) == nil
	})
	for _, device := range reliedOn(before, after) {
		inForce[device] = true
	}
	var dependent *needs
	former, runsOn, requires := state.FormerNames(before, after), st.WhereRuns(), static.InheritedMeta(after, "requires")
	unchanged := map[string]bool{} // on some node, which has no reason to be asked
	for a := range Possible(input(after)) {
		r.Places[state.BaseName(a.Resource)] = append(r.Places[state.BaseName(a.Resource)], a.Node)
		if old, ok := known[place{a.Resource, a.Node}]; ok && old.agent == specOf(a) && maps.Equal(old.params, a.Params) {
			unchanged[state.BaseName(a.Resource)] = true
			continue
		}
		if dependent == nil {
			dependent = startNeeds(after)
		}
		if name := state.BaseName(a.Resource); slices.ContainsFunc(runsOn[cmp.Or(former[name], name)], func(node string) bool { return node != a.Node }) {
			a.Meta = with(a.Meta, runsElsewhere)
		}
		if name := state.BaseName(a.Resource); name != a.Resource && requires[name] == "nothing" {
			a.Meta = with(a.Meta, mayStartAtBoot)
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
	for name, c := range r.Cases {
		c.More, c.InForce = unchanged[name], inForce[name] || losesDevice && c.Agent.Class == "stonith" // it may be that device under a new name
		c.Active, c.Settled = ActiveOn(onlyNodes(st, runsOn[name]), name), len(r.Cases) == 1
		c.round = r
		if old := former[name]; old != "" {
			c.formerly = ActiveOn(onlyNodes(st, runsOn[old]), old)
		}
	}
	r.tryNewChecks(before, after)
	r.askForChecks(before, after)
	r.askForActiveUnits(after)
	r.askForStopTimes(before, after)
	r.tryTrackedScripts(before, after, func(resource, node string) map[string]string { return known[place{resource, node}].params })
	return r
}

// Possible are the [policy.Validations] without the nodes that a colocation rules out.
func Possible(in policy.Input) iter.Seq[policy.Action] { return possibleOn(in, "") }

func possibleOn(in policy.Input, node string) iter.Seq[policy.Action] {
	return func(yield func(policy.Action) bool) {
		ruledOut := policy.RuledOut(in)
		for a := range policy.ValidationsOn(in, node) {
			if !ruledOut(a.Resource, a.Node) && !yield(a) {
				return
			}
		}
	}
}

// ActiveOn are the nodes on which a primitive runs, by the last that was seen of it.
func ActiveOn(st *state.State, primitive string) map[string]bool {
	out := st.Instances(primitive)
	for node := range out {
		out[node] = true
	}
	return out
}

// onlyNodes returns a state of some nodes, so that a search need not read the histories of all.
func onlyNodes(st *state.State, names []string) *state.State {
	part := &state.State{Nodes: map[string]*state.Node{}}
	for _, name := range names {
		part.Nodes[name] = st.Nodes[name]
	}
	return part
}

// takesOver says whether a resource brings an address that the cluster has already: another node,
// or a resource that the change removes, may have it now.
func takesOver(params map[string]string, addresses map[string]bool) bool {
	for _, value := range params {
		if ip, ok := AddressIn(value); ok && addresses[ip] {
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
	if r.Cases[name] == nil {
		r.Cases[name] = &Case{Resource: name, Agent: q.Agent, Params: q.Params, Alone: dependent.alone(name), needs: dependent, Answers: map[string]Answer{}}
		r.CaseOrder = append(r.CaseOrder, name)
	}
	r.Cases[name].Answers[a.Node] = Answer{Status: agents.Cancelled} // until there is one
	r.Ask(a.Node, q, func(answer Answer) { r.Cases[name].Answers[a.Node] = answer })
}

// Ask adds a question to a node. take gets the answer, if the node gives one and knows the kind of question.
func (r *Round) Ask(node string, q Question, take func(Answer)) {
	q.take = take
	r.Questions[node] = append(r.Questions[node], q)
}

// Judge adds a function that turns answers into findings. It is called when the answers are in.
func (r *Round) Judge(findings func() finding.List) { r.judges = append(r.judges, findings) }

// Members are the nodes that can be asked, whether or not they may run a resource now.
func (r *Round) Members() []string {
	return slices.DeleteFunc(mapkeys.Sorted(r.State.Nodes), func(node string) bool { return r.State.Nodes[node].Phase != state.PhaseMember })
}

// Take notes what a node answered, in the order of its questions.
func (r *Round) Take(node string, answers []Answer) {
	for i, q := range r.Questions[node][:min(len(answers), len(r.Questions[node]))] {
		if a := answers[i]; q.Kind() == AskValidate {
			q.take(a)
		} else if a.Code == agents.OK && a.Status != agents.Cancelled {
			a.Finding = cmp.Or(a.Finding, kinds[q.Kind()].code)
			q.take(a)
		}
	}
}

// Findings judges the answers. silent says, for nodes that gave none, why.
func (r *Round) Findings(silent map[string]string) finding.List {
	cases := make([]Case, 0, len(r.CaseOrder))
	late := map[string]int{}
	for _, name := range r.CaseOrder {
		c := *r.Cases[name]
		c.More = c.More || r.More
		cases = append(cases, c)
		for node, a := range c.Answers {
			if a.Status == agents.Cancelled && silent[node] == "" {
				late[node]++
			}
		}
	}
	out := append(Judge(cases), r.unitTies()...)
	for _, judge := range r.judges {
		out = append(out, judge()...)
	}
	out = r.beforeFiles(append(out, r.Remarks.Findings()...))
	for _, node := range mapkeys.Sorted(silent) {
		if about := r.resourcesAsked(node); len(about) > 0 {
			out = append(out, NotAsked("could not check whether the node can run "+SomeNames(about)+": "+silent[node], node))
		}
	}
	for _, node := range mapkeys.Sorted(late) {
		out = append(out, NotAsked(fmt.Sprintf("timed out before checking %d of %d resources", late[node], len(r.resourcesAsked(node))), node))
	}
	return out
}

// NotAsked is the warning that some nodes have not answered.
func NotAsked(why string, nodes ...string) finding.Finding {
	return OnNodes(nodes, finding.Finding{Code: NodeNotAsked, Level: finding.Warn, Text: why})
}

// resourcesAsked names the resources that a node was to validate, or to try the checks of.
func (r *Round) resourcesAsked(node string) (names []string) {
	for _, q := range r.Questions[node] {
		if q.Kind() == AskValidate || q.Kind() == AskTrial && r.Cases[q.Resource] == nil {
			names = append(names, q.Resource)
		}
	}
	return names
}

// onlyChanges reports whether the change leaves all resources alone but virtual servers and those that also accepts.
// Any other may be what makes a new check or script pass.
func (r *Round) onlyChanges(also func(*Case) bool) bool {
	return !slices.ContainsFunc(r.CaseOrder, func(name string) bool {
		return r.Cases[name].Agent.Type != state.VirtualServerType && (also == nil || !also(r.Cases[name]))
	})
}

// OnNodes puts the nodes that say so in front of a finding's text: "n1, n3: no secret …". A single one is its subject.
func OnNodes(nodes []string, f finding.Finding) finding.Finding {
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	if f.Text, f.Node = SomeNames(nodes)+": "+f.Text, ""; len(nodes) == 1 {
		f.Node = nodes[0]
	}
	return f
}

// SomeNames lists nodes, in a large cluster the first ones.
func SomeNames(nodes []string) string { return plain.Few(nodes, 8) }

// Remarks are warnings, each with the nodes that it holds for.
type Remarks map[finding.Finding][]string

// Note adds the reason of an answer, if it has one, to a warning that begins the sentence.
func (rs Remarks) Note(node string, a Answer, f finding.Finding) {
	if a.Reason != "" {
		f.Code, f.Level, f.Text = a.Finding, finding.Warn, f.Text+a.Reason
		rs[f] = append(rs[f], node)
	}
}

func (rs Remarks) Findings() (out finding.List) {
	for _, f := range slices.SortedFunc(maps.Keys(rs), func(a, b finding.Finding) int {
		return cmp.Or(strings.Compare(a.Text, b.Text), strings.Compare(a.Resource, b.Resource))
	}) {
		out = append(out, OnNodes(rs[f], f))
	}
	return out
}

// beforeFiles weighs what nodes have said of a resource whose files are not in place yet. A lack is only a warning then,
// and a remark is left out: if it still holds afterwards, the status has it.
func (r *Round) beforeFiles(found finding.List) (out finding.List) {
	for _, f := range found {
		switch {
		case !r.Awaited[f.Resource]:
		case f.Code == AgentRemark:
			continue
		case f.Level == finding.NeedsForce && slices.Contains([]finding.Code{ValidationFailed, AgentNotOnNode, CheckProgramMissing}, f.Code):
			f.Level, f.Text = finding.Warn, f.Text+"; the new managed files may fix this"
		}
		out = append(out, f)
	}
	return out
}

// Suppose lets the nodes check with the secret values of a commit, and with a placeholder for those it will generate.
func (r *Round) Suppose(generated []string, values map[string][]byte) {
	for _, questions := range r.Questions {
		for i, q := range questions {
			for name, value := range q.Params {
				if _, secret, isRef := secretref.Parse(value); isRef && (slices.Contains(generated, secret) || values[secret] != nil) {
					questions[i].Params = maps.Clone(questions[i].Params) // the configuration shares them
					questions[i].Params[name] = secretref.Text(cmp.Or(string(values[secret]), "NOTYETMADEUP"))
				}
			}
		}
	}
}
