package configure

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

func isBackup(text string) bool {
	rest, object := strings.CutPrefix(strings.TrimSpace(text), "{")
	return object && strings.HasPrefix(strings.TrimSpace(rest), `"holdfast-backup"`)
}

// ReadDocuments reads configuration files; folders stand for their *.hcl files,
// "-" for standard input.
func ReadDocuments(a *console.App, paths []string) ([]config.Document, error) {
	return documentsIn(a, paths, nil)
}

// documentsIn is readDocuments with the texts of some paths read already.
func documentsIn(a *console.App, paths []string, texts map[string][]byte) ([]config.Document, error) {
	var docs []config.Document
	a.Origins = map[string]string{}
	for _, path := range paths {
		found, err := readPath(a, path, texts)
		if err != nil {
			return nil, err
		}
		if a.As != "" && (len(paths)*len(found) != 1 || filepath.Base(a.As) != a.As) {
			return nil, exit.Errorf(exit.Usage, "--as takes a document name without a directory, and requires a single file that contains a single document")
		}
		for _, d := range found {
			if isBackup(string(d.Text)) {
				return nil, exit.Errorf(exit.Data, "%s is a backup; restore it with: crm cluster restore %[1]s", path)
			}
			if format := importer.Recognize(d.Text); format.Foreign() {
				return nil, exit.Errorf(exit.Data, "%s looks like %s; translate it first: crm import %[1]s > cluster.hcl", path, format)
			}
			if slices.ContainsFunc(docs, func(o config.Document) bool { return o.Name == d.Name }) {
				return nil, exit.Errorf(exit.Usage, "two of the files are named %s, but document names must be unique", d.Name)
			}
			a.Origins[d.Name] = cmp.Or(a.Origins[d.Name], path)
			if d, err = attach(d, a.Origins[d.Name]); err != nil {
				return nil, err
			}
			docs = append(docs, d)
		}
	}
	return docs, nil
}

func readPath(a *console.App, path string, texts map[string][]byte) ([]config.Document, error) {
	name := cmp.Or(a.As, filepath.Base(path))
	if path == "-" {
		name = cmp.Or(a.As, inputName)
	}
	if text, ok := texts[path]; ok {
		return documentsOf(name, text), nil
	}
	if info, err := os.Stat(path); path == "-" || err != nil || !info.IsDir() {
		text, err := a.ReadInput(path)
		return documentsOf(name, console.AsWritten(text)), err
	}
	files, err := filepath.Glob(filepath.Join(path, "*.hcl"))
	if err != nil || len(files) == 0 {
		return nil, exit.Errorf(exit.NoInput, "the directory %s has no .hcl files", path)
	}
	var docs []config.Document
	for _, f := range files {
		text, err := console.ReadFile(f)
		if err != nil {
			return nil, err
		}
		docs = append(docs, config.Document{Name: cmp.Or(a.As, filepath.Base(f)), Text: console.AsWritten(text)})
		a.Origins[docs[len(docs)-1].Name] = f
	}
	return docs, nil
}

// documentsOf are the documents that 'configure save' put into a file, or the file itself as
// one document. A heading that only says the file's own name is a comment in it.
func documentsOf(name string, text []byte) []config.Document {
	docs, several := splitDocuments(string(text))
	if !several || len(docs) == 1 && docs[0].Name == name {
		return []config.Document{{Name: name, Text: text}}
	}
	return docs
}

// notEmpty refuses an empty file, as a failed download leaves one: it would remove all that its
// document holds. A document that is empty already may stay so.
func notEmpty(a *console.App, set config.Set, docs []config.Document) error {
	for _, d := range docs {
		old, known := set.Document(d.Name)
		if blank := len(bytes.TrimSpace(d.Text)) == 0; blank && !a.Force && (!known || len(bytes.TrimSpace(old.Text)) > 0) {
			return exit.Refuse(exit.Data, clicodes.EmptyDocument, "%s is empty, and would remove all objects in the document of that name: use 'crm configure delete', or --force", d.Name)
		}
	}
	return nil
}

// unmasked refuses a text with the mask that 'show obscure:' and 'crm report' print for a password:
// it would become the password. A configuration that has such a value already may keep it.
func unmasked(set config.Set, text []byte) error {
	mask := []byte(`"` + secretive.Hidden + `"`)
	at := bytes.Index(text, mask)
	if at < 0 || slices.ContainsFunc(set.Documents, func(d config.Document) bool { return bytes.Contains(d.Text, mask) }) {
		return nil
	}
	line, _, _ := bytes.Cut(text[bytes.LastIndexByte(text[:at], '\n')+1:at], []byte("="))
	return exit.Refuse(exit.Data, clicodes.MaskedSecret, "the value of %s is the placeholder %s, which hides a password in reports and in 'show obscure:'; replace it with the real value", bytes.TrimSpace(line), mask)
}

// Several documents in one file, as 'configure save' writes and an editor gets them: each
// stands below its name.
//
//	# ---- web.hcl
//	resource "vip" "ip" { … }
//
//	# ---- db.hcl
//
// The first line tells how the headings of the file look. If a document has a line like that
// itself, the headings get more dashes than it.

// headingLine is a heading: its dashes and a name, which is quoted where it would not be told
// from a comment such as "# ---- Databases" or "# ---- nginx.conf".
var headingLine = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^# (-{4,}) ([^\s"/]+\.hcl|"(?:[^"\\]|\\.)+")\s*$`) })

// plainName is one that stands in a heading as it is.
var plainName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[^\s"/]+\.hcl$`) })

func heading(dashes, name string) string {
	if !plainName().MatchString(name) {
		name = strconv.Quote(name)
	}
	return "# " + dashes + " " + name + "\n"
}

// JoinDocuments writes documents below their headings. An end of line is added where a
// document has none at its end.
func JoinDocuments(docs []config.Document) string {
	dashes := "----"
	for _, d := range docs {
		for line := range strings.Lines(string(d.Text)) {
			if m := headingLine().FindStringSubmatch(line); m != nil && len(m[1]) >= len(dashes) {
				dashes = m[1] + "-"
			}
		}
	}
	var b strings.Builder
	for i, d := range docs {
		if i > 0 {
			b.WriteByte('\n')
		}
		b.WriteString(heading(dashes, d.Name) + console.WithEnd(string(d.Text)))
	}
	return b.String()
}

// splitDocuments finds the documents of a file that begins with a heading; any other file is
// none of these.
func splitDocuments(text string) (docs []config.Document, ok bool) {
	dashes, body := "", ""
	end := func(last bool) {
		if len(docs) > 0 {
			if !last { // the empty line before the next heading
				body = strings.TrimSuffix(strings.TrimSuffix(body, "\n"), "\r")
			}
			docs[len(docs)-1].Text = []byte(body)
		}
		body = ""
	}
	for line := range strings.Lines(text) {
		m := headingLine().FindStringSubmatch(line)
		switch {
		case m != nil && (dashes == "" || m[1] == dashes):
			end(false)
			dashes = m[1]
			name := m[2]
			if unquoted, err := strconv.Unquote(name); err == nil {
				name = unquoted
			}
			docs = append(docs, config.Document{Name: name})
		case dashes == "" && strings.TrimSpace(line) != "":
			return nil, false
		default:
			body += line
		}
	}
	end(true)
	return docs, len(docs) > 0
}
