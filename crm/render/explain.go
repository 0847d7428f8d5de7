package render

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Explanation writes why a resource is where it is and, node by node, why it is
// not elsewhere and what would let it run there (see Fixes).
func Explanation(w io.Writer, x *policy.Explanation, fixes map[string][]string) error {
	var b strings.Builder
	named := severalParts(x)
	now, wanted := placesText(x.Now, named), placesText(x.Wanted, named)
	first := ""
	if gone := missing(x); len(gone) > 0 {
		first = strings.Join(gone, ", ") + " cannot run anywhere; "
	}
	fmt.Fprintf(&b, "%s: %s%s\n", x.Resource, first, now)
	if now != wanted {
		fmt.Fprintf(&b, "After all pending actions complete: %s\n", wanted)
	}
	for _, a := range x.Actions {
		if a.Task != policy.TaskMonitor && a.Task != policy.TaskNotify && a.Task != policy.TaskCancel && !ofMigration(x.Actions, a) {
			line := "  will " + ActionText(a) + " on " + a.Node
			if text := why(a.Reasons); text != "" {
				line += ": " + text
			}
			b.WriteString(line + "\n")
		}
	}
	writeStopped(&b, x, fixes[""])
	writeVerdicts(&b, x, fixes)
	_, err := io.WriteString(w, plain.Text(b.String()))
	return err
}

// missing are the parts of a resource that can run nowhere while others run. What is said of
// the nodes is about the first part, and hides them.
func missing(x *policy.Explanation) []string {
	var out []string
	for _, c := range x.Blocked {
		placed := func(p policy.Placement) bool { return baseName(p.Resource) == baseName(c.Resource) }
		if c.Node == "" && c.Task == policy.TaskStart && len(x.Now) > 0 && !slices.ContainsFunc(slices.Concat(x.Now, x.Wanted), placed) {
			out = append(out, c.Resource)
		}
	}
	return out
}

// writeStopped says why it does not run, or is left alone.
func writeStopped(b *strings.Builder, x *policy.Explanation, fixes []string) {
	var lines []string
	say := func(text string) {
		if !slices.Contains(lines, text) {
			lines = append(lines, text)
		}
	}
	for _, r := range x.Stopped {
		say(why([]policy.Reason{r}))
	}
	for _, c := range x.Blocked {
		if c.Node == "" && c.Task == policy.TaskStart && !slices.Contains(missing(x), c.Resource) {
			continue // it may run nowhere: the nodes say why
		}
		text := strings.TrimSpace("cannot " + c.Task + " " + c.Resource)
		if c.Node != "" {
			text += " on " + c.Node
		}
		say(text + ": " + why(withoutEchoes(c.Reasons, x.Stopped)))
	}
	for _, line := range lines {
		b.WriteString("  " + line + "\n")
	}
	if len(fixes) > 0 {
		b.WriteString("  to change that: " + strings.Join(fixes, "; ") + "\n")
	}
}

// withoutEchoes drops what was said before, unless that is all.
func withoutEchoes(list, said []policy.Reason) []policy.Reason {
	news := slices.Compact(slices.DeleteFunc(slices.Clone(list), func(r policy.Reason) bool { return slices.Contains(said, r) }))
	if len(news) == 0 {
		return list
	}
	return news
}

// writeVerdicts writes what is said of each node. Nodes of which the same is said
// share it, so that a large cluster is as short to read as a small one.
func writeVerdicts(b *strings.Builder, x *policy.Explanation, fixes map[string][]string) {
	type group struct {
		word  string
		nodes []string
		lines []string
	}
	var groups []*group
	for _, n := range x.Nodes {
		g := &group{word: verdictWord(x, n), nodes: []string{n.Node}, lines: verdictLines(n)}
		fix := strings.Join(fixes[n.Node], "; ")
		if fix != "" {
			g.lines = append(g.lines, "to run it there: "+onNode(fix, n.Node))
		}
		i := slices.IndexFunc(groups, func(o *group) bool { return o.word == g.word && slices.Equal(o.lines, g.lines) })
		if i >= 0 {
			groups[i].nodes = append(groups[i].nodes, n.Node)
			continue
		}
		groups = append(groups, g)
	}
	width := 0
	for _, g := range groups {
		if len(g.nodes) == 1 {
			width = max(width, len(g.nodes[0]))
			for i := range g.lines {
				g.lines[i] = strings.ReplaceAll(g.lines[i], anyNode, g.nodes[0])
			}
		}
	}
	for _, g := range groups {
		name := strings.Join(g.nodes, ", ")
		if len(name) > max(width, 12) {
			fmt.Fprintf(b, "  %s\n", name)
			name = ""
		}
		width := max(width, len(name))
		if len(g.lines) == 0 {
			g.lines = []string{"nothing forbids it"}
		}
		for i, line := range g.lines {
			if i == 0 {
				fmt.Fprintf(b, "  %-*s  %-6s  %s\n", width, name, g.word, line)
			} else {
				fmt.Fprintf(b, "  %-*s  %-6s  %s\n", width, "", "", line)
			}
		}
	}
}

// anyNode stands for the node in advice that is the same for several.
const anyNode = "NODE"

// onNode puts anyNode in the place of a node's name.
func onNode(fix, node string) string {
	words := strings.Split(fix, " ")
	for i, w := range words {
		if strings.TrimRight(w, ";,)") == node {
			words[i] = anyNode + w[len(node):]
		}
	}
	return strings.Join(words, " ")
}

func verdictWord(x *policy.Explanation, n policy.NodeVerdict) string {
	switch {
	case n.Word == policy.Chosen && !n.Here && !slices.ContainsFunc(x.Wanted, func(p policy.Placement) bool { return p.Node == n.Node }):
		return "waits" // it belongs there, and something else has to happen first
	case n.Here && (n.Word == policy.Impossible || n.Word == policy.Beaten):
		return "leaves"
	case n.Here:
		return "here"
	}
	return map[policy.Verdict]string{policy.Chosen: "yes", policy.Beaten: "could", policy.Possible: "could", policy.Impossible: "no"}[n.Word]
}

// verdictLines are the reasons for a verdict; a score beside its cause says how
// much it counted.
func verdictLines(n policy.NodeVerdict) []string {
	var lines []string
	counted := map[policy.Reason]string{}
	for _, s := range n.Scores {
		counted[s.Reason] = s.Value
	}
	for _, r := range n.Why {
		line := why([]policy.Reason{r})
		if v := counted[r]; v != "" && n.Word != policy.Impossible {
			line += ": " + v
		}
		lines = append(lines, line)
	}
	if n.Word == policy.Beaten {
		for _, s := range n.Scores {
			if !slices.Contains(n.Why, s.Reason) {
				lines = append(lines, why([]policy.Reason{s.Reason})+": "+s.Value)
			}
		}
	}
	for _, r := range n.Role {
		lines = append(lines, "role: "+why([]policy.Reason{r}))
	}
	return lines
}

// ofMigration tells whether an action is the second half of a migration, or the
// clean-up after it: the first half says it all.
func ofMigration(list []policy.Action, a policy.Action) bool {
	return a.Task == policy.TaskMigrateFrom || a.Task == policy.TaskStop && slices.ContainsFunc(list, func(o policy.Action) bool {
		return o.Task == policy.TaskMigrateTo && o.Resource == a.Resource && o.Node == a.Node
	})
}

// severalParts tells whether a resource consists of more than one primitive, so
// that it has to be said which one is meant.
func severalParts(x *policy.Explanation) bool {
	parts := map[string]bool{}
	for _, p := range slices.Concat(x.Now, x.Wanted) {
		parts[baseName(p.Resource)] = true
	}
	for _, b := range x.Blocked {
		parts[baseName(b.Resource)] = true
	}
	return len(parts) > 1
}

// placesText is "Started on n1", "ip, www Started on n1, pg Started on n2".
func placesText(list []policy.Placement, named bool) string {
	if len(list) == 0 {
		return "runs nowhere"
	}
	if len(list) == 1 && !named {
		return RoleText(list[0]) + " on " + list[0].Node
	}
	parts := map[string][]string{}
	var places []string
	for _, p := range list {
		place := RoleText(p) + " on " + p.Node
		if parts[place] == nil {
			places = append(places, place)
		}
		parts[place] = append(parts[place], p.Resource)
	}
	for i, place := range places {
		places[i] = strings.Join(parts[place], ", ") + " " + place
	}
	return strings.Join(places, "; ")
}
