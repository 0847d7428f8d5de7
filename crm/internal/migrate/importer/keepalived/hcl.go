package keepalived

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/holdfast-ha/holdfast/crm/config/hclformat"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// block is a block of HCL.
type block struct {
	head      string
	comments  []string
	arguments []argument
	blocks    []*block
}

type argument struct {
	name, value string // the value is HCL
	text        string // the value as an agent or a check gets it
	comments    []string
}

func newBlock(kind string, labels ...string) *block {
	b := &block{head: kind}
	for _, label := range labels {
		b.head += " " + hclformat.Quote(label)
	}
	return b
}

// takeComments moves the comments of statements, and of all in them, to the caller. Whatever is
// made of an inner statement must therefore take its comments first.
func takeComments(from ...*statement) (comments []string) {
	for _, s := range from {
		if s != nil {
			s.walk(func(inner *statement) { comments, inner.comments = append(comments, inner.comments...), nil })
		}
	}
	return comments
}

// set adds an argument that is no text, with the comments of the statements that it came from.
func (b *block) set(name string, value any, from ...*statement) {
	b.arguments = append(b.arguments, argument{name, fmt.Sprint(value), fmt.Sprint(value), takeComments(from...)})
}

// setText adds an argument unless the text is empty.
func (b *block) setText(name, text string, from ...*statement) {
	if text != "" {
		b.arguments = append(b.arguments, argument{name, hclformat.Quote(text), text, takeComments(from...)})
	}
}

// requireNothing lets a group or resource run without fencing and quorum, as it did under keepalived.
func (b *block) requireNothing() { b.setText("requires", "nothing") }

// withEmpty adds an empty text for each of the arguments that a block lacks.
func (b *block) withEmpty(names ...string) {
	for _, name := range names {
		if b.values()[name] == "" {
			b.arguments = append(b.arguments, argument{name: name, value: `""`})
		}
	}
}

// setList adds a list of texts unless it is empty.
func (b *block) setList(name string, texts []string, from ...*statement) {
	quoted := lists.Map(texts, hclformat.Quote)
	if len(texts) > 0 {
		b.arguments = append(b.arguments, argument{name, "[" + strings.Join(quoted, ", ") + "]", strings.Join(texts, ","), takeComments(from...)})
	}
}

func (b *block) add(inner ...*block) { b.blocks = append(b.blocks, inner...) }

// values are the arguments as an agent or a check gets them.
func (b *block) values() map[string]string {
	values := map[string]string{}
	for _, a := range b.arguments {
		values[a.name] = a.text
	}
	return values
}

func (b *block) fitsOneLine() bool {
	return len(b.blocks) == 0 && len(b.arguments) <= 1 && !slices.ContainsFunc(b.arguments, func(a argument) bool {
		return len(a.comments) > 0 || strings.Contains(a.value, "\n")
	})
}

func writeComments(out *strings.Builder, comments []string) {
	for _, c := range comments {
		out.WriteString("#" + c + "\n")
	}
}

func (b *block) write(out *strings.Builder) {
	writeComments(out, b.comments)
	out.WriteString(b.head + " {")
	end := "\n"
	if b.fitsOneLine() {
		end = ""
	}
	out.WriteString(end)
	for _, a := range b.arguments {
		writeComments(out, a.comments)
		out.WriteString(a.name + " = " + a.value + end)
	}
	for i, inner := range b.blocks {
		if i > 0 && !(inner.fitsOneLine() && b.blocks[i-1].fitsOneLine()) || i == 0 && len(b.arguments) > 0 && !inner.fitsOneLine() {
			out.WriteString("\n")
		}
		inner.write(out)
	}
	out.WriteString("}\n")
}

// document writes the objects in the order of their statements. Comments that no object has
// taken stand where their statement stood.
func (t *translator) document() []byte {
	var out strings.Builder
	for _, s := range t.top {
		if comments := takeComments(s); len(comments) > 0 {
			writeComments(&out, comments)
			out.WriteString("\n")
		}
		for _, b := range t.output[s] {
			b.write(&out)
			out.WriteString("\n")
		}
	}
	return hclwrite.Format([]byte(strings.TrimSuffix(out.String(), "\n")))
}
