package callback

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// block is one titled part of a status as text. Its lines are indented already.
type block struct {
	title string
	lines []string
}

func (b *block) item(depth int, format string, values ...any) {
	b.lines = append(b.lines, strings.Repeat("  ", depth)+"* "+printable(format, values...))
}

// text is the block, or nothing if it has no lines.
func (b block) text(titled bool) string {
	switch {
	case len(b.lines) == 0:
		return ""
	case titled:
		return b.title + ":\n" + b.text(false)
	}
	return strings.Join(b.lines, "\n") + "\n"
}

// resourceLine matches "  * web (holdfast:process): ", where Pacemaker has tabs that scripts cut at.
var resourceLine = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(\s*\* \S+) (\(\S+\):) `) })

// rendered is a view as the blocks that package render makes of it.
func rendered(v render.View, o render.Options) []block {
	v.Summary, o.NoHeaders = nil, false
	var text strings.Builder
	_ = render.Status(&text, v, o) // a builder takes everything
	var blocks []block
	for part := range strings.SplitSeq(strings.TrimSpace(text.String()), "\n\n") {
		lines := strings.Split(part, "\n")
		for i := range lines {
			lines[i] = resourceLine().ReplaceAllString(lines[i], "$1\t$2\t ")
		}
		blocks = append(blocks, block{strings.TrimSuffix(lines[0], ":"), lines[1:]})
	}
	return blocks
}

// text is the status as crm_mon prints it.
func (d display) text(v snapshot) string {
	blocks := []block{d.summary(v.Status)}
	v.Status = d.narrow(v.Status)
	var last []block // failures and fencings
	for _, b := range rendered(v.View(), d.options) {
		switch isResources := strings.HasSuffix(b.title, " Resources"); {
		case b.title == "Node List" && d.sections["nodes"], isResources && d.sections["resources"]:
			blocks = append(blocks, b)
		case b.title != "Node List" && !isResources:
			last = append(last, b)
		}
	}
	bans := block{title: "Negative Location Constraints"}
	for _, l := range d.bans(v) {
		bans.item(1, "%s\tprevents %s from running on %s", l.ID, l.Resource, l.Node)
	}
	var parts []string
	for _, b := range slices.Concat(blocks, []block{d.attributes(v.Status), d.history(v)}, last, []block{ticketsBlock(v.Status), bans}) {
		if len(b.lines) > 0 {
			parts = append(parts, b.text(!d.options.NoHeaders))
		}
	}
	return strings.Join(parts, "\n")
}

func (d display) summary(st *api.Status) block {
	b := block{title: "Cluster Summary"}
	if d.sections["stack"] {
		b.item(1, "Stack: %s", stack)
	}
	if d.sections["dc"] {
		dc := "NONE"
		if st.Cluster.Leader != "" {
			dc = st.Cluster.Leader + " (version " + st.Version + ")"
		}
		b.item(1, "Current DC: %s - partition %s quorum", dc, map[bool]string{true: "with", false: "WITHOUT"}[st.Cluster.Quorum])
	}
	if d.sections["times"] {
		b.item(1, "Last updated: %s", clock(st.Time))
		if user, origin := author(st); !st.Config.At.IsZero() {
			b.item(1, "Last change:  %s by %s via crm on %s", clock(st.Config.At), user, origin)
		}
	}
	if d.sections["counts"] {
		b.item(1, "%s configured", plain.Count(len(st.Nodes), "node"))
		b.item(1, "%s configured%s", plain.Count(len(st.Placement), "resource instance"), heldBack(st))
	}
	if d.sections["maint-mode"] && st.Options.Maintenance {
		b.lines = append(b.lines, "", "              *** Resource management is DISABLED ***", "  The cluster will not attempt to start, stop or recover services")
	} else if d.sections["maint-mode"] && st.Options.StopAll {
		b.lines = append(b.lines, "", "    *** Resource management is DISABLED ***", "  The cluster will keep all resources stopped")
	}
	return b
}

// author tells who made the last change of the configuration, and on which node.
func author(st *api.Status) (user, origin string) {
	user, origin, _ = strings.Cut(st.Config.Author, "@")
	return user, origin
}

func heldBack(st *api.Status) string {
	var parts []string
	disabled, blocked := countInstances(st)
	if disabled > 0 {
		parts = append(parts, fmt.Sprintf("%d DISABLED", disabled))
	}
	if blocked > 0 {
		parts = append(parts, fmt.Sprintf("%d BLOCKED from further action due to failure", blocked))
	}
	if parts == nil {
		return ""
	}
	return " (" + strings.Join(parts, ", ") + ")"
}

func (d display) attributes(st *api.Status) block {
	b := block{title: "Node Attributes"}
	for _, n := range st.Nodes {
		if d.sections["attributes"] && len(n.Attributes) > 0 {
			b.item(1, "Node: %s:", n.Name)
			for _, name := range slices.Sorted(maps.Keys(n.Attributes)) {
				b.item(2, "%-32s\t: %-10s", name, n.Attributes[name])
			}
		}
	}
	return b
}

func (d display) history(v snapshot) block {
	b := block{title: "Migration Summary"}
	if d.sections["operations"] {
		b.title = "Operations"
	} else if !d.sections["failcounts"] {
		return b
	}
	for _, n := range v.Nodes {
		for i, h := range d.histories(v, n) {
			if i == 0 {
				b.item(1, "Node: %s:", n.Name)
			}
			text := fmt.Sprintf("%s: migration-threshold=%d", h.id, h.threshold)
			if h.failCount > 0 {
				text += fmt.Sprintf(" fail-count=%d last-failure='%s'", h.failCount, clock(h.lastFailure))
			}
			b.item(2, "%s%s", text, strings.Repeat(":", digit(len(h.operations) > 0)))
			for _, op := range h.operations {
				b.item(3, "%s", d.operation(op))
			}
		}
	}
	return b
}

func (d display) operation(op policy.OpRecord) string {
	details := ""
	if op.IntervalMS > 0 {
		details = fmt.Sprintf(` interval="%dms"`, op.IntervalMS)
	}
	if d.timing {
		details += fmt.Sprintf(` last-rc-change="%s" exec-time="%dms" queue-time="%dms" rc=%d (%s)`,
			clock(time.Unix(op.LastChange, 0)), op.ExecMS, op.QueueMS, op.RC, render.ResultText(op.RC))
	}
	return strings.TrimSuffix(fmt.Sprintf("(%d) %s:%s", op.CallID, taskOf(op), details), ":")
}

// resourceLines is the list of all resources for which keep holds, without its title.
func resourceLines(st *api.Status, d display, keep func(policy.Resource) bool) []string {
	st = d.narrow(st)
	st.Shape.Resources = kept(st.Shape.Resources, keep)
	for _, b := range rendered(st.View(), d.options) {
		if strings.HasSuffix(b.title, " Resources") && !slices.Contains(b.lines, "  * No resources") {
			return b.lines
		}
	}
	return nil
}
