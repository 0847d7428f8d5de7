package script

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// prompt matches "[root@n1 ~]# ", "root@n1:~# ", "n1:~ # ", "root # " and "$ ".
const prompt = `[ \t]*(\[[^\]\n]+\] ?[#$] ?|[\w.-]+[@:][\w.:~/-]+ ?[#$>] ?|[\w.-]+[#$] |root # |[$%] )`

const tool = `\s*(sudo\s+)?(pcs|crm)\s`

var (
	prompted     = model.Pattern(`^` + prompt)
	promptedTool = model.Pattern(`(?m)^` + prompt + tool)
	hashed       = model.Pattern(`^[ \t]*# ?((sudo\s+)?(pcs|crm)\s)`)
	anyTool      = model.Pattern(`(?m)^([^#\n]*[\s;&|(/="'])?(pcs|crm)(["']?$|[ \t]+(-|<<|"?\$|(cluster|resource|stonith|constraint|property|node|alert|acl|tag|quorum|conf\w*)\b))`)
	blankAfter   = model.Pattern(`(?m)[ \t]+$`)
	secondPrompt = model.Pattern(`\\\n> ( *(--|[\w-]+=|[\w-]+ +[a-zA-Z-]))`) // no redirection looks like this
	noBreakSpace = model.Pattern(`"[^"\n]*"|'[^'\n]*'|\x{a0}`)
)

// Configures reports whether a text has a pcs or crm command, or writes crmsh text to a file.
func Configures(text string) bool {
	return (strings.Contains(text, "pcs") || strings.Contains(text, "crm")) && anyTool().MatchString(withoutPrompts(text)) ||
		strings.Contains(text, "<<") && writesCrmsh().MatchString(text)
}

// withoutPrompts turns a pasted terminal session into a script with the same line
// numbers: the prompts and the commands' output go. A bare "#" counts as a prompt
// only if the text has no other pcs or crm command, and no #! line.
func withoutPrompts(text string) string {
	text = blankAfter().ReplaceAllString(text, "")
	text = secondPrompt().ReplaceAllString(text, "\\\n$1")
	text = noBreakSpace().ReplaceAllStringFunc(text, func(s string) string {
		if s == "\u00a0" {
			return " "
		}
		return s
	})
	mark, keep := prompted, ""
	if !promptedTool().MatchString(text) {
		mark, keep = hashed, "$1"
		if strings.HasPrefix(text, "#!") || anyTool().MatchString(text) {
			return text
		}
	}
	lines, continued, found := strings.Split(text, "\n"), false, false
	for i, line := range lines {
		switch {
		case continued:
			lines[i] = strings.TrimPrefix(line, "> ")
		case mark().MatchString(line):
			lines[i], found = mark().ReplaceAllString(line, keep), true
		case !bare().MatchString(line):
			lines[i] = ""
		}
		continued = strings.HasSuffix(lines[i], `\`)
	}
	if !found {
		return text
	}
	return strings.Join(lines, "\n")
}

// bare matches the lines of a session that have no prompt and are no output either:
// comments, commands, and the rest of a command whose backslash was lost.
var bare = model.Pattern(`^(#|` + tool + `|\s*(op |meta |--)[\w -]*=|[\w-]+=)`)
