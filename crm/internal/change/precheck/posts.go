package precheck

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// Post is a question that a node puts to itself at intervals, so that what a failover would lack is known before.
type Post struct {
	Question
	Subject string // the primitive, or the alert
	Costly  bool   // its answer takes processes

	codes []finding.Code // of the faults that it can find
	judge func(Answer) fault.List
}

// Posts lists the questions of a node about all that it may run, also while it is in standby. Its secrets and
// virtual servers are left out: the daemon looks at those more often.
func Posts(st *state.State, now time.Time, node string, alerts []config.Alert) (out []Post) {
	c := st.Config.Policy
	needs, ties, mounts := startNeeds(c), unitTiesOf(c), mountPoints(c)
	var given, asked map[string]string // most resources have equal meta-attributes, and their posts share them
	for a := range possibleOn(st.Allowed(now), node) {
		res := needs.primitives[state.BaseName(a.Resource)]
		if res == nil {
			continue
		}
		if !trait.Balancer.Has(a.Class, a.Type) {
			if asked == nil || !maps.Equal(given, a.Meta) {
				given, asked = a.Meta, with(with(a.Meta, runsElsewhere), hasAddress)
			}
			a.Meta = asked
			out = append(out, validationPost(a, needs, ties))
		}
		if checks := checksWithFiles(res, mounts); len(checks) > 0 {
			out = append(out, checksPost(res.ID, checks))
		}
	}
	for _, a := range alerts {
		if needs := needsOf(a); len(needs) > 0 {
			out = append(out, alertPost(a.Name, needs))
		}
	}
	return out
}

// Faults are what an answer comes to. known is false if the node could not find out.
func (p Post) Faults(a Answer) (found fault.List, known bool) {
	if !slices.Contains([]agents.Status{"", agents.Done, agents.NotInstalled, agents.NotSupported}, a.Status) {
		return nil, false
	}
	return p.judge(a), true
}

// Owns reports whether a fault that the node has reported may be of this post.
func (p Post) Owns(f fault.Fault) bool {
	return cmp.Or(f.Resource, f.Object) == p.Subject && slices.Contains(p.codes, f.Code)
}

func validationPost(a policy.Action, needs *needs, ties unitTies) Post {
	name := state.BaseName(a.Resource)
	c := &Case{Resource: name, Agent: specOf(a), Params: a.Params, Alone: needs.alone(name), needs: needs}
	p := Post{
		Question: Question{
			Resource: a.Resource, Agent: c.Agent, Params: a.Params, Meta: a.Meta,
			Timeout: time.Duration(a.TimeoutMS) * time.Millisecond,
		},
		Subject: name, Costly: !c.ours() || trait.Database.Has(a.Class, a.Type),
		codes: []finding.Code{fault.CannotStart, fault.StartsAtBoot, AgentRemark, UnitStartsOther, UnitsConflict},
	}
	p.judge = func(a Answer) (out fault.List) {
		if len(a.Missing) > 0 {
			return nil
		}
		// A plain error says that something is in the way now, not that something is missing.
		if lacks := append(c.obstacles(a), c.doubts(a)...); len(lacks) > 0 && a.Code != agents.ErrGeneric {
			return fault.List{{Code: fault.CannotStart, Resource: name, Text: lacks[0]}}
		}
		for _, f := range ties.judge(name, a) {
			out = append(out, fault.Fault{Code: f.Code, Resource: name, Text: name + ": " + f.Text})
		}
		return append(out, a.Remarks...)
	}
	return p
}

// standingRemarks are the remarks on a valid resource that last until somebody mends them. said is the agent's
// reason, and atBoot the part of it that tells of the boot.
func standingRemarks(q Question, params map[string]string, said, atBoot string) (out fault.List) {
	name := state.BaseName(q.Resource)
	add := func(code finding.Code, prefix, text string) {
		if text != "" {
			out = append(out, fault.Fault{Code: code, Resource: name, Text: prefix + text})
		}
	}
	switch class, typ := q.Agent.Class, q.Agent.Type; {
	case class == "stonith", trait.Address.Has(class, typ): // their probes and monitors tell what matters
		return nil
	case class == agents.BuiltIn && trait.Mount.Has(class, typ): // a line in fstab is its only remark
		atBoot = said
	case class != agents.BuiltIn && class != "systemd": // other people's agents also chat
		said = ""
	}
	if name == q.Resource { // a clone is meant to run on every node
		add(fault.StartsAtBoot, "", atBoot)
	}
	add(fault.StartsAtBoot, "", remarkOnBoot("/etc", q.Agent, params))
	add(AgentRemark, name+": ", withoutRemark(said, atBoot))
	add(AgentRemark, name+": ", remarkOn(q, params))
	add(AgentRemark, name+": ", remarkOnNotify(q.Agent, params))
	return out
}

// withoutRemark removes the last remark from an agent's reason.
func withoutRemark(reason, last string) string {
	return strings.TrimSuffix(strings.TrimSuffix(reason, last), ". Also: ")
}

func checksPost(resource string, checks []check.Check) Post {
	p := Post{Question: AskCheckPrograms.About(resource, "checks", check.Text(checks...)), Subject: resource, codes: []finding.Code{CheckProgramMissing}}
	p.judge = func(a Answer) fault.List {
		if a.Reason == "" {
			return nil
		}
		return fault.List{{Code: CheckProgramMissing, Resource: resource, Text: uncheckedText(resource) + a.Reason}}
	}
	return p
}

func alertPost(name string, needs map[string]string) Post {
	p := Post{Question: AskAlert.About(name), Subject: name, codes: []finding.Code{AlertUndeliverable}}
	p.Params, p.judge = needs, func(a Answer) fault.List {
		if text := alertLacks(name, a); text != "" {
			return fault.List{{Code: AlertUndeliverable, Object: name, Text: text}}
		}
		return nil
	}
	return p
}
