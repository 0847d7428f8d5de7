package check

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The results of a tracked script: the values of its node attribute.
const (
	Passes = "passes"
	Fails  = "fails"
)

// NoResult is the parameter initial of a script whose first run counts at once.
const NoResult = "none"

// Tracked is a check whose verdict becomes a node attribute, as the parameters of the agent "track" describe it.
type Tracked struct {
	Check
	Initial string   // the result until the runs contradict it; with "" the first run counts at once
	Reports bool     // a failure is a fault, and shows in the status
	Tests   []string // the resources, units and port numbers that it tests
}

// NewTracked reads the parameters of the agent "track". The defaults are those of keepalived's vrrp_script.
func NewTracked(params map[string]string) (Tracked, []Problem) {
	r := reader{args: params}
	interval := r.duration("interval", time.Second, MinInterval)
	timing := map[string]string{
		"interval":   interval.String(),
		"timeout":    r.duration("timeout", interval, time.Millisecond).String(),
		"fail-after": strconv.Itoa(r.number("fall", 1, 1000)),
		"pass-after": strconv.Itoa(r.number("rise", 1, 1000)),
	}
	t := Tracked{
		Initial: params["initial"],
		Reports: params["report"] == "" || r.truth("report"),
		Tests:   strings.Fields(strings.ReplaceAll(params["tests"], ",", " ")),
	}
	if t.Initial == NoResult {
		t.Initial = ""
	} else if !slices.Contains([]string{"", Passes, Fails}, t.Initial) {
		r.wrong("initial", "initial = %q must be %s, %s or %s", t.Initial, Fails, Passes, NoResult)
	}
	kind, args, parameter := r.trackedQuestion()
	if len(r.problems) > 0 {
		return t, r.problems
	}
	for name := range timing {
		if _, given := args[name]; given {
			r.wrong("ask", "the parameter 'ask' cannot contain %s; set interval, timeout, fall and rise as separate parameters", name)
		}
	}
	maps.Copy(args, timing)
	var problems []Problem
	t.Check, problems = New(kind, args)
	for _, p := range problems {
		r.wrong(parameter, "%s", p.Text)
	}
	if kind == Ping && args["address"] == "" {
		r.wrong("ask", `a ping needs an address, as in ask = "ping address=10.0.0.1"`)
	}
	return t, r.problems
}

// trackedQuestion reads what to run, and names the parameter that says it.
func (r *reader) trackedQuestion() (kind Kind, args map[string]string, parameter string) {
	command, ask, user := strings.TrimSpace(r.args["command"]), strings.TrimSpace(r.args["ask"]), r.args["user"]
	switch {
	case command == "" && ask == "":
		r.wrong("command", `a tracked script needs a command, or a check such as ask = "http port=8080"`)
	case ask == "":
		if args = map[string]string{"command": command}; user != "" {
			args["user"] = user
		}
		return Exec, args, "command"
	case cmp.Or(command, user) != "":
		r.wrong("ask", "the parameter 'ask' cannot be combined with the parameters 'command' or 'user'")
	default:
		word, rest := bareWord(ask)
		args, rest, err := parseArguments(rest)
		if err != nil {
			r.wrong("ask", "ask: %v", err)
		} else if rest != "" {
			r.wrong("ask", "the parameter 'ask' accepts only one check")
		}
		return Kind(word), args, "ask"
	}
	return "", nil, ""
}
