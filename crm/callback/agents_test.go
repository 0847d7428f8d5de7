package callback

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// ocfRoot is where the package resource-agents puts agents and their library.
const ocfRoot = "/usr/lib/ocf"

// pacemakers are the commands of Pacemaker and Corosync.
const pacemakers = `crm_[a-z]+|attrd_updater|cibadmin|stonith_admin|pacemakerd|crmadmin|cibsecret|corosync-[a-z]+tool`

var (
	// A command at a place where a shell runs one.
	called = regexp.MustCompile("(?:^|[;&|(`!]|\\b(?:if|then|else|do|ocf_run|while)[ \t])[ \t]*\"?(?:\\$\\{?HA_SBIN_DIR\\}?/|/usr/sbin/)?(" + pacemakers + ")\"?([ \t`)].*|$)")
	// A command, maybe with its first arguments, that a variable holds.
	held = regexp.MustCompile(`^\s*([A-Z_]+)="?(?:\$\{?HA_SBIN_DIR\}?/|/usr/sbin/)?(` + pacemakers + `)\b([^"]*)"?\s*$`)
	// The same in Python: _exec("crm_attribute", "--name", key).
	executed = regexp.MustCompile(`(?s)_exec\("(` + pacemakers + `)"((?:[^()]|\([^()]*\))*)\)`)
)

// TestCallbacksOfInstalledAgents reads every agent that is installed here, and has each command
// line by which it calls the cluster answered: without a daemon the answer is that there is
// none, and never that the line is not understood.
func TestCallbacksOfInstalledAgents(t *testing.T) {
	files := agentFiles(t)
	lines := map[string][]string{} // by command line: the agents
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, words := range commandLines(string(data)) {
			line := strings.Join(words, "\x00")
			if name := filepath.Base(file); !slices.Contains(lines[line], name) {
				lines[line] = append(lines[line], name)
			}
		}
	}
	if len(files) > 100 && len(lines) < 60 {
		t.Fatalf("only %d command lines were found: the search is wrong", len(lines))
	}
	table := lacking(t)
	socket := filepath.Join(t.TempDir(), "none")
	t.Setenv("OCF_RESOURCE_INSTANCE", "db")
	for line, agents := range lines {
		words := strings.Split(line, "\x00")
		agents = slices.DeleteFunc(agents, func(agent string) bool {
			return slices.ContainsFunc(table, func(r []string) bool { return r[1] == agent && r[2] == words[0] })
		})
		if len(agents) == 0 {
			continue // the documentation says that it is not answered, and why
		}
		if !Knows(words[0]) {
			t.Errorf("%s calls %s, which nobody answers", strings.Join(agents, ", "), words[0])
			continue
		}
		var errs strings.Builder
		if code := Main(context.Background(), words, socket, io.Discard, &errs); code != 0 && code != 102 {
			t.Errorf("%s calls %q: code %d, %s", strings.Join(agents, ", "), words, code, errs.String())
		}
	}
	t.Logf("%d command lines in %d files", len(lines), len(files))
}

// agentFiles are the agents that are installed and their library.
func agentFiles(t *testing.T) []string {
	t.Helper()
	agents, err := filepath.Glob(ocfRoot + "/resource.d/heartbeat/*")
	if err != nil {
		t.Fatal(err)
	}
	if len(agents) == 0 {
		testenv.Missing(t, "needs the package resource-agents (apt-get install --no-install-recommends resource-agents)")
	}
	library, err := filepath.Glob(ocfRoot + "/lib/heartbeat/*")
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(append(agents, library...), func(path string) bool {
		info, err := os.Stat(path)
		return err != nil || !info.Mode().IsRegular()
	})
}

// commandLines are the calls of the cluster's commands in a text, as words. A variable counts
// as the word "1".
func commandLines(text string) [][]string {
	text = strings.ReplaceAll(text, "\\\n", " ")
	var out [][]string
	holds := map[string]string{}
	for line := range strings.Lines(text) {
		if m := held.FindStringSubmatch(line); m != nil {
			holds[m[1]] = m[2] + " " + strings.TrimSpace(m[3])
		}
	}
	for line := range strings.Lines(text) {
		if strings.HasPrefix(strings.TrimSpace(line), "#") || held.MatchString(line) {
			continue
		}
		for name, command := range holds {
			for _, use := range []string{"${" + name + "} ", "$" + name + " ", "\"$" + name + "\" "} {
				if before, rest, ok := strings.Cut(line, use); ok && !strings.Contains(before, "-x") { // [ -x PROGRAM ]
					out = append(out, split(command+" "+rest))
				}
			}
		}
		for rest := line; ; {
			m := called.FindStringSubmatchIndex(rest)
			if m == nil {
				break
			}
			if words := split(rest[m[2]:m[3]] + rest[m[4]:]); words != nil {
				out = append(out, words)
			}
			rest = rest[m[3]:]
		}
	}
	for _, m := range executed.FindAllStringSubmatch(text, -1) {
		words := []string{m[1]}
		for _, word := range strings.Split(m[2], ",")[1:] {
			if quoted := strings.Trim(strings.TrimSpace(word), `"`); quoted != strings.TrimSpace(word) {
				words = append(words, quoted)
			} else if !strings.Contains(word, "_getLocation") {
				words = append(words, "1")
			}
		}
		out = append(out, words)
	}
	return out
}

// split reads the words of a shell's command up to its end; nil if it is none.
func split(text string) []string {
	var words []string
	var word strings.Builder
	open, quote := false, byte(0)
	end := func() {
		if open {
			words = append(words, word.String())
		}
		word.Reset()
		open = false
	}
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '$' && quote != '\'':
			value := expansion(text[i:])
			i += len(value) - 1
			if open = value != "$*" && value != "$@"; open { // which may be no word at all
				word.WriteString(map[bool]string{true: "$", false: "1"}[value == "$"])
			}
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
			word.WriteByte(c)
		case c == '"' || c == '\'':
			quote, open = c, true
		case c == '\\' && i+1 < len(text):
			i++
			word.WriteByte(text[i])
		case c == ' ' || c == '\t':
			end()
		case strings.IndexByte("|;)&<>`\n", c) >= 0:
			if (c == '>' || c == '<') && (word.String() == "2" || word.String() == "1") {
				word.Reset() // the number of a stream
				open = false
			}
			end()
			return words
		default:
			word.WriteByte(c)
			open = true
		}
	}
	if quote != 0 {
		return nil // no command: it stands in a text
	}
	end()
	return words
}

// expansion is the variable or the command whose value stands at the beginning of a text.
func expansion(text string) string {
	if len(text) > 1 && (text[1] == '(' || text[1] == '{') {
		depth := 0
		for i := 1; i < len(text); i++ {
			switch text[i] {
			case '(', '{':
				depth++
			case ')', '}':
				depth--
			}
			if depth == 0 {
				return text[:i+1]
			}
		}
		return text
	}
	i := 1
	for i < len(text) && (text[i] == '_' || text[i] >= '0' && text[i] <= '9' || text[i] >= 'a' && text[i] <= 'z' || text[i] >= 'A' && text[i] <= 'Z') {
		i++
	}
	if i == 1 && len(text) > 1 && strings.IndexByte("*@?#!", text[1]) >= 0 {
		i = 2
	}
	return text[:i]
}

// row is one line of the table of what does not work: an agent, and what it needs.
var row = regexp.MustCompile("(?m)^\\| `([^`]+)` \\| `([^`]+)` \\|")

// lacking reads the table of what does not work in the documentation.
func lacking(t *testing.T) [][]string {
	t.Helper()
	text, err := os.ReadFile("../../docs/agents.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, ok := strings.Cut(string(text), "## What does not work")
	rows := row.FindAllStringSubmatch(table, -1)
	if !ok || len(rows) == 0 {
		t.Fatal("the documentation has no table of what does not work")
	}
	return rows
}

// What the documentation says that an agent needs and does not get stands in that agent.
func TestTableOfWhatDoesNotWork(t *testing.T) {
	agentFiles(t)
	for _, r := range lacking(t) {
		text, err := os.ReadFile(filepath.Join(ocfRoot, "resource.d/heartbeat", r[1]))
		if err != nil || !strings.Contains(string(text), r[2]) {
			t.Errorf("the table says that %s needs %s: it does not (%v)", r[1], r[2], err)
		}
	}
}
