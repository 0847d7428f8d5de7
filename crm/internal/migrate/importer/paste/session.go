package paste

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crmtext"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

var (
	blankAfter   = model.Pattern("(?m)[ \t]+$|^```\\w*$")
	secondPrompt = model.Pattern(`\\\n> ( *(--|[\w-]+=|[\w-]+ +[a-zA-Z-]))`) // no redirection looks like this

	// unprompted matches the lines that are commands although they have no prompt.
	unprompted = model.Pattern(`^(` + tool + `|\s*(do|done|then|else|fi)(\s*;|$)|\s*for \w+ in |(export )?[A-Z_][A-Z_0-9]*=\S*$)`)

	// A line continues a command whose backslash was lost if it is a clause, and the command takes some.
	clause       = model.Pattern(`^\s*((op|meta|params|utilization|attributes)\s[\w -]*=|(meta|params|utilization|attributes)$|operations\s|rule\s|--\w|[\w-]+=)`)
	takesClauses = model.Pattern(`\b(pcs|crm)\s.*\b(create|update|add|set|primitive)\s`)

	hereDocument = model.Pattern(`[^<]<<-?\s*['"\\]?(\w+)`)
	typedMore    = model.Pattern(`^[ \t]*>( |$)`)

	opensCrmsh = model.Pattern(`^\s*(sudo\s+)?crm(\s+-\w)*(\s+(conf\w*|resource|node))?$`)
	navigates  = model.Pattern(`^((help|ls|cd|up|end|back|quit|exit|bye)\b|(configure|resource|node|template|maintenance)?$)`)
	lists      = model.Pattern(`\bcrm\s.*\bconf\w*\s+(show|edit)\b|^cat\s+\S*(crm|cib)`)
	describes  = model.Pattern(`^(help|ls|status|ra|history|cib)\b`)
	refusal    = model.Pattern(`^\s*(Error: |ERROR: (\d+: )?syntax)`)
	defines    = model.Pattern(`\b(?:primitive|group|clone|ms|master|location|coll?ocation|order|tag|alert|role|acl_target|rsc_template|rsc_ticket)\s+([\w.-]+)|\b(fencing_topology)\s`)
	runsPcs    = model.Pattern(`\bpcs\s.*\b(create|add|clone|promotable|constraint)\s`)
)

// session is a pasted terminal session on its way to a script.
type session struct {
	file    string
	lines   []string
	next    int
	remarks []model.Remark

	prompts  []int           // the numbers of the lines that have one
	output   []int           // and of those that are left out
	inCrmsh  bool            // crmsh shows its prompt somewhere
	listing  bool            // the last command may be followed by crmsh's statements
	usedPcs  bool            // a listing would repeat its objects under names that pcs has chosen
	defined  map[string]bool // what crmsh's statements have defined so far
	lastFrom int             // the lines of the last command, which an error message takes back
	lastTo   int
}

// Script turns a terminal session into a script: prompts and output go, and what was typed into
// crmsh becomes an argument of crm. Any other text only loses what disturbs its continuation lines.
func Script(file, text string) (string, []model.Remark) {
	text = secondPrompt().ReplaceAllString(blankAfter().ReplaceAllString(text, ""), "\\\n$1")
	if !isSession(text) {
		return text, nil
	}
	s := &session{file: file, lines: strings.Split(text, "\n"), defined: map[string]bool{}}
	s.inCrmsh = slices.ContainsFunc(s.lines, crmshPrompt().MatchString)
	for s.next < len(s.lines) {
		s.read()
	}
	what := "the input is a pasted terminal session: its prompts are left out"
	if len(s.output) > 0 {
		what += ", and so is the output in " + lineList(s.output)
	}
	return strings.Join(s.lines, "\n"), append(s.remarks, remarkAt(file, append(s.prompts, 1)[0], what))
}

// read takes the next line, with those that continue it.
func (s *session) read() {
	from := s.next
	line := s.lines[from]
	s.next++
	word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
	switch {
	case crmshPrompt().MatchString(line):
		m := crmshPrompt().FindStringSubmatch(line)
		s.prompts = append(s.prompts, from+1)
		s.typedInCrmsh(from, m[1], line[len(m[0]):])
	case rootPrompt().MatchString(line):
		s.prompts = append(s.prompts, from+1)
		s.command(from, rootPrompt().ReplaceAllString(line, "$1"), true)
	case shellPrompt().MatchString(line):
		s.prompts = append(s.prompts, from+1)
		s.command(from, shellPrompt().ReplaceAllString(line, ""), false)
	case word == "" || word[0] == '#':
	case unprompted().MatchString(line):
		s.command(from, line, false)
	case s.listing && rest != "" && word == strings.ToLower(word) && (crmtext.Begins(word) || word == "delete" || word == "modgroup"):
		s.listed(from)
	default:
		if refusal().MatchString(line) && s.lastTo > s.lastFrom {
			s.remarks = append(s.remarks, remarkAt(s.file, s.lastFrom+1, "the session shows that this command failed, so it is left out"))
			s.forget(s.lastFrom, s.lastTo)
			s.lastTo = 0
		}
		s.lines[from], s.output = "", append(s.output, from+1)
	}
}

// command takes a command of the shell. afterHash says that a bare "#" was its prompt.
func (s *session) command(from int, text string, afterHash bool) {
	s.lines[from], s.listing, s.lastTo = text, lists().MatchString(text) && !s.usedPcs, 0
	if s.inCrmsh && opensCrmsh().MatchString(text) {
		s.lines[from] = ""
		return
	}
	for s.goesOn(takesClauses().MatchString(text)) {
		if !strings.HasSuffix(s.lines[s.next-1], `\`) {
			s.lines[s.next-1] += ` \`
			s.remarks = append(s.remarks, remarkAt(s.file, s.next, "this line does not end with a backslash, but the next line is read as its continuation"))
		}
		s.take(afterHash)
	}
	whole := strings.Join(s.lines[from:s.next], "\n")
	here := hereDocument().FindStringSubmatch(whole)
	for here != nil && s.next < len(s.lines) && strings.TrimSpace(s.lines[s.next-1]) != here[1] && !s.atCtrlC() {
		s.take(false)
	}
	if s.dropCancelled(from) {
		return
	}
	if here == nil && lineOfTool().MatchString(text) {
		s.lastFrom, s.lastTo = from, s.next
	}
	s.usedPcs = s.usedPcs || runsPcs().MatchString(whole)
	s.define(strings.Join(s.lines[from:s.next], "\n"), true)
}

// typedInCrmsh takes a line that was typed at a level of crmsh.
func (s *session) typedInCrmsh(from int, level, text string) {
	s.lines[from], s.lastTo = "", 0
	if s.listing = (level == "configure" || strings.HasPrefix(text, "conf")) && !describes().MatchString(text); navigates().MatchString(text) {
		return
	}
	if level != "configure" {
		text = strings.TrimSpace(level + " " + text)
	}
	s.lines[from] = text
	s.statement(from)
	s.lastFrom, s.lastTo = from, s.next
}

// listed takes a statement without a prompt. A listing repeats what has been typed, and that is output.
func (s *session) listed(from int) {
	name := definedBy(s.lines[from])
	repeated := s.defined[name]
	if s.statement(from); repeated {
		for i := from; i < s.next; i++ {
			s.lines[i], s.output = "", append(s.output, i+1)
		}
	}
	s.lastTo = 0
}

// statement makes a command of the shell from a statement of crmsh.
func (s *session) statement(from int) {
	for s.goesOn(true) {
		s.take(false)
	}
	if s.dropCancelled(from) {
		return
	}
	s.define(s.lines[from], true)
	for i := from; i < s.next; i++ {
		s.lines[i] = strings.ReplaceAll(s.lines[i], "'", `'\''`)
	}
	s.lines[from] = "crm '" + s.lines[from]
	s.lines[s.next-1] += "'"
}

// goesOn reports whether the next line belongs to the one before.
func (s *session) goesOn(withClauses bool) bool {
	if s.next == len(s.lines) || s.atCtrlC() {
		return false
	}
	line := s.lines[s.next]
	if crmshPrompt().MatchString(line) || shellPrompt().MatchString(line) && !typedMore().MatchString(line) {
		return false
	}
	return strings.HasSuffix(s.lines[s.next-1], `\`) || withClauses && clause().MatchString(line) && !unprompted().MatchString(line)
}

// take drops the second prompt from the next line.
func (s *session) take(afterHash bool) {
	line := typedMore().ReplaceAllString(s.lines[s.next], "")
	if afterHash {
		line = strings.TrimPrefix(line, "#")
	}
	s.lines[s.next] = line
	s.next++
}

// atCtrlC reports whether the line that was taken last ends as a terminal shows Ctrl-C.
func (s *session) atCtrlC() bool { return strings.HasSuffix(s.lines[s.next-1], "^C") }

// dropCancelled removes the command that was just taken, if Ctrl-C ended its typing. A "^C" in the
// output is another matter: that command has run.
func (s *session) dropCancelled(from int) bool {
	if !s.atCtrlC() {
		return false
	}
	if strings.Trim(s.lines[from], "^C ") != "" {
		s.remarks = append(s.remarks, remarkAt(s.file, from+1, "this command was cancelled with Ctrl-C and never ran, so it is left out"))
	}
	clear(s.lines[from:s.next])
	return true
}

// forget removes a command that has failed.
func (s *session) forget(from, to int) {
	s.define(strings.Join(s.lines[from:to], "\n"), false)
	clear(s.lines[from:to])
}

func (s *session) define(text string, defined bool) {
	for _, m := range defines().FindAllStringSubmatch(text, -1) {
		s.defined[m[1]+m[2]] = defined
	}
}

// definedBy is the name that a statement defines, or "".
func definedBy(statement string) string {
	if m := defines().FindStringSubmatch(statement); m != nil {
		return m[1] + m[2]
	}
	return ""
}
