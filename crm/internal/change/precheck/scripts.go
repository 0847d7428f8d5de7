package precheck

import (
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
