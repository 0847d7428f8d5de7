package configure

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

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
var headingLine = regexp.MustCompile(`^# (-{4,}) ([^\s"/]+\.hcl|"(?:[^"\\]|\\.)+")\s*$`)

// plainName is one that stands in a heading as it is.
var plainName = regexp.MustCompile(`^[^\s"/]+\.hcl$`)

func heading(dashes, name string) string {
	if !plainName.MatchString(name) {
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
			if m := headingLine.FindStringSubmatch(line); m != nil && len(m[1]) >= len(dashes) {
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
		m := headingLine.FindStringSubmatch(line)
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
