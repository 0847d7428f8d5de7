package keepalived

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

var (
	// credentials matches the usual ways to give a program a password.
	credentials = model.Pattern(`(?i:(pass(word|wd)?|pwd|secret|token|api[_-]?key)=\S|--(\w+-)?(pass(word)?|token|secret|bearer)\s+\S|(authorization|cookie|api-?key|[-_]token):|://[^/\s:]+:[^/\s]+@)` +
		`|\b(mysql|mariadb)\w*\b.*\s-p\S|\bredis-cli\b.*\s-a\s|\bcurl\b.*\s(-[a-zA-Z0-9#]*[uUE]|--(proxy-)?user|--cert)\s*\S+:|\bsshpass\b|\bipmitool\b.*\s-P|\bldap\w+\b.*\s-w` +
		`|\bcheck_(mysql\w*|pgsql|radius)\s(.*\s)?-p\s*\S|\bcheck_ldaps?\s(.*\s)?-P\s*\S|\bcheck_(http|curl)\s(.*\s)?-a\s*\S+:|\bclustercheck\s+\w\S*\s+[^\s|&;<>]`)
	passwordLine = model.Pattern(`(?i)(auth_pass\s+|password\s*[:=]\s*|^\W*password\s+|^\W*\$\w*pass\w*=)\S.*`)
	shellSyntax  = model.Pattern("[|&;<>`]|\\$\\(")
	quotedPart   = model.Pattern(`'[^']*'|"[^"]*"`)
	plainWord    = model.Pattern(`^[\w@%+=:,./-]+$`)
)

// commentText is a comment without its first sign, and without the password of a line that was
// commented out.
func commentText(comment string) string {
	text := strings.TrimRight(plain.Text(comment[1:]), " \t")
	if credentials().MatchString(text) {
		return " (a comment with a password was left out)"
	}
	return passwordLine().ReplaceAllString(text, "${1}(left out)")
}

// shellQuote makes one word of a text, for a shell and for the command of a check or process.
func shellQuote(text string) string {
	switch {
	case plainWord().MatchString(text):
		return text
	case strings.Contains(text, "'") && !strings.ContainsAny(text, "\"$`\\"):
		return `"` + text + `"`
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// shellLine is the line that a shell splits into these words, and does not expand.
func shellLine(words []string) string {
	return strings.Join(lists.Map(words, shellQuote), " ")
}

// scriptDir is where a person is asked to put the commands that have a password.
const scriptDir = "/usr/local/libexec/holdfast/"

// hiddenCommand is a command with a password. Statements share a script only if they agree in all of this.
type hiddenCommand struct{ keyword, command, user string }

// withoutPassword returns a command, or the path of a script in its place if it seems to have a
// password: every node stores the configuration, and every operator can read it. user runs it.
func (t *translator) withoutPassword(s *statement, command, name, user string) string {
	if !credentials().MatchString(command) {
		return command
	}
	key := hiddenCommand{s.keyword(), command, user}
	if path, known := t.scripts[key]; known {
		return path
	}
	path := scriptDir + identifier(name)
	for n := 2; t.scriptPaths[path]; n++ {
		path = fmt.Sprintf("%s%s_%d", scriptDir, identifier(name), n)
	}
	t.scripts[key], t.scriptPaths[path] = path, true
	owner, arguments := "", ""
	if user != "" {
		owner = "-o " + shellQuote(user) + " "
	}
	if s.is("notify") {
		arguments = ` and followed by "$@"`
	}
	t.remark(s, "install -D -m 700 "+owner+"SCRIPT "+path, "%s: this command seems to have a password, and is not copied. "+
		"Put it into a script of its own, below the line #!/bin/sh%s, and on each node run:", s.keyword(), arguments)
	return path
}

// checkCommand is the command of a check that runs the script of a statement. No shell runs a
// check, so one is named where the script needs it.
func (t *translator) checkCommand(s *statement, name, user string) string {
	if len(s.words) < 2 {
		t.fail(s, "%s needs a command", s.keyword())
	}
	command := t.withoutPassword(s, strings.Join(s.words[1:], " "), name, user)
	switch {
	case !shellSyntax().MatchString(quotedPart().ReplaceAllString(command, "")):
		return command
	case strings.Contains(command, "/dev/tcp/") || strings.Contains(command, "[["):
		return "/bin/bash -c " + shellQuote(command)
	}
	return "/bin/sh -c " + shellQuote(command)
}

// scriptUser is the user of a script: the word of s at that index, else that of global_defs. It is "" for root.
func (t *translator) scriptUser(s *statement, at int) string {
	if s.word(at) == "" {
		s, at = t.global.last("script_user"), 1
	}
	user, group := s.word(at), s.word(at+1)
	if user == "" {
		t.remark(&statement{}, "", "scripts that name no user run as root. If keepalived ran them as the user keepalived_script, add script_user to global_defs and import again")
	} else if group != "" && group != user {
		t.remark(s, "", "%s: the group %s is left out; the script runs with the groups of %s", s.keyword(), group, user)
	}
	if user == "root" {
		return ""
	}
	return user
}
