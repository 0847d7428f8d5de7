package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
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

// forbiddingFront tracks its script without a weight.
var forbiddingFront = strings.NewReplacer(`== "yes"`, `!= "yes"`, "100000", "-INFINITY").Replace(trackedFront)

const webBeforeFront = "\norder \"web_first\" {\nfirst = web-clone\nthen = front\nkind = \"Optional\"\n}"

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
		for failing, want := range map[string]string{"n2": "front may not work on n2: " + x.needs + " fails there now: refused", "n1 n2": "<nil>", "n3": "<nil>"} {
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
	const told = "web stops on n1, and appears to be tested by heard"
	_, c := withResults(t, trackedFront, "yes", "yes")
	for _, x := range [][3]string{{"web", "n1", told}, {"web", "n2", "<nil>"}, {"mail", "n1", "<nil>"}} {
		_, err := c.Resource(t.Context(), x[0], "ban", ResourceRequest{Node: x[1]}, true)
		wantWords(t, fmt.Sprint(x), fmt.Sprint(err), x[2])
	}
	change, err := c.Resource(t.Context(), "web", "stop", ResourceRequest{}, false)
	wantWords(t, "the stop", fmt.Sprint(change, err), "web stops on all nodes")
}

func TestTheStopOfAScriptNamesWhatNeedsIt(t *testing.T) {
	_, c := withResults(t, forbiddingFront, "yes", "yes")
	change, err := c.Resource(t.Context(), "heard", "stop", ResourceRequest{}, false)
	wantWords(t, "the stop", fmt.Sprint(change, err), "front also stops, because it may run only where this script passes")
}

func TestAStandbyTellsOfAServiceThatStopsBeforeItsAddress(t *testing.T) {
	for _, x := range []struct {
		more, node string
		told       bool
	}{{"", "n1", true}, {"", "n2", false}, {webBeforeFront, "n1", false}} {
		_, c := withResults(t, trackedFront+x.more, "yes", "yes")
		change, err := c.Node(t.Context(), x.node, "standby", NodeRequest{}, false)
		if err != nil || strings.Contains(fmt.Sprint(change), "before front has moved off") != x.told {
			t.Errorf("%+v: %v, %v", x, change, err)
		}
	}
}

func TestAReturnThatWaitsForAScriptTriesTheServers(t *testing.T) {
	f, c, text := withBalancer(t, twoServers+"\nprefers = { n1 = 100 }")
	f.must(t, state.Command{SetNode: &state.SetNode{Node: "n1", Standby: new(true)}})
	f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: "n2", Name: "heard", Value: "yes"}})
	tested := strings.NewReplacer("resource = front", "resource = lb", "avoids  = [n3]", "", "options { fencing-enabled = false }", "").Replace(testedFront)
	if err := commitText(t, f, c, text+tested); err != nil {
		t.Fatal(err)
	}
	f.must(t, state.Command{SetVerdicts: &state.SetVerdicts{Resource: "lb", Node: "n2", Verdicts: map[string]state.Verdict{"a": {Good: true}}}})
	for failing, want := range map[string]string{"n1": "once heard = yes on n1, lb would not work on n1", "": "<nil>"} {
		f.failChecks("tcp", failing)
		_, err := c.Node(t.Context(), "n1", "online", NodeRequest{}, true)
		wantWords(t, "the return", fmt.Sprint(err), want)
	}
}

func TestAStopUnderAnAddressInMaintenanceIsTold(t *testing.T) {
	_, c := withResults(t, trackedFront, "yes", "yes")
	if _, err := c.Resource(t.Context(), "front", "maintenance", ResourceRequest{}, false); err != nil {
		t.Fatal(err)
	}
	change, err := c.Node(t.Context(), "n1", "standby", NodeRequest{}, false)
	wantWords(t, "the standby", fmt.Sprint(change, err), "web stops on n1", "front is unmanaged or in maintenance, so it cannot move")
}

func TestTheStartOfWhatAScriptTestsForeseesTheReturn(t *testing.T) {
	for service, returns := range map[string]bool{"web": true, "mail": false} {
		f, c := withResults(t, trackedFront, "no", "yes")
		f.failChecks("curl", "n1")
		if _, err := c.Resource(t.Context(), service, "ban", ResourceRequest{Node: "n1"}, false); err != nil {
			t.Fatal(err)
		}
		change, err := c.Resource(t.Context(), service, "clear", ResourceRequest{}, true)
		if err != nil {
			t.Fatal(err)
		}
		if later := change.Plan.LaterText(); strings.Contains(later, "once heard = yes on n1: ip: n2 -> n1") != returns {
			t.Errorf("%s: %q", service, later)
		}
	}
}

func TestTheEndOfABanForeseesTheReturnToANodeThatStillFails(t *testing.T) {
	for node, returns := range map[string]bool{"n1": true, "n3": false} {
		_, c := withResults(t, trackedFront, "no", "yes", "no")
		if _, err := c.Resource(t.Context(), "front", "ban", ResourceRequest{Node: node}, false); err != nil {
			t.Fatal(err)
		}
		change, err := c.Resource(t.Context(), "front", "clear", ResourceRequest{}, true)
		if err != nil {
			t.Fatal(err)
		}
		if later := change.Plan.LaterText(); strings.Contains(later, "once heard = yes on n1: ip: n2 -> n1") != returns {
			t.Errorf("%s: %q", node, later)
		}
	}
}
