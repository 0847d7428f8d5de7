package precheck

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/ocf"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/fencing"
	fenceagent "github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// atOnce is how many agents are asked side by side. Most are programs that start others.
const atOnce = 4

// Machine answers questions about one machine.
type Machine struct {
	Node    string
	Agents  func(agents.Spec) (agents.Agent, error)
	Secret  func(name string) (string, error)
	Secrets string // the folder where secrets belong
	Routine bool   // the questions are those of a [Post]

	// Sensitive returns the values among some parameters that must stand in no answer. It may be nil.
	Sensitive func(params map[string]string) []string

	// Features answers the kinds of questions that the features' own packages ask.
	Features map[Kind]func(context.Context, Machine, Question) Answer

	hurried    bool // there are very many questions
	keepalived keepalivedHolds
}

// Answer answers all questions, in their order. Those that ctx leaves no time for are
// answered with the status Cancelled.
func (m Machine) Answer(ctx context.Context, questions []Question) []Answer {
	answers := make([]Answer, len(questions))
	m.hurried, m.keepalived = len(questions) > mostRivals, readKeepalived("/")
	places := make(chan struct{}, atOnce)
	var asked sync.WaitGroup
	for i, q := range questions {
		if q.Kind() == AskTrial { // it mostly waits, and a few silent servers must not use up the time of all others
			asked.Go(func() { answers[i] = m.answer(ctx, q) })
			continue
		}
		places <- struct{}{}
		asked.Go(func() {
			answers[i] = m.answer(ctx, q)
			<-places
		})
	}
	asked.Wait()
	return answers
}

func (m Machine) answer(ctx context.Context, q Question) Answer {
	if answer := m.Features[q.Kind()]; answer != nil {
		return answer(ctx, m, q)
	}
	return kinds[q.Kind()].answer(m, ctx, q)
}

// validate asks the resource's agent, and adds what that does not look at.
func (m Machine) validate(ctx context.Context, q Question) Answer {
	params, hidden, missing := m.Reveal(q.Params)
	if len(missing) > 0 {
		return Answer{Missing: missing}
	}
	if ctx.Err() != nil {
		return Answer{Status: agents.Cancelled}
	}
	agent, err := m.Agents(q.Agent)
	if err != nil {
		return Answer{Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: err.Error()}
	}
	meta, err := agent.Metadata(ctx, q.Agent)
	if err == nil && q.Agent.Class == "stonith" {
		offers := func(a fencing.Action) bool { return meta.Offers(agents.Action(a)) }
		if why := fencing.UnknownAction(params, offers); why != "" {
			return Answer{Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: why}
		}
	}
	switch {
	case err == nil && !meta.Offers(agents.ValidateAll) && q.Meta[ReplacesDevice] != "true":
		return Answer{}
	case err != nil && q.Agent.Class == "stonith":
		return Answer{Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: err.Error()}
	}
	// No other operation of the resource waits for this one: it changes nothing.
	r := agent.Run(ctx, agents.Request{
		Resource: q.Resource, Agent: q.Agent, Action: agents.ValidateAll, Timeout: q.Timeout, Params: params, Meta: q.Meta, Node: m.Node,
		Elsewhere: q.Meta[runsElsewhere] == "true", Routine: m.Routine,
	})
	if q.Meta[mayStartAtBoot] == "true" {
		r.Reason, r.AtBoot = withoutRemark(r.Reason, r.AtBoot), ""
	}
	a := Answer{Status: r.Status, Code: r.Code, Reason: fenceagent.Hide(hidden, r.Reason), Lasting: r.Lasting, Aside: r.Aside != ""}
	if r.AtBoot != "" && r.Code == agents.OK {
		a.Finding = fault.StartsAtBoot
	}
	if m.Routine && r.Code == agents.OK {
		a.Remarks = standingRemarks(q, params, a.Reason, r.AtBoot)
	}
	if r.Code != agents.OK && meta != nil {
		a.Inner, a.Absent = looksInside(meta), ocf.AbsentPath(params, meta, r.Reason)
		a.Paths = namesOf(r.Absent)
	}
	if p, ok := agent.(puller); ok {
		a.Pulls, a.Conflicts = p.PulledIn(ctx, q.Agent, params), p.Conflicts(ctx, q.Agent, params)
	}
	if isolates, found := m.isolates(q.Agent, params); found {
		return isolates
	}
	if lacks, found := lacksHardware(q.Agent, params); found {
		return lacks
	}
	if r.Code == agents.OK {
		if taken, found := m.taken(ctx, q, params); found {
			taken.Finding = AddressInUse
			if ip, _ := AddressIn(params["ip"]); m.keepalived.addresses[ip] {
				taken.Reason = "parameter ip: another machine has " + ip + ", which is in the configuration of keepalived; before you apply, run on every node: systemctl disable --now keepalived"
			} else if q.Agent == vip {
				taken.Reason += ", or check-duplicate = false if the network answers for reserved ones"
			}
			return taken
		}
		if lacks, found := m.lacksTrackedScript(q.Resource, q.Agent, params); found {
			return lacks
		}
	}
	a = m.keepalived.explain(q, params, a, r.Taken)
	if r.Code == agents.OK { // no remark hides another one
		remarks := []string{a.Reason, remarkOn(q, params), remarkOnBoot("/etc", q.Agent, params), remarkOnNotify(q.Agent, params)}
		a.Reason = strings.Join(slices.DeleteFunc(remarks, func(text string) bool { return text == "" }), ". Also: ")
	}
	return a
}

// Run has an agent carry out a request whose parameters name secrets. Their values stand in
// nothing that it says.
func (m Machine) Run(ctx context.Context, req agents.Request) (agents.Result, error) {
	params, hidden, missing := m.Reveal(req.Params)
	if len(missing) > 0 {
		return agents.Result{}, fmt.Errorf("the secret %s of the parameter %s is missing: write it into %s", missing[0].Name, missing[0].Parameter, missing[0].Path)
	}
	agent, err := m.Agents(req.Agent)
	if err != nil {
		return agents.Result{}, err
	}
	req.Params = params
	r := agent.Run(ctx, req)
	r.Reason, r.Output = fenceagent.Hide(hidden, r.Reason), fenceagent.Hide(hidden, r.Output)
	return r, nil
}

// Reveal replaces references by values, which are hidden in whatever the agent says.
func (m Machine) Reveal(params map[string]string) (plain map[string]string, hidden []string, missing []Secret) {
	plain = make(map[string]string, len(params))
	for _, name := range slices.Sorted(maps.Keys(params)) {
		text, secret, isRef := secretref.Parse(params[name])
		if isRef {
			var err error
			if text, err = m.Secret(secret); err != nil {
				missing = append(missing, Secret{Parameter: name, Name: secret, Path: filepath.Join(m.Secrets, secret)})
				continue
			}
		}
		if isRef || fenceagent.Secret(name) {
			hidden = append(hidden, text)
		}
		hidden = append(hidden, secretive.Inside(text)...)
		plain[name] = text
	}
	if m.Sensitive != nil {
		hidden = append(hidden, m.Sensitive(params)...)
	}
	return plain, hidden, missing
}

// looksInside says whether an agent checks nothing but its parameters, as OCF 1.1 asks of
// the check level 0 where validate-all has levels.
func looksInside(meta *agents.Metadata) bool {
	return slices.ContainsFunc(meta.Actions, func(a agents.ActionDef) bool {
		return a.Name == string(agents.ValidateAll) && a.Depth == "0"
	})
}
