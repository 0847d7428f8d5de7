package render

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Measures of the drawing, in pixels.
const (
	boxHeight  = 34.0
	boxSpace   = 10.0 // between two boxes of a column
	bendSpace  = 9.0  // for an arrow that passes a column
	dot        = 8.0  // an event that runs nothing
	gapBetween = 36.0 // between columns
	letter     = 6.6  // the mean width of a letter
	margin     = 16.0
)

// SVG draws the graph of a plan: time runs from left to right, and an arrow leads to what
// waits. Fencing is red, stops are orange, starts are green, and events that run nothing
// are dots. A box's tooltip says why it is there. Equal plans give equal text.
func SVG(w io.Writer, plan *policy.Plan) error {
	columns := layers(plan, func(a *policy.Action) float64 { return boxSize(a) + boxSpace }, bendSpace)
	left, width := make([]float64, len(columns)), make([]float64, len(columns))
	x, top, bottom := margin, 0.0, boxHeight
	for i, column := range columns {
		for _, b := range column {
			if b.action != nil {
				width[i] = max(width[i], boxWidth(b.action))
			}
			top, bottom = min(top, b.y-b.height/2), max(bottom, b.y+b.height/2)
		}
		left[i] = x
		x += width[i] + gapBetween
	}
	wide, high := max(x-gapBetween+margin, 200), bottom-top+2*margin
	var out strings.Builder
	fmt.Fprintf(&out, `<svg xmlns="http://www.w3.org/2000/svg" width="%.0f" height="%.0f" viewBox="0 %.0f %.0f %.0f" font-family="sans-serif" font-size="11">
<defs><marker id="tip" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="7" markerHeight="7" orient="auto"><path d="M0 0L8 4L0 8z" fill="#667"/></marker></defs>
<rect y="%.0f" width="100%%" height="100%%" fill="white"/>
`, wide, high, top-margin, wide, high, top-margin)
	if len(columns) == 0 {
		fmt.Fprintf(&out, `<text x="%.0f" y="20">nothing to do</text>`+"\n", margin)
	}
	for i, column := range columns {
		for _, b := range column {
			if b.action != nil {
				drawArrows(&out, b, left, width)
			}
		}
		for _, b := range column {
			if b.action != nil {
				drawBox(&out, b, left[i])
			}
		}
	}
	out.WriteString("</svg>\n")
	_, err := io.WriteString(w, out.String())
	return err
}

func boxSize(a *policy.Action) float64 {
	if a.Kind == policy.PseudoAction {
		return dot
	}
	return boxHeight
}

func boxWidth(a *policy.Action) float64 {
	if a.Kind == policy.PseudoAction {
		return dot
	}
	return 14 + letter*float64(max(utf8.RuneCountInString(ActionText(*a)), utf8.RuneCountInString(a.Node)))
}

// drawArrows follows each arrow of an action through its bends.
func drawArrows(out *strings.Builder, b *box, left, width []float64) {
	for _, next := range b.to {
		x, y := left[b.column]+boxWidth(b.action), b.y
		fmt.Fprintf(out, `<path fill="none" stroke="#99a" marker-end="url(#tip)" d="M%.0f %.1f`, x, y)
		x = left[b.column] + width[b.column]
		fmt.Fprintf(out, "H%.0f", x)
		for {
			to := left[next.column]
			bend := (to - x) / 2
			fmt.Fprintf(out, "C%.0f %.1f %.0f %.1f %.0f %.1f", x+bend, y, to-bend, next.y, to, next.y)
			if next.action != nil {
				break
			}
			x, y = to+width[next.column], next.y
			fmt.Fprintf(out, "H%.0f", x)
			next = next.to[0]
		}
		out.WriteString("\"/>\n")
	}
}

func drawBox(out *strings.Builder, b *box, x float64) {
	a := b.action
	if a.Kind == policy.PseudoAction {
		fmt.Fprintf(out, `<circle cx="%.0f" cy="%.1f" r="%.0f" fill="#99a"><title>%s</title></circle>`+"\n", x+dot/2, b.y, dot/2, plain.XML(a.ID))
		return
	}
	fill, line := colors(a)
	fmt.Fprintf(out, `<g><title>%s</title><rect x="%.0f" y="%.1f" width="%.0f" height="%.0f" rx="4" fill="%s" stroke="%s"/>`,
		plain.XML(a.ID+"\n"+why(a.Reasons)), x, b.y-boxHeight/2, boxWidth(a), boxHeight, fill, line)
	first := b.y - 3
	if a.Node == "" {
		first = b.y + 4
	}
	fmt.Fprintf(out, `<text x="%.0f" y="%.1f">%s</text>`, x+7, first, plain.XML(ActionText(*a)))
	if a.Node != "" {
		fmt.Fprintf(out, `<text x="%.0f" y="%.1f" fill="#556">%s</text>`, x+7, b.y+11, plain.XML(a.Node))
	}
	out.WriteString("</g>\n")
}

// colors are those of a box and its border.
func colors(a *policy.Action) (fill, line string) {
	if a.Kind == policy.FenceAction || a.Kind == policy.NodeAction {
		return "#fbd5d5", "#c33"
	}
	switch a.Task {
	case policy.TaskStop, policy.TaskDemote:
		return "#fde6c8", "#d80"
	case policy.TaskStart, policy.TaskPromote:
		return "#d6f2d6", "#3a3"
	case policy.TaskMigrateTo, policy.TaskMigrateFrom, policy.TaskReload:
		return "#e6dcf8", "#85c"
	}
	return "#e4eefb", "#8ac"
}

// Dot writes the graph of a plan in Graphviz's language: a box for each action,
// an arrow to what waits for it. Fencing is red, events that run nothing are
// dotted. Equal plans give equal text.
func Dot(w io.Writer, plan *policy.Plan) error {
	var b strings.Builder
	b.WriteString("digraph plan {\n  rankdir=LR;\n  node [shape=box];\n")
	actions := slices.Clone(plan.Actions)
	slices.SortFunc(actions, func(x, y policy.Action) int { return strings.Compare(x.ID, y.ID) })
	for _, a := range actions {
		label := ActionText(a)
		if a.Node != "" {
			label += "\n" + a.Node
		}
		style := ""
		switch a.Kind {
		case policy.FenceAction:
			style = ", color=red"
		case policy.PseudoAction:
			style = ", style=dotted"
		}
		fmt.Fprintf(&b, "  %s [label=%s%s];\n", strconv.Quote(a.ID), strconv.Quote(label), style)
	}
	for _, a := range actions {
		after := slices.Clone(a.After)
		slices.Sort(after)
		for _, id := range slices.Compact(after) {
			fmt.Fprintf(&b, "  %s -> %s;\n", strconv.Quote(id), strconv.Quote(a.ID))
		}
	}
	b.WriteString("}\n")
	_, err := io.WriteString(w, b.String())
	return err
}
