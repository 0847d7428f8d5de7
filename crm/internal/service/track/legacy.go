package track

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"mvdan.cc/sh/v3/syntax"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/policy"
)

// Before the agent "track" existed, the importer wrote a process with a shell loop. Only this file knows that form.

var process = agents.Spec{Class: agents.BuiltIn, Type: "process"}

// loopFiles begins the names of the loop's files.
const loopFiles = "/run/holdfast-track-"

// loop is such a process. Its environment says what it runs.
type loop struct {
	name        string
	params, env map[string]string
}

func readLoop(name string, agent agents.Spec, params map[string]string) (Script, bool) {
	if agent != process {
		return Script{}, false
	}
	env, err := program.Variables(params["environment"])
	named := env["ATTRIBUTE"] != "" && (env["ATTRIBUTE"] == name || env["SCRIPT"] != "")
	if err != nil || !named && !strings.HasPrefix(env["RESULT"], loopFiles) && !strings.Contains(params["command"], loopFiles) {
		return Script{}, false
	}
	typed := map[string]string{"command": env["SCRIPT"], "user": env["RUN_AS"], "initial": env["FIRST"]}
	for _, key := range []string{"INTERVAL", "TIMEOUT"} {
		if seconds := secondsIn(env[key]); seconds > 0 {
			typed[strings.ToLower(key)] = fmt.Sprintf("%fs", max(seconds, map[string]float64{"INTERVAL": check.MinInterval.Seconds()}[key]))
		}
	}
	for _, key := range []string{"FALL", "RISE"} {
		if n, _ := strconv.Atoi(env[key]); n > 0 {
			typed[strings.ToLower(key)] = env[key]
		}
	}
	s, _ := Read(cmp.Or(env["ATTRIBUTE"], name), Agent, typed)
	s.Parameter, s.Tests, s.loop = "environment", LoopbackPorts(env["SCRIPT"]), &loop{name, params, env}
	return s, true
}

func secondsIn(text string) float64 {
	seconds, _ := strconv.ParseFloat(strings.TrimSuffix(text, "s"), 64)
	return seconds
}

// DeletesAttribute reports whether a primitive takes its node attribute away when it stops: a tracked script does,
// and so does a loop that a person has written after that model. The manual's test of the network leaves its result.
func DeletesAttribute(r *policy.Resource) bool {
	_, tracked := Of(r)
	return tracked || SetsAttribute(r) && slices.ContainsFunc(static.WrittenValues(r.Params, "command"), func(command string) bool { return strings.Contains(command, "--delete") })
}

// IsLoop reports whether the script is in the old form. What that tests is only a guess.
func (s Script) IsLoop() bool { return s.loop != nil }

// IsHandWritten reports whether the script is a loop that only resembles the importer's.
func (s Script) IsHandWritten() bool {
	return s.loop != nil && !strings.HasPrefix(s.loop.env["RESULT"], loopFiles)
}

// ReportedBy reports whether a check of the resource only reads the loop's stored result.
func (s Script) ReportedBy(checks string) bool {
	return s.loop != nil && s.loop.env["RESULT"] != "" && strings.Contains(checks, path.Base(s.loop.env["RESULT"]))
}

// mentions reports whether the loop's attribute or command has the words of a name. A loop does not declare
// what it tests, so this stands in. l may be nil.
func (l *loop) mentions(name string) bool {
	words := func(text string) string {
		return " " + strings.Join(strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') }), " ") + " "
	}
	return l != nil && strings.Contains(words(l.env["ATTRIBUTE"]+" "+l.env["SCRIPT"]), words(name))
}

var loopback = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?:(https?)://)?(?:localhost|127\.0\.0\.1|\[::1\])(?:[: /](\d+))?`)
})

// LoopbackPorts are the ports of this machine that a command seems to ask.
func LoopbackPorts(command string) (ports []string) {
	for _, found := range loopback().FindAllStringSubmatch(command, -1) {
		if port := cmp.Or(found[2], map[string]string{"http": "80", "https": "443"}[found[1]]); port != "" {
			ports = append(ports, port)
		}
	}
	return ports
}

// LoopFault says why a loop can not work with its edited environment, or is "". tested are the node
// attributes that locations read. The agent "track" checks its parameters itself.
func (s Script) LoopFault(tested []string) string {
	l := s.loop
	if l == nil || len(l.env) == 0 || !strings.Contains(l.params["command"], loopFiles+"$ATTRIBUTE") {
		return ""
	}
	if attribute := l.env["ATTRIBUTE"]; attribute != l.name && (slices.Contains(tested, l.name) || !slices.Contains(tested, attribute)) {
		return "no location rule would see the script's results; set ATTRIBUTE=" + l.name
	}
	if ready := l.params["ready"]; ready != "" && l.env["RESULT"] != ready {
		return "RESULT must match the parameter 'ready', or the start will time out; set RESULT=" + ready
	}
	for _, name := range []string{"INTERVAL", "TIMEOUT"} {
		if secondsIn(l.env[name]) <= 0 {
			return fmt.Sprintf("%s is %q; specify a number of seconds, such as 2 or 0.5", name, l.env[name])
		}
	}
	for _, name := range []string{"FALL", "RISE"} {
		if _, err := strconv.ParseUint(l.env[name], 10, 31); err != nil {
			return fmt.Sprintf("%s is %q; specify a number of consecutive results, such as 2", name, l.env[name])
		}
	}
	if first := l.env["FIRST"]; first != "" && first != check.Fails && first != check.Passes {
		return fmt.Sprintf("FIRST is %q; set FIRST=fails, or omit the variable", first)
	}
	if !isOneCommand(l.env["SCRIPT"]) {
		return `SCRIPT must be one program with its arguments; to use shell syntax, write SCRIPT=\"sh -c 'ONE || OTHER'\"`
	}
	return ""
}

func isOneCommand(line string) bool {
	file, err := syntax.NewParser().Parse(strings.NewReader(line), "")
	if err != nil || len(file.Stmts) != 1 || file.Stmts[0].Negated {
		return false
	}
	command, simple := file.Stmts[0].Cmd.(*syntax.CallExpr)
	return simple && len(command.Assigns) == 0 && len(file.Stmts[0].Redirs) == 0
}
