package ops

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/advice"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/explain"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Advice is a command that works. So each one is rehearsed: it takes the way of a real request up to the rules'
// verdict, on a copy of the state. No node is asked.

// rehearsalBudget bounds the rehearsals of one explanation, as nodes times instances: each takes several decisions.
const rehearsalBudget = 3000

// advise writes the Fixes of an explanation. Where the rules refuse the advice, the node gets their reason instead.
func (r *Request) advise(x *explain.Explanation, st *state.State, d *decide.Decision) {
	x.Fixes = map[string][]string{}
	general := &rehearsal{Extended: r.Backend, state: st, decision: d}
	if texts, refusal := general.follow(r, x.Advice[""]); refusal != "" {
		x.Stopped = append(x.Stopped, policy.Reason{Rule: "refused", Text: refusal})
	} else if len(texts) > 0 {
		x.Fixes[""] = texts
	}
	left := max(3, rehearsalBudget/(1+len(d.Plan.Placement)))
	for i, n := range x.Nodes {
		steps := x.Advice[n.Node]
		if len(steps) > 0 && steps[0].Command != nil {
			if left--; left < 0 {
				steps = []advice.Change{{Text: "see crm explain " + x.Resource + " " + n.Node}}
			}
		}
		own := *general
		if texts, refusal := own.follow(r, steps); refusal != "" {
			x.Nodes[i].Why = append(n.Why, policy.Reason{Rule: "refused", Object: n.Node, Text: refusal})
		} else if len(texts) > 0 {
			x.Fixes[n.Node] = texts
		}
	}
}

// rehearsal is a cluster in which somebody follows advice. It is the backend of the rehearsed requests.
type rehearsal struct {
	backend.Extended
	state    *state.State     // nil after a step that is no command: what follows it cannot be judged
	decision *decide.Decision // on state
	judged   *preview.Preview // of the last request
}

// State is the imagined one.
func (h *rehearsal) State() *state.State { return h.state }

// Decision is that on the imagined state.
func (h *rehearsal) Decision(time.Time) (*decide.Decision, error) { return h.decision, nil }

// follow rehearses one step after the other. It returns those that are needed, or why one is refused.
func (h *rehearsal) follow(r *Request, steps []advice.Change) (texts []string, refusal string) {
	for _, step := range steps {
		if step.Command == nil {
			h.state = nil
		}
		if h.state == nil {
			texts = append(texts, step.Text)
			continue
		}
		moves := step.Command[1] == "move"
		if moves && h.hasOn(step.Command[2], step.Command[3]) {
			continue // the earlier steps have brought it there
		}
		err := h.try(r, step.Command, "")
		if err != nil && moves && apitypes.AsError(err).Code == rules.MoveReturns.Code {
			if text := h.prefer(r, step.Command[2], step.Command[3]); text != "" {
				step.Text, err = text, nil
			}
		}
		if err != nil {
			return nil, apitypes.AsError(err).Message
		}
		texts = append(texts, step.Text)
	}
	return texts, ""
}

// prefer finds the preference that takes a resource to a node where a move would not keep it, or returns "".
func (h *rehearsal) prefer(r *Request, name, node string) string {
	for _, score := range []string{"", static.Infinity} {
		if then := *h; then.try(r, []string{"resource", "prefer", name, node}, score) == nil && then.state != nil && then.hasOn(name, node) {
			*h = then
			return strings.TrimSuffix("crm resource prefer "+name+" "+node+" --score "+score, " --score ")
		}
	}
	return ""
}

func (h *rehearsal) hasOn(resource, node string) bool {
	return slices.Contains(lookup.Homes(h.state, h.decision.Plan.Placement, resource), node)
}

// try has the rules judge a command. If they accept it, the cluster goes on to its outcome.
func (h *rehearsal) try(r *Request, words []string, score string) (err error) {
	words, h.judged = append(slices.Clone(words), "", ""), nil
	imagined := &Request{Service: &Service{Backend: h}, Ctx: r.Ctx, By: r.By, DryRun: true, rehearsal: h}
	switch noun, verb, object := words[0], words[1], words[2]; {
	case noun == "maintenance":
		_, err = imagined.Maintenance(apitypes.MaintenanceRequest{Off: true})
	case noun == "node":
		_, err = imagined.Node(object, verb, apitypes.NodeRequest{})
	case verb == "maintenance":
		_, err = imagined.Resource(object, verb, apitypes.ResourceRequest{Off: true})
	default:
		_, err = imagined.Resource(cmp.Or(object, "-"), verb, apitypes.ResourceRequest{Node: words[3], Score: score})
	}
	if err != nil || h.judged == nil {
		return err
	}
	h.state = h.judged.Outcome()
	if d, err := h.judged.Decide(h.state); err == nil {
		h.decision = d
	} else {
		h.state = nil
	}
	return nil
}

// rehearse is Submit for a rehearsal.
func (r *Request) rehearse(ch Change) (*apitypes.Change, error) {
	ch.Unasked = true
	p, verdict, err := r.Judge(r.Backend.State(), ch, &inquiry.Answers{})
	if err != nil {
		return nil, err
	}
	if refusal := verdict.Refusal(false); refusal != nil {
		return nil, refusal
	}
	r.rehearsal.judged = p
	return &apitypes.Change{DryRun: true}, nil
}
