package precheck

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/plain"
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
	InForce  bool              // it is there already and may run: silence is no hope to risk that for
	Active   map[string]bool   // the nodes on which it runs now, so that what it needs is active there
	Settled  bool              // the change leaves all others as they are, and so what it needs

	needs *needs // nil: anything may start before it
	round *Round // of a change, or nil

	formerly map[string]bool // the nodes on which it runs under a name that the change ends
}

// Weight says what a finding means for a change.
type Weight int

// The weights.
const (
	Doubt Weight = iota // it may go well: a warning
	Lack                // no node could run it as things are: refused, unless forced
	Wrong               // no node could ever run it: refused
)

// String is a heading for findings.
func (w Weight) String() string {
	return [...]string{"May not run", "Can not run", "Wrong parameter"}[w]
}

// Finding is one thing that is wrong, and on which nodes.
type Finding struct {
	Weight    Weight
	Resource  string
	Parameter string // that it is about, if one is named
	Nodes     []string
	Text      string

	everywhere bool       // a node that says so speaks for all
	runs       bool       // it is a remark on a resource that the node could run
	heading    string     // in place of that of the weight
	check      policy.Pos // of the health check that it is about
}

// String is "n1, n3: no secret …".
func (f Finding) String() string { return some(f.Nodes) + ": " + f.Text }

// some lists nodes, in a large cluster the first ones.
func some(nodes []string) string { return plain.Few(nodes, 8) }

// Judge says what the answers come to. What several nodes say, or several resources lack,
// is one finding.
func Judge(cases []Case) []Finding {
	var out []Finding
	index := map[string]int{}
	for _, c := range cases {
		for _, f := range c.findings() {
			i, known := index[f.Text]
			if !known {
				index[f.Text] = len(out)
				out = append(out, f)
				continue
			}
			out[i].Weight = max(out[i].Weight, f.Weight)
			out[i].Nodes = slices.Compact(slices.Sorted(slices.Values(slices.Concat(out[i].Nodes, f.Nodes))))
		}
	}
	return out
}

// findings are those of one resource, one for each node. What a node lacks only refuses a
// change if every node that may run the resource has said that it lacks something. For
// what is not configured, and for a resource that may run now, it is enough that nobody says
// otherwise.
//
// Where a resource runs, all that it needs is active: what that node lacks for a start with the
// changed parameters is not outweighed by another one that may only see more when its turn comes.
func (c *Case) findings() []Finding {
	var out []Finding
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
		found := c.judge(answer, c.Alone || ready)
		switch {
		case slices.ContainsFunc(found, func(f Finding) bool { return f.Weight >= Lack }):
			known = known || c.Active[node] || ready
		case answer.Code != agents.OK && len(found) > 0:
			excused = true
		default:
			hopeless = false
		}
		for _, f := range found {
			f.Resource, f.Nodes = c.Resource, []string{node}
			everywhere = everywhere || f.everywhere
			out = append(out, f)
		}
	}
	hopeless = hopeless && (known || !excused)
	for i := range out {
		if out[i].Weight == Lack && !(hopeless && (all || everywhere)) {
			out[i].Weight = Doubt
		}
		if c.Agent.Class == "stonith" && c.Answers[out[i].Nodes[0]].Lasting { // that other nodes can be fenced does not help this one
			out[i].Weight = max(out[i].Weight, Lack)
		}
		if len(c.Active) > 0 && c.Answers[out[i].Nodes[0]].Aside { // its restart would mount the disk a second time; a first start is held back by the probes
			out[i].Weight = max(out[i].Weight, Lack)
		}
	}
	return out
}

// judge is what one answer says. alone means that no other resource has to be active before it there.
func (c *Case) judge(a Answer, alone bool) []Finding {
	if len(a.Missing) > 0 {
		var out []Finding
		for _, s := range a.Missing {
			out = append(out, Finding{Weight: Lack, Parameter: s.Parameter, Text: s.String()})
		}
		return out
	}
	text := a.Reason
	switch {
	case a.Status == agents.NotSupported, a.Code == agents.ErrUnsupported, a.Code == agents.OK && text == "":
		return nil
	case text == "":
		text = fmt.Sprintf("%s says to validate-all: %s", c.Agent, a.Code)
	}
	return []Finding{{Weight: c.weigh(a, alone), Parameter: c.named(text), Text: text + c.excuse(a, alone), everywhere: a.Code == agents.ErrConfigured, runs: a.Code == agents.OK}}
}

// ours says whether the agent is one of Holdfast's own, which knows what its codes mean.
func (c *Case) ours() bool { return c.Agent.Class == agents.BuiltIn || c.Agent.Class == "systemd" }

// weigh decides by what is certain, see the package's comment.
func (c *Case) weigh(a Answer, alone bool) Weight {
	ours := c.ours() || a.Own
	missing := a.Status == agents.NotInstalled
	switch {
	case a.Code == agents.ErrConfigured && (ours || a.Inner):
		return Wrong
	case missing, (ours || a.Inner) && a.Lasting:
		return Lack // there is no such program, unit or interface, whatever is mounted or running
	case c.Agent.Class == "stonith" && c.InForce && a.Code != agents.OK:
		return Lack // a device that works must not be lost for a typo
	case !ours && len(c.Active) > 0 && a.Code != agents.OK && a.namedPath() != nil && c.unexcused(a):
		return Lack // what runs must not be stopped for a file that its agent misses
	case !alone && !(ours && a.Code == agents.ErrInstalled && c.unexcused(a)):
		return Doubt
	case ours && a.Code == agents.ErrInstalled:
		return Lack
	case a.Absent == "" && a.Code == agents.ErrConfigured:
		return Lack
	case slices.Contains([]agents.Code{agents.ErrArgs, agents.ErrPermission, agents.ErrInstalled, agents.ErrConfigured}, a.Code) && c.stopsService():
		return Lack // all that it needs is there, so a path that is missing is no excuse
	}
	return Doubt
}

// hasAllOn says whether the resource needs others, and all of them run on a node and stay as they are.
func (c *Case) hasAllOn(node string) bool {
	return c.round != nil && !c.Alone && !slices.ContainsFunc(c.needs.before(c.Resource), func(r *policy.Resource) bool {
		return c.round.cases[r.ID] != nil || !activeOn(c.round.state, r.ID)[node]
	})
}

// stopsService says whether something that runs is stopped for the change of this resource.
func (c *Case) stopsService() bool {
	return len(c.Active) > 0 || c.round != nil && slices.ContainsFunc(c.needs.followers(c.Resource), func(name string) bool {
		return len(c.round.state.Instances(name)) > 0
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
	case a.Code == agents.OK || c.weigh(a, alone) != Doubt || c.ours() && a.Code == agents.ErrGeneric:
		return ""
	case a.Absent != "" && strings.Contains(a.Reason, a.Absent) && !c.ours(): // ours name the node themselves
		return " there now"
	case a.Absent != "" && !strings.Contains(a.Reason, a.Absent) && slices.Contains(slices.Collect(maps.Values(c.Params)), a.Absent):
		return fmt.Sprintf(" (%s does not exist there now)", a.Absent)
	case !alone:
		return " (as long as what it needs is not active there)"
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
