package config

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	nodefile "github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// The command that reads a document appends to it the files that its file blocks name as their source, as
// attachment blocks. So the stored text says it all, and versions, drafts and backups need nothing else.

// maxHeredoc is the size of a template, and of an attachment as text. The parser's time grows with the square of it.
const maxHeredoc = 64 << 10

// Attach brings the attachments of a document up to date. One whose file does not exist stays as it is.
func Attach(doc Document, read func(source string) ([]byte, error)) (Document, error) {
	return AttachSources(doc, func(source string) (Attachment, error) {
		content, err := read(source)
		return Attachment{Content: content}, err
	})
}

// Attachment is the source of a file block: a file or a directory.
type Attachment struct {
	Content   []byte
	Directory bool
	Entries   []nodefile.Entry
}

// AttachSources is [Attach] for sources that may be directories.
func AttachSources(doc Document, read func(source string) (Attachment, error)) (Document, error) {
	doc.Text = normalizeLines(doc.Text)
	if !bytes.Contains(doc.Text, []byte("source")) {
		return doc, nil
	}
	var sources []string
	for _, b := range topBlocks(doc, "file") {
		if a := b.Body.Attributes["source"]; a != nil && constant(a.Expr) != "" && !slices.Contains(sources, constant(a.Expr)) {
			sources = append(sources, constant(a.Expr))
		}
	}
	for _, source := range sources {
		content, err := read(source)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return doc, err
		}
		doc = withAttachment(doc, source, content)
	}
	return doc, nil
}

// WithContent gives the file at a path another content. source is the file that it was read from, if any.
func WithContent(set Set, path string, content []byte) (_ Set, source string, err error) {
	label := path
	dec, _ := Decode(set, Options{NoLints: true})
	if i := slices.IndexFunc(dec.Files, func(f File) bool { return f.Path == path }); i >= 0 {
		if label = dec.Files[i].Name; dec.Files[i].Directory {
			return set, "", fmt.Errorf("%s is a directory: fetch it with 'crm get -r', update the source, and apply the document", path)
		}
	}
	for _, doc := range set.Documents {
		for _, b := range topBlocks(doc, "file") {
			if b.Labels[0] != label {
				continue
			}
			template, inline := b.Body.Attributes["template"], b.Body.Attributes["content"]
			if template != nil && constant(template.Expr) != "false" || inline != nil && constant(inline.Expr) == "" {
				return set, "", fmt.Errorf("%s is generated from a template: change the template in %s", label, doc.Name)
			}
			if inline == nil {
				source = constant(b.Body.Attributes["source"].Expr)
				return set.With(withAttachment(doc, source, Attachment{Content: content})), source, nil
			}
			text, ok := textExpression(content)
			if !ok {
				return set, "", fmt.Errorf("the new content is too long or is not text: fetch the file with 'crm get', and specify it as the source in %s", doc.Name)
			}
			return set.With(replaceRange(doc, inline.Expr.Range(), text)), "", nil
		}
	}
	return set, "", fmt.Errorf("%w: %s", ErrNoObject, label)
}

// topBlocks are those of a type that have one label. A document that cannot be read has none; decoding it says why.
func topBlocks(doc Document, typ string) hclsyntax.Blocks {
	if _, why := checkLimits(doc.Text, doc.Name); why != "" {
		return nil
	}
	f, diags := hclsyntax.ParseConfig(doc.Text, doc.Name, hcl.InitialPos)
	if diags.HasErrors() {
		return nil
	}
	return slices.DeleteFunc(f.Body.(*hclsyntax.Body).Blocks, func(b *hclsyntax.Block) bool { return b.Type != typ || len(b.Labels) != 1 })
}

// constant is the text of an expression that needs no variable, or "".
func constant(e hcl.Expression) string {
	v, _ := new(decoder).value(e, nil)
	if text, err := convert.Convert(v, cty.String); err == nil && text.IsKnown() && !text.IsNull() {
		return text.AsString()
	}
	return ""
}

func withAttachment(doc Document, source string, content Attachment) Document {
	for _, b := range topBlocks(doc, "attachment") {
		if b.Labels[0] == source {
			return replaceRange(doc, b.Range(), attachmentText(source, content))
		}
	}
	doc.Text = slices.Concat(doc.Text, []byte("\n"+attachmentText(source, content)+"\n"))
	return doc
}

func replaceRange(doc Document, rng hcl.Range, text string) Document {
	doc.Text = slices.Concat(doc.Text[:rng.Start.Byte], []byte(text), doc.Text[rng.End.Byte:])
	return doc
}

func attachmentText(source string, a Attachment) string {
	if !a.Directory {
		return fmt.Sprintf("attachment %s {\n  %s\n}", quoted(source), contentArgument(a.Content))
	}
	entries := lists.Map(a.Entries, func(e nodefile.Entry) string {
		label := escapeTemplate(strconv.Quote(e.Name)) // quoted would normalize Unicode, and thus rename the file
		return fmt.Sprintf("  entry %s {\n    mode = \"%04o\"\n\n    %s\n  }\n", label, e.Mode, contentArgument(e.Content))
	})
	return fmt.Sprintf("attachment %s {\n  directory = true\n%s}", quoted(source), strings.Join(entries, ""))
}

var escapeTemplate = strings.NewReplacer("${", "$${", "%{", "%%{").Replace

func contentArgument(content []byte) string {
	if text, ok := textExpression(content); ok {
		return "text = " + text
	}
	return `base64 = "` + base64.StdEncoding.EncodeToString(content) + `"`
}

// textExpression writes a content for people, if that gives back the very same bytes and survives an editor.
func textExpression(content []byte) (string, bool) {
	text := string(content)
	if len(text) > maxHeredoc || plain.Text(text) != text {
		return "", false
	}
	expr := quoted(text)
	if strings.HasSuffix(text, "\n") {
		expr = heredoc(escapeTemplate(text))
	}
	e, err := parseTemplate([]byte(expr))
	if err != nil {
		return "", false
	}
	return expr, constant(e) == text
}

// attached is the content of the attachment, in the same document, that a source names.
func (d *decoder) attached(source hcl.Expression) (Attachment, bool) {
	name, at := constant(source), source.Range()
	i := slices.IndexFunc(d.instances, func(in instance) bool {
		return in.Type == "attachment" && in.name == name && in.head().Filename == at.Filename
	})
	switch {
	case name == "":
		d.errorf(at, syntax.WrongValue, "Wrong value", "source must be the name of a file in this document's directory, without variables")
	case i < 0:
		d.errorf(at, syntax.WrongReference, "No such file", "there is no file %q in this document's directory", name)
	default:
		return d.attachment(d.block(d.instances[i].Block, d.base))
	}
	return Attachment{}, false
}

func (d *decoder) attachment(b *block) (a Attachment, ok bool) {
	entries := b.blocks("entry")
	if a.Directory = b.isTrue("directory") || len(entries) > 0; !a.Directory {
		a.Content, ok = d.attachedContent(b)
		return a, ok
	}
	b.done()
	for _, entry := range entries {
		e := nodefile.Entry{Name: strings.Join(entry.Labels, "/"), Mode: cmp.Or(entry.fileMode("mode"), 0o644)}
		if e.Content, ok = d.attachedContent(entry); !ok {
			return a, false
		}
		a.Entries = append(a.Entries, e)
	}
	slices.SortFunc(a.Entries, func(x, y nodefile.Entry) int { return cmp.Compare(x.Name, y.Name) })
	return a, true
}

// attachedContent reads a content. It is no value of the language, whose values are smaller.
func (d *decoder) attachedContent(b *block) ([]byte, bool) {
	text, encoded := b.attr("text"), b.attr("base64")
	if b.done(); (text == nil) != (encoded == nil) {
		if v, _ := cmp.Or(text, encoded).Expr.Value(nil); v.Type() == cty.String && v.IsKnown() && !v.IsNull() {
			if text != nil {
				return []byte(v.AsString()), true
			}
			if content, err := base64.StdEncoding.DecodeString(v.AsString()); err == nil {
				return content, true
			}
		}
	}
	d.errorf(b.head(), syntax.WrongValue, "Wrong attachment", "an attachment needs either text (with ${ escaped as $${) or base64; to use source files, apply the document from their directory")
	return nil, false
}
