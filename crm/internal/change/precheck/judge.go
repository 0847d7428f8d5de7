package precheck

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// Case is a resource and what the nodes that may run it say of it.
type Case struct {
	Resource string // its configured name
	Agent    agents.Spec
	Params   map[string]string
	Alone    bool              // no other resource has to be active before it
	Answers  map[string]Answer // by node
	More     bool              // other nodes may run it, which nobody asked
	InForce  bool              // it is there already, so a silent node does not excuse the others
	Active   map[string]bool   // the nodes on which it runs now, so that what it needs is active there
	Settled  bool              // the change leaves all others as they are, and so what it needs

	needs *needs // nil: anything may start before it
	round *Round // of a change, or nil

	formerly map[string]bool // the nodes on which it runs under a name that the change ends
}

// Judge says what the answers come to. What several nodes say, or several resources lack, is one finding.
func Judge(cases []Case) (out finding.List) {
	index, nodes := map[string]int{}, map[string][]string{} // by text
	for _, c := range cases {
		for _, f := range c.findings() {
			if i, known := index[f.Text]; !known {
				index[f.Text], out = len(out), append(out, f)
			} else if f.Level == finding.Refuse || out[i].Level == finding.Warn && f.Level != finding.Warn {
				out[i].Code, out[i].Level = f.Code, f.Level
			}
			nodes[f.Text] = append(nodes[f.Text], f.Node)
		}
	}
	for i, f := range out {
		out[i] = OnNodes(nodes[f.Text], f)
	}
	return out
}

// findings are those of one resource, one for each node. What a node lacks refuses a change only if every node
// that may run the resource lacks something. If the resource is "not configured", or may run now, it is enough
// that no node says otherwise.
//
// Where a resource runs, all that it needs is active. So that node's "no" stands, even if another node has an excuse.
func (c *Case) findings() (out finding.List) {
	hopeless, everywhere, all := true, false, !c.More
	excused, known := false, false // a node may see more in its turn; one where it runs says no
	for _, node := range slices.Sorted(maps.Keys(c.Answers)) {
		answer := c.Answers[node]
		if answer.Status == agents.Cancelled {
			all = all && c.InForce
			continue
		}
		if answer.Code == agents.OK && c.formerly[node] {
			answer.Reason = "" // its agent takes the running resource for somebody else's
		}
		ready := c.Settled && c.Active[node] || answer.Code != agents.OK && c.hasAllOn(node)
		if !ready && c.volumeIsElsewhere(answer) {
			continue
		}
		found := c.judge(answer, c.Alone || ready)
		switch {
		case len(found.Refusals()) > 0:
			known = known || c.Active[node] || ready
		case answer.Code != agents.OK && len(found) > 0:
			excused = true
		default:
			hopeless = false
		}
		for _, f := range found {
			everywhere = everywhere || answer.Code == agents.ErrConfigured // that node speaks for all
			out = append(out, f.About(c.Resource, node))
		}
	}
	hopeless = hopeless && (known || !excused)
	for i, f := range out {
		switch answer := c.Answers[f.Node]; {
		case f.Level == finding.Refuse:
		case c.Agent.Class == "stonith" && answer.Lasting: // that other nodes can be fenced does not help this one
			out[i].Level = finding.NeedsForce
		case len(c.Active) > 0 && answer.Aside: // its restart would mount the disk a second time; the probes hold a first start back
			out[i].Level = finding.NeedsForce
		case !hopeless || !all && !everywhere:
			out[i].Level = finding.Warn
		}
		if f.Code == AgentRemark && out[i].Level != finding.Warn {
			out[i].Code = ValidationFailed
		}
	}
	return out
}

// judge is what one answer says. alone means that no other resource has to be active before it there.
func (c *Case) judge(a Answer, alone bool) (out finding.List) {
	for _, s := range a.Missing {
		out = append(out, finding.Finding{Code: fault.SecretMissing, Level: finding.NeedsForce, Object: s.Parameter, Text: s.String()})
	}
	if out != nil {
		return out
	}
	if a.Status == agents.NotSupported || a.Code == agents.ErrUnsupported || a.Code == agents.OK && a.Reason == "" {
		return nil
	}
	text := c.said(a)
	f := finding.Finding{Code: kinds[AskValidate].code, Level: c.weigh(a, alone), Object: c.named(text), Text: text + c.excuse(a, alone)}
	switch {
	case a.Finding != "":
		f.Code = a.Finding
	case f.Level == finding.Refuse:
		f.Code = ParameterRejected
	case a.Status == agents.NotInstalled:
		f.Code = AgentNotOnNode
	case a.Code == agents.OK:
		f.Code = AgentRemark
	}
	return finding.List{f}
}

// said is the agent's reason, or else its code.
func (c *Case) said(a Answer) string {
	return cmp.Or(a.Reason, fmt.Sprintf("validate-all of %s reports: %s", c.Agent, a.Code))
}

// ours says whether the agent is one of Holdfast's own, which knows what its codes mean.
func (c *Case) ours() bool { return c.Agent.Class == agents.BuiltIn || c.Agent.Class == "systemd" }

// weigh decides by what is certain, see the package's comment.
func (c *Case) weigh(a Answer, alone bool) finding.Level {
	ours := c.ours() || a.Own
	missing := a.Status == agents.NotInstalled
	switch {
	case a.Code == agents.ErrConfigured && (ours || a.Inner):
		return finding.Refuse
	case missing, (ours || a.Inner) && a.Lasting:
		return finding.NeedsForce // there is no such program, unit or interface, whatever is mounted or running
	case c.Agent.Class == "stonith" && c.InForce && a.Code != agents.OK:
		return finding.NeedsForce // a device that works must not be lost for a typo
	case !ours && len(c.Active) > 0 && a.Code != agents.OK && a.namedPath() != nil && c.unexcused(a):
		return finding.NeedsForce // what runs must not be stopped for a file that its agent misses
	case !alone && !(ours && a.Code == agents.ErrInstalled && c.unexcused(a)):
		return finding.Warn
	case ours && a.Code == agents.ErrInstalled:
		return finding.NeedsForce
	case a.Absent == "" && a.Code == agents.ErrConfigured:
		return finding.NeedsForce
	case slices.Contains([]agents.Code{agents.ErrArgs, agents.ErrPermission, agents.ErrInstalled, agents.ErrConfigured}, a.Code) && c.stopsService():
		return finding.NeedsForce // all that it needs is there, so a path that is missing is no excuse
	}
	return finding.Warn
}

// volumeIsElsewhere reports whether a node only lacks the device of a volume, which the active node has.
func (c *Case) volumeIsElsewhere(a Answer) bool {
	valid := func(node string) bool {
		return c.Answers[node].Status == agents.Done && c.Answers[node].Code == agents.OK
	}
	return c.needs != nil && anyInside(a.Paths, []string{"/dev"}) && slices.ContainsFunc(slices.Collect(maps.Keys(c.Active)), valid) &&
		slices.ContainsFunc(c.needs.before(c.Resource), func(r *policy.Resource) bool { return trait.Volume.Of(r) })
}

// hasAllOn says whether the resource needs others, and all of them run on a node and stay as they are.
func (c *Case) hasAllOn(node string) bool {
	return c.round != nil && !c.Alone && !slices.ContainsFunc(c.needs.before(c.Resource), func(r *policy.Resource) bool {
		return c.round.Cases[r.ID] != nil || !ActiveOn(c.round.State, r.ID)[node]
	})
}

// stopsService says whether something that runs is stopped for the change of this resource.
func (c *Case) stopsService() bool {
	return len(c.Active) > 0 || c.round != nil && slices.ContainsFunc(c.needs.followers(c.Resource), func(name string) bool {
		return len(c.round.State.Instances(name)) > 0
	})
}

// unexcused says that nothing which starts before the resource could bring what a node lacks for it.
func (c *Case) unexcused(a Answer) bool {
	if !c.ours() && !a.Own {
		a.Paths = a.namedPath()
	}
	return c.needs != nil && !mayBring(c.needs.before(c.Resource), a.Paths)
}

// namedPath is the missing path among the parameters, if the agent's words are about it.
func (a Answer) namedPath() []string {
	if a.Absent == "" || !strings.Contains(a.Reason, a.Absent) {
		return nil
	}
	return []string{a.Absent}
}

// excuse says why an agent may see something else when the resource starts.
func (c *Case) excuse(a Answer, alone bool) string {
	switch {
	case a.Code == agents.OK || c.weigh(a, alone) != finding.Warn || c.ours() && a.Code == agents.ErrGeneric:
		return ""
	case a.namedPath() != nil && !c.ours(): // ours name the node themselves
		return " there now"
	case a.Absent != "" && a.namedPath() == nil && slices.Contains(slices.Collect(maps.Values(c.Params)), a.Absent):
		return fmt.Sprintf(" (%s does not exist there now)", a.Absent)
	case !alone:
		return " (while its dependencies are not active there)"
	}
	return ""
}

// named is the given parameter that a text names: the one with which it begins, as Holdfast's own
// agents have it, else the longest.
func (c *Case) named(text string) string {
	best := ""
	words := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\"'`:;,=()[]!", r) })
	for _, word := range words[:min(len(words), 2)] {
		if _, given := c.Params[word]; given {
			return word
		}
		if word != "parameter" {
			break
		}
	}
	for name := range c.Params {
		if slices.Contains(words, name) && (len(name) > len(best) || len(name) == len(best) && name < best) {
			best = name
		}
	}
	return best
}
