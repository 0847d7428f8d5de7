package corosync

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// token matches the next thing on a line: "name {", "name: value", "}" or a comment.
var token = model.Pattern(`^(?:([\w.-]+)\s*:?\s*\{|([\w.-]+)\s*:([^#{}]*)|(\})|#(.*))`)

// braceBelow matches a section whose brace stands on the next line.
var braceBelow = model.Pattern(`(?m)^([ \t]*\w+)([ \t]*\n\s*)\{`)

// parse reads the sections and options of a file into a tree.
func parse(file, text string) (*entry, error) {
	fail := func(line int, format string, args ...any) (*entry, error) {
		return nil, model.ErrorAt(policy.Pos{File: file, Line: line}, fmt.Errorf(format, args...))
	}
	open := []*entry{{}}
	var comments []string
	text = braceBelow().ReplaceAllString(strings.ReplaceAll(text, "\u00a0", " "), "$1 {$2")
	for i, rest := range strings.Split(text, "\n") {
		for rest = strings.TrimSpace(rest); rest != ""; {
			m := token().FindStringSubmatch(rest)
			switch inside := open[len(open)-1]; {
			case m == nil:
				return fail(i+1, `%q is not understood: corosync.conf has "NAME {", "NAME: VALUE" and "}"`, rest)
			case m[0][0] == '#':
				comments = append(comments, m[5])
			case m[4] != "" && len(open) == 1:
				return fail(i+1, `this "}" closes no section`)
			case m[4] != "":
				open, comments = open[:len(open)-1], nil
			default:
				e := &entry{name: strings.ToLower(m[1] + m[2]), value: strings.Trim(m[3], " \t\""), line: i + 1, comments: comments}
				inside.children, comments = append(inside.children, e), nil
				if m[1] != "" {
					open = append(open, e)
				}
			}
			rest = strings.TrimSpace(rest[len(m[0]):])
		}
	}
	if last := open[len(open)-1]; len(open) > 1 {
		return fail(last.line, "the section %q is not closed: is the file cut off?", last.name)
	}
	return open[0], nil
}
