package remotecmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/nodeset"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// answer is all that came from one node.
type answer struct {
	remoteexec.Outcome
	Stdout string `json:"stdout,omitempty"`
	Stderr string `json:"stderr,omitempty"`
	File   string `json:"file,omitempty"`   // where "crm get" has put it
	Sum    string `json:"sha256,omitempty"` // of "crm diff"
}

// verdict is what there is to say beside the output; "" for a plain success.
func (a answer) verdict() string {
	var parts []string
	switch a.Result {
	case remoteexec.Failed:
		if parts = []string{fmt.Sprint("exit ", a.Code)}; a.Code == 1 && a.Why != "" {
			parts[0] = "failed"
		}
	case remoteexec.TimedOut:
		parts = []string{"timed out"}
	case remoteexec.Unreached:
		parts = []string{"not reached"}
	case remoteexec.Unknown:
		parts = []string{"outcome unknown"}
	}
	if a.Why != "" {
		parts = append(parts, plain.OneLine(a.Why))
	}
	return strings.Join(parts, ": ")
}

// lines are the verdict and the output. A short pair of them shares a line.
func (a answer) lines() []string {
	lines := slices.Concat(visibleLines(a.Stdout), visibleLines(a.Stderr))
	if a.Omitted > 0 {
		lines = append(lines, "("+bytesize.About(a.Omitted)+" of output omitted; --live shows all)")
	}
	switch verdict := a.verdict(); {
	case verdict == "":
		return lines
	case len(lines) == 1 && a.Why == "":
		return []string{verdict + ": " + lines[0]}
	default:
		return append([]string{verdict}, lines...)
	}
}

func visibleLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		lines = append(lines, visible(strings.TrimSuffix(line, "\n")))
	}
	return lines
}

// visible spells out what would steer a terminal, and bytes that are no text. Tabs stay.
func visible(line string) string {
	var b strings.Builder
	for len(line) > 0 {
		r, size := utf8.DecodeRuneInString(line)
		if size == 1 && r != '\t' && (r == utf8.RuneError || unicode.IsControl(r)) {
			fmt.Fprintf(&b, `\x%02x`, line[0])
		} else {
			b.WriteString(line[:size])
		}
		line = line[size:]
	}
	return plain.Escaped(b.String())
}

// answers are those of all nodes.
type answers []answer

// group is the nodes that have given one answer.
type group struct {
	answer
	nodes []string
}

// groups has the successes first, and among equals the larger group.
func (all answers) groups() (groups []group) {
	places := map[answer]int{}
	for _, a := range all {
		node := a.Node
		a.Node, a.TookMS = "", 0
		if _, known := places[a]; !known {
			places[a], groups = len(groups), append(groups, group{answer: a})
		}
		groups[places[a]].nodes = append(groups[places[a]].nodes, node)
	}
	slices.SortStableFunc(groups, func(a, b group) int {
		return cmp.Or(cmp.Compare(min(a.Code, 1), min(b.Code, 1)), cmp.Compare(len(b.nodes), len(a.nodes)))
	})
	return groups
}

// row is some lines about some nodes.
type row struct{ nodes, lines []string }

// folded has a row for each group. silent stands for a success without output.
func (all answers) folded(silent string) (rows []row) {
	for _, g := range all.groups() {
		lines := g.lines()
		if len(lines) == 0 {
			lines = []string{cmp.Or(plain.OneLine(g.File), g.Sum, silent)}
		}
		rows = append(rows, row{g.nodes, lines})
	}
	return rows
}

func (r row) label() string {
	label := plain.OneLine(nodeset.Fold(r.nodes))
	if len(r.nodes) > 1 {
		label += fmt.Sprintf(" (%d)", len(r.nodes))
	}
	return label
}

// widestLabel is how much of a line the nodes may take. A longer set gets its own line.
const widestLabel = 30

// layOut writes the nodes in one column and their lines in another. So no output can pose as another node's.
func layOut(rows []row) string {
	width := 0
	for _, r := range rows {
		if n := len(r.label()); n <= widestLabel {
			width = max(width, n)
		}
	}
	var b strings.Builder
	for _, r := range rows {
		label := r.label()
		if len(label) > width {
			b.WriteString(label + "\n")
			label = ""
		}
		for _, line := range r.lines {
			fmt.Fprintf(&b, "%-*s  %s\n", width, label, line)
			label = ""
		}
	}
	return b.String()
}

// show prints the answers as JSON or as these rows, and returns the worst exit code.
func (all answers) show(app *console.App, rows []row) error {
	return cmp.Or(app.ShowAsIs(all, func() string { return layOut(rows) }), all.worst())
}

func (all answers) worst() error {
	outcomes := remoteexec.Outcomes(lists.Map(all, func(a answer) remoteexec.Outcome { return a.Outcome }))
	failed := outcomes.Failed()
	if len(failed) == 0 {
		return nil
	}
	text := "did not succeed on " + plain.Line(nodeset.Fold(failed), 80)
	if len(failed) < len(all) {
		text += fmt.Sprintf(" (%d of %d nodes); to retry only on those nodes, use --on @failed", len(failed), len(all))
	}
	return exit.Errorf(exit.Code(outcomes.Code()), "%s", text)
}
