package precheck

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// Script is the environment of an imported tracker on one node.
type Script map[string]string

// Scripts returns those of all trackers, by the tracker and then by each node that may run it.
func Scripts(st *state.State, now time.Time) map[string]map[string]Script {
	if !hasTracker(st.Config.Policy) {
		return nil
	}
	out := map[string]map[string]Script{}
	for a := range policy.Validations(st.Input(now, "", true)) {
		if name, env := state.BaseName(a.Resource), trackerEnvironment(specOf(a), a.Params); env["ATTRIBUTE"] == name {
			if out[name] == nil {
				out[name] = map[string]Script{}
			}
			out[name][a.Node] = env
		}
	}
	return out
}

// hasTracker spares other clusters the evaluation of all parameters.
func hasTracker(c *policy.Config) (found bool) {
	state.EachResource(c, func(r *policy.Resource) {
		found = found || slices.ContainsFunc(paramValues(r, "environment"), func(v string) bool { return strings.Contains(v, "ATTRIBUTE=") })
	})
	return found
}

func paramValues(r *policy.Resource, name string) (values []string) {
	for _, set := range r.Params {
		for _, p := range set.Pairs {
			if p.Name == name {
				values = append(values, p.Value)
			}
		}
	}
	return values
}

// longestScript is the timeout, in seconds, beyond which nobody waits for a trial.
const longestScript = 8

// Check is the text of a check that runs the script once. It is "" if that may take too long, or if there is no script.
func (s Script) Check() string {
	timeout := strings.TrimSuffix(s["TIMEOUT"], "s")
	seconds, _ := strconv.ParseFloat(timeout, 64)
	script, ok := trackedScript(s, map[string]string{"timeout": timeout + "s", "interval": "1m"})
	if !ok || seconds > longestScript {
		return ""
	}
	return check.Text(script)
}

// ReportedBy says whether a check only reads the script's stored result.
func (s Script) ReportedBy(checks string) bool {
	return s["RESULT"] != "" && strings.Contains(checks, path.Base(s["RESULT"]))
}

var (
	wordGap   = regexp.MustCompile(`[^a-z0-9]+`)
	localPort = regexp.MustCompile(`(?:(https?)://)?(?:localhost|127\.0\.0\.1|\[::1\])(?:[: /](\d+))?`)
)

// Tests guesses whether the script tests a primitive: its command or its tracker's name has the name of that or of
// its unit, or it asks that one's port on loopback. Script files are not opened.
func (s Script) Tests(r *policy.Resource) bool {
	words := func(text string) string { return wordGap.ReplaceAllString(" "+strings.ToLower(text)+" ", " ") }
	names := append(paramValues(r, "unit"), r.ID)
	if r.Class == "systemd" || r.Class == "lsb" || r.Class == "service" {
		names = append(names, r.Type)
	}
	for _, name := range names {
		if strings.Contains(words(s["ATTRIBUTE"]+" "+s["SCRIPT"]), words(strings.TrimSuffix(name, ".service"))) {
			return true
		}
	}
	for _, found := range localPort.FindAllStringSubmatch(s["SCRIPT"], -1) {
		port, err := strconv.Atoi(found[2])
		if err != nil {
			port = map[string]int{"http": 80, "https": 443}[found[1]]
		}
		if port > 0 && lb.ListensOn(r, port) {
			return true
		}
	}
	return false
}

// A mistyped tracked script fails on all nodes, and the addresses that need it stop. Those that only prefer it
// may go to a node that does not serve. So a script that a change brings is tried, if something runs that goes by it.
//
// Invariant: a change that only adds or alters trackers and virtual servers is refused if such a script passes on no
// node, unless forced.

// scriptTrial is the new script of an imported tracker.
type scriptTrial struct {
	tracker, needer string
	on              string                  // the node that runs the needer
	weighted        bool                    // the needer only prefers the nodes that pass
	answers         map[string]check.Answer // by node
}

// tryTrackedScripts asks the nodes to run their changed scripts. known has the old parameters of a resource on a node.
func (r *Round) tryTrackedScripts(before, after *policy.Config, known func(resource, node string) map[string]string) {
	for _, name := range r.order {
		c := r.cases[name]
		if trackerEnvironment(c.Agent, c.Params)["ATTRIBUTE"] != name {
			continue
		}
		t := &scriptTrial{tracker: name, answers: map[string]check.Answer{}}
		if t.needer, t.on = r.runningNeeder(before, after, name, false); t.needer == "" {
			t.weighted = true
			t.needer, t.on = r.runningNeeder(before, after, name, true)
		}
		if t.needer == "" {
			continue
		}
		for node, questions := range r.Questions {
			i := slices.IndexFunc(questions, func(q Question) bool { return q.Agent == c.Agent && state.BaseName(q.Resource) == name })
			if i < 0 {
				continue
			}
			env, old := trackerEnvironment(c.Agent, questions[i].Params), trackerEnvironment(c.Agent, known(questions[i].Resource, node))
			if script := Script(env).Check(); script != "" && (env["SCRIPT"] != old["SCRIPT"] || env["RUN_AS"] != old["RUN_AS"] || env["TIMEOUT"] != old["TIMEOUT"]) {
				r.Questions[node] = append(questions, Trial(name, script, check.Target{}))
			}
		}
		r.scriptTrials = append(r.scriptTrials, t)
	}
}

// runningNeeder is a resource that runs now, and may run only where the tracker's script passes, with its node.
// With weighted it is one that prefers such nodes.
func (r *Round) runningNeeder(before, after *policy.Config, tracker string, weighted bool) (resource, node string) {
	operation := map[bool]string{false: "ne", true: "eq"}[weighted]
	needs := func(rule policy.Rule) bool {
		counts := weighted && !strings.HasPrefix(rule.Score, "-") || !weighted && rule.Score == "-INFINITY"
		return counts && slices.ContainsFunc(rule.Conditions, func(c policy.Condition) bool {
			return c.Attribute != nil && c.Attribute.Attribute == tracker && c.Attribute.Operation == operation && c.Attribute.Value == "passes"
		})
	}
	for _, k := range after.Constraints {
		if l := k.Location; l != nil && slices.ContainsFunc(l.Rules, needs) {
			for _, part := range slices.Sorted(maps.Keys(state.Descendants(state.FindResource(before, l.Resource)))) {
				for node := range r.state.Instances(part) {
					return l.Resource, node
				}
			}
		}
	}
	return "", ""
}

func (r *Round) takeScriptTrial(node string, q Question, a Answer) {
	for _, t := range r.scriptTrials {
		if t.tracker == q.Resource && len(a.Checks) == 1 && !slices.ContainsFunc(r.trials, func(own trial) bool { return own.op.Check() == q.Params["checks"] }) {
			t.answers[node] = a.Checks[0]
		}
	}
}

// failedScripts tells of the scripts that failed where their needer runs.
func (r *Round) failedScripts() (out []Finding) {
	onlyTrackers := !slices.ContainsFunc(r.order, func(name string) bool {
		return trackerEnvironment(r.cases[name].Agent, r.cases[name].Params)["ATTRIBUTE"] == "" && r.cases[name].Agent.Type != state.VirtualServerType
	})
	for _, t := range r.scriptTrials {
		there, answered := t.answers[t.on]
		if !answered || there.OK || there.Unable { // a script that is missing is told as such
			continue
		}
		failing := slices.DeleteFunc(slices.Sorted(maps.Keys(t.answers)), func(node string) bool { return t.answers[node].OK })
		f := Finding{Resource: t.tracker, Parameter: "environment", Nodes: failing, heading: scriptFails, Text: there.String() + "; " + t.needer}
		nowhere := len(failing) == len(r.places[t.tracker])
		switch {
		case t.weighted && nowhere:
			f.Text += " would run on its preferred node, whether that serves or not"
		case t.weighted:
			f.Text += " may leave " + t.on
		case nowhere:
			f.Text += " would leave " + t.on + ", and run nowhere"
		default:
			f.Text += " would leave " + t.on
		}
		if nowhere && onlyTrackers {
			f.Weight = Lack
		}
		out = append(out, f)
	}
	return out
}
