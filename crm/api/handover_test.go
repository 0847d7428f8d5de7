package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/precheck"
	"github.com/holdfast-ha/holdfast/internal/check"
)

var trackedFront = strings.Replace(testedFront, "clone {}", `clone {}
  environment = "SCRIPT='/usr/bin/curl http://localhost:8080/' ATTRIBUTE=heard TIMEOUT=2 RESULT=/run/result-1"
  check "exec" { command = "/bin/test ! -s /run/result-1" }`, 1) + `
resource "process" "web" {
  command = "/bin/web"
  check "http" { port = 8080 }
  clone {}
}
resource "process" "mail" {
  command = "/bin/mail"
  clone {}
}`

// failChecks has the checks with a word in them fail on some nodes, and all others pass.
func (f *fakeDaemon) failChecks(word string, nodes ...string) {
	f.says = func(node string, q precheck.Question) (a precheck.Answer, err error) {
		for range strings.FieldsSeq(q.Params["targets"]) {
			a.Checks = append(a.Checks, check.Answer{OK: !slices.Contains(nodes, node) || !strings.Contains(q.Params["checks"], word), Text: "refused"})
		}
		return a, nil
	}
}

func TestAHandoverDoesNotTrustAStoredResult(t *testing.T) {
	for word, x := range map[string]struct{ text, needs string }{
		"curl":      {trackedFront, "heard"},
		"port=8080": {strings.Replace(trackedFront, "avoids ", "with = [web]\navoids ", 1), "web"},
	} {
		f, c := withResults(t, x.text, "yes", "yes")
		for failing, want := range map[string]string{"n2": "front may not serve on n2: " + x.needs + " fails there now: refused", "n1 n2": "<nil>", "n3": "<nil>"} {
			f.failChecks(word, strings.Fields(failing)...)
			_, standby := c.Node(t.Context(), "n1", "standby", NodeRequest{}, true)
			_, ban := c.Resource(t.Context(), "front", "ban", ResourceRequest{Node: "n1"}, true)
			wantWords(t, x.needs+" fails on "+failing, fmt.Sprint(standby), want)
			wantWords(t, x.needs+" fails on "+failing, fmt.Sprint(ban), want)
		}
	}
}

func TestTheCheckOfATrackerRunsItsScript(t *testing.T) {
	f, c := withResults(t, trackedFront, "yes", "yes")
	f.failChecks("curl", "n2")
	results, err := c.RunChecks(t.Context(), "heard")
	wantWords(t, "the results", fmt.Sprint(results, err), "n1 passed", "n2 failed")
}

func TestTheStopOfWhatAScriptTestsIsForeseen(t *testing.T) {
	const told = "web stops on n1, and heard seems to test it"
	_, c := withResults(t, trackedFront, "yes", "yes")
	for _, x := range [][3]string{{"web", "n1", told}, {"web", "n2", "<nil>"}, {"mail", "n1", "<nil>"}} {
		_, err := c.Resource(t.Context(), x[0], "ban", ResourceRequest{Node: x[1]}, true)
		wantWords(t, fmt.Sprint(x), fmt.Sprint(err), x[2])
	}
	change, err := c.Resource(t.Context(), "web", "stop", ResourceRequest{}, false)
	wantWords(t, "the stop", fmt.Sprint(change, err), "web stops wherever it runs")
}

func TestTheStopOfAScriptNamesWhatNeedsIt(t *testing.T) {
	_, c := withResults(t, strings.NewReplacer(`== "yes"`, `!= "yes"`, "100000", "-INFINITY").Replace(trackedFront), "yes", "yes")
	change, err := c.Resource(t.Context(), "heard", "stop", ResourceRequest{}, false)
	wantWords(t, "the stop", fmt.Sprint(change, err), "front may run only where this script passes")
}
