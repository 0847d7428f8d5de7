package paste

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// prompt matches the prompts of shells, and those that guides make up.
const prompt = `[ \t]*(?:\([\w.-]+\) )?(?:` +
	`\[[^\]\n]+\] ?[#$%>] ?` + // [root@n1 ~]#   [ALL]#
	`|[\w.-]+[@:][\w.:~/-]*(?: [~/][\w./-]*)? ?[#$%>] ?` + // root@n1:~#   n1:/etc #   me@n1 ~ %
	`|(?:[\w.-]+ )?(?:~[\w./-]*|/)\]? ?[#$%] ?` + // n1 ~ #   ~]#
	`|[\w.-]+[#$%>] |(?:root|tux) ?[#$>] ?` + // sh-5.1#   n1>   root #
	`|[$%>❯] )`

const tool = `[ \t]*(?:sudo\s+)?(?:/usr/s?bin/)?(?:pcs|crm)(?:\s|$)`

var (
	shellPrompt = model.Pattern(`^` + prompt)
	crmshPrompt = model.Pattern(`^[ \t]*crm\([^)\n]*\)(?:\w+[ /])?(\w*) ?#[ \t]*`)

	// rootPrompt is a bare "#" before a command. In a script that is a comment.
	rootPrompt = model.Pattern(`^[ \t]*# ?((?:sudo\s+)?(?:pcs|crm)(?:\s|$)|for .*; *do .*\b(?:pcs|crm) )`)

	promptedTool = model.Pattern(`(?m)^` + prompt + `(?:[^#\n]*(?:;|&&|\bdo) *)?` + tool + `|^[ \t]*crm\([^)\n]*\)[\w /]*#`)
	anyTool      = model.Pattern(`(?m)^([^#\n]*[\s;&|(/="'` + "`" + `])?(pcs|crm)(["']?$|[ \t]+(-|<<|"?\$|['"]|(cluster|resource|stonith|constraint|property|node|alert|acl|tag|quorum|conf\w*)\b))`)
	lineOfTool   = model.Pattern(`(?m)^` + tool)
)

// HasTool reports whether a script calls pcs or crm.
func HasTool(script string) bool { return mentionsTool(script) && anyTool().MatchString(script) }

func mentionsTool(text string) bool {
	return strings.Contains(text, "pcs") || strings.Contains(text, "crm")
}

// HasPrompts reports whether pcs or crm follows a prompt in a text, or crmsh shows its own.
func HasPrompts(text string) bool {
	isScript := strings.HasPrefix(text, "#!") && lineOfTool().MatchString(text)
	return !isScript && mentionsTool(text) && promptedTool().MatchString(text)
}

// isSession also takes a bare "#" for a prompt, if the text has no other pcs or crm command and no #! line.
func isSession(text string) bool {
	if HasPrompts(text) {
		return true
	}
	if strings.HasPrefix(text, "#!") || HasTool(text) {
		return false
	}
	for line := range strings.Lines(text) {
		if mentionsTool(line) && rootPrompt().MatchString(line) {
			return true
		}
	}
	return false
}

// around matches what gets copied with a file or listing: a command that prints it, the next prompt, a fence of Markdown.
var around = model.Pattern(`^(?:` + prompt + `(?:(?:sudo )?(?:cat|more|less|vim?|nano|cibadmin|pcs cluster cib|crm conf\w* show xml)\b.*)?|` + "```\\w*" + `)\s*$`)

// Printed is a text without the lines before and after it that belong to the terminal.
func Printed(file, text string) (string, []model.Remark) {
	lines := strings.Split(text, "\n")
	var remarks []model.Remark
	for _, scan := range [][2]int{{0, 1}, {len(lines) - 1, -1}} {
		for i := scan[0]; i >= 0 && i < len(lines); i += scan[1] {
			if around().MatchString(lines[i]) {
				lines[i], remarks = "", append(remarks, remarkAt(file, i+1, "this line looks like a shell prompt or markup that was pasted with the file, and is left out"))
			} else if strings.TrimSpace(lines[i]) != "" {
				break
			}
		}
	}
	return strings.Join(lines, "\n"), remarks
}
