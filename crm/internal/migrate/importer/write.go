package importer

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sort"
	"strings"
	"unicode"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/config/hclformat"
	"github.com/holdfast-ha/holdfast/crm/internal/language/limits"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// documentName names the result while it is checked.
const documentName = "cluster.hcl"

// write encodes a cluster, and checks the text by decoding it again.
func write(c *model.Cluster, opt Options, reorder bool) *Result {
	want := c.Decoded()
	encode := config.Encode
	if opt.PreserveIDs {
		encode = config.EncodeWithIDs
	}
	text := encode(want, documentName).Text
	if opt.Agents != nil {
		text = askAgents(text, c, opt.Agents)
	}
	if reorder {
		// Constraints that are folded into a resource move with it, which can change their order.
		if r := check(inSourceOrder(text, c), c, want); !r.Altered {
			return r
		}
	}
	return check(text, c, want)
}

func decode(text []byte, catalog config.AgentCatalog) (*config.Decoded, config.Diagnostics) {
	d, found := config.Decode(config.NewSet(config.Document{Name: documentName, Text: text}), config.Options{NoLints: true, Agents: catalog})
	for _, f := range limits.Of(d.Policy, 1).Excess(limits.Size{}) {
		found = append(found, config.Diagnose(limits.Title, f))
	}
	return d, found
}

// entriesFor indexes a text if there are diagnostics to place in it. Without entries they have no source line.
func entriesFor(text []byte, found config.Diagnostics) []hclindex.Entry {
	if len(found) == 0 {
		return nil
	}
	entries, _ := hclindex.Of(text)
	return entries
}

func check(text []byte, c *model.Cluster, want *config.Decoded) *Result {
	r := &Result{Text: withComments(text, c), Remarks: sorted(c.Remarks)}
	var found config.Diagnostics
	r.Decoded, found = decode(r.Text, nil)
	r.Invalid = found.HasErrors()
	r.Altered = !r.Invalid && !reflect.DeepEqual(config.Canonical(want.Policy), config.Canonical(r.Decoded.Policy))
	if r.Invalid {
		found = found.Errors()
	} else {
		found = withRefusals(found, r.Decoded.Policy)
	}
	entries := entriesFor(r.Text, found)
	for _, d := range found {
		e := entryAt(entries, d)
		explained := d.Code == syntax.AgentNotChecked && slices.ContainsFunc(r.Remarks, func(o Remark) bool { return o.Object == e.Name })
		refused := d.Code == syntax.UnknownName && e.Block != nil && classOf(e) == "constraint" && !r.Invalid // withRefusals reports it
		if !explained && !refused {
			r.Findings = append(r.Findings, finding(c, e, d))
		}
	}
	r.Findings = sorted(r.Findings)
	return r
}

// finding places a diagnostic of the HCL at the source of its object.
func finding(c *model.Cluster, e hclindex.Entry, d config.Diagnostic) Remark {
	r := Remark{Pos: originOf(c, e.Key).Pos, Text: "Warning: " + d.Title + ": " + d.Text, Cause: d.Text}
	if e.Block != nil {
		r.Object = e.Name
	}
	if d.Severity == config.Error {
		r.Text = "Error: " + d.Title + ": " + d.Text
	}
	if last, ok := c.DefinedAt(e.Key); ok && d.Code == syntax.DuplicateName {
		r.Pos, r.Text = last, "Error: this name is already defined at "+r.Pos.String()
	}
	return r
}

// entryAt is the innermost object around a diagnostic.
func entryAt(entries []hclindex.Entry, d config.Diagnostic) hclindex.Entry {
	after := sort.Search(len(entries), func(i int) bool { return entries[i].Range.Start.Line > d.Start.Line })
	for _, e := range slices.Backward(entries[:after]) {
		if d.Start.Line <= e.Range.End.Line {
			return e
		}
	}
	return hclindex.Entry{}
}

// askAgents compares parameters with the metadata of the agents on this machine.
// Pacemaker passes on parameters that an agent does not declare, and agents do read
// some. Such a resource gets a literal label, so that it is accepted as it ran.
func askAgents(text []byte, c *model.Cluster, catalog config.AgentCatalog) []byte {
	_, found := decode(text, catalog)
	entries := entriesFor(text, found.Errors())
	var edits []hclindex.Edit
	for _, d := range found.Errors() {
		e := entryAt(entries, d)
		if e.Block == nil || len(e.Block.Labels) != 2 {
			continue
		}
		c.At = originOf(c, e.Key).Pos
		label := e.Block.Labels[0]
		installed := strings.ContainsAny(label, ":@") || strings.HasPrefix(label, "fence_")
		switch {
		case d.Code == syntax.UnknownParameter && installed:
			edits = append(edits, hclindex.Replace(e.Block.LabelRanges[0], hclformat.Quote("literal:"+label)))
			c.Remark(e.Name, fmt.Sprintf("%s has no parameter %q, so its parameters are passed on unchecked; after correcting the parameter, write:", label, d.Object),
				fmt.Sprintf("%s %q %q { … }", e.Block.Type, label, e.Name))
		case d.Code == syntax.UnknownParameter, d.Code == syntax.MissingParameter && !remarked(c, e.Name, d.Object):
			c.Remark(e.Name, d.Text, "")
		}
	}
	return hclindex.Apply(text, edits)
}

// remarked reports whether a remark already proposes a line for a parameter.
func remarked(c *model.Cluster, object, param string) bool {
	return slices.ContainsFunc(c.Remarks, func(r Remark) bool { return r.Object == object && strings.HasPrefix(r.Write, param+" = ") })
}

// sorted orders remarks by their position, and drops repetitions.
func sorted(remarks []Remark) []Remark {
	remarks = slices.Clone(remarks)
	slices.SortStableFunc(remarks, func(a, b Remark) int { return cmp.Or(strings.Compare(a.Pos.File, b.Pos.File), a.Pos.Line-b.Pos.Line) })
	return slices.Compact(remarks)
}

// withRefusals adds what the policy engine would refuse. These are warnings here,
// because other documents may supply what is missing.
func withRefusals(found config.Diagnostics, cfg *policy.Config) config.Diagnostics {
	for _, p := range policy.Check(cfg) {
		if p.Error {
			found = append(found, config.Diagnostic{Severity: config.Warning, Title: "Not valid on its own", Text: p.Text, Start: config.Point{Line: p.Pos.Line}})
		}
	}
	return found
}

// inSourceOrder interleaves the top-level blocks as their objects were defined.
// Resources keep their order among themselves, and so do constraints, because
// that order decides ties.
func inSourceOrder(text []byte, c *model.Cluster) []byte {
	entries, err := hclindex.Of(text)
	if err != nil {
		return text
	}
	type block struct {
		sequence int
		text     []byte
	}
	var blocks []block
	latest := map[string]int{}
	for _, e := range entries {
		if !e.Top {
			continue
		}
		class := classOf(e)
		latest[class] = max(latest[class], originOf(c, e.Key).Sequence)
		blocks = append(blocks, block{latest[class], e.Range.SliceBytes(text)})
	}
	slices.SortStableFunc(blocks, func(a, b block) int { return a.sequence - b.sequence })
	var out []byte
	for _, b := range blocks {
		out = append(append(out, b.text...), "\n\n"...)
	}
	return out
}

func classOf(e hclindex.Entry) string {
	switch e.Block.Type {
	case "resource", "group", "clone", "bundle", "fence":
		return "resource"
	case "location", "colocation", "order", "ticket", "spread":
		return "constraint"
	case "defaults":
		return e.Key
	}
	return e.Block.Type
}

// withComments puts the source's comments above their objects. Those whose object
// has no block of its own come last.
func withComments(text []byte, c *model.Cluster) []byte {
	entries, err := hclindex.Of(text)
	if err != nil {
		return text
	}
	left := maps.Clone(c.Origins)
	var edits []hclindex.Edit
	for _, e := range entries {
		if o := left[e.Key]; o != nil {
			edits = append(edits, hclindex.Edit{From: e.Range.Start.Byte, To: e.Range.Start.Byte, Text: commentLines(o.Comments)})
			delete(left, e.Key)
		}
	}
	text = append(hclindex.Apply(text, edits), '\n')
	for _, o := range slices.SortedFunc(maps.Values(left), func(a, b *model.Origin) int { return a.Sequence - b.Sequence }) {
		text = append(text, commentLines(o.Comments)...)
	}
	return config.Format(append(text, commentLines(c.Pending)...))
}

func commentLines(comments []string) string {
	var b strings.Builder
	for _, comment := range comments {
		b.WriteString("#" + strings.TrimRight(strings.Map(printable, comment), " ") + "\n")
	}
	return b.String()
}

// printable replaces the characters that would end a comment or disturb a terminal.
func printable(c rune) rune {
	if unicode.In(c, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
		return ' '
	}
	return c
}
