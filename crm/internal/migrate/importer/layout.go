package importer

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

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
