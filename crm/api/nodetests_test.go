package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

const testedFront = `
options { fencing-enabled = false }
resource "process" "heard" {
  command = "/bin/heard"
  clone {}
}
group "front" {
  prefers = { n1 = 150, n2 = 100 }
  avoids  = [n3]
  resource "process" "ip" { command = "/bin/ip" }
}
location "front_heard" {
  resource = front
  rule {
    when  = node.attr.heard == "yes"
    score = 100000
  }
}
`

// withResults is a cluster whose nodes have these results of the test.
func withResults(t *testing.T, text string, results ...string) (*fakeDaemon, *Client) {
	t.Helper()
	f := newFakeDaemon(t, "n1", "n2", "n3")
	c := serve(t, f)
	for i, value := range results {
		f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: "n" + string(rune('1'+i)), Name: "heard", Value: value}})
	}
	if _, err := c.Commit(t.Context(), document(text)); err != nil {
		t.Fatal(err)
	}
	return f, c
}

func findingsOfFront(t *testing.T, c *Client) (texts []string, critical bool) {
	t.Helper()
	st, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range st.Findings {
		if f.Resource == "front" {
			texts, critical = append(texts, f.Text), critical || f.Critical
		}
	}
	return texts, critical
}

func TestNothingIsHandedToANodeThatFailsItsTest(t *testing.T) {
	weighted := strings.Replace(testedFront, "100000", "60", 1)
	checked := strings.Replace(weighted, "clone {}", "clone {}\ncheck \"exec\" {\ncommand = \"/bin/true\"\non-fail = \"ignore\"\n}", 1)
	forbidding := strings.NewReplacer(`== "yes"`, `!= "yes"`, "score = 60", "score = -INFINITY").Replace(checked)
	for name, story := range map[string]struct {
		text, first string
		refused     bool
	}{
		"the test of the network":      {testedFront, "yes", true},
		"a script that is reported":    {checked, "yes", true},
		"a script without a weight":    {forbidding, "yes", true},
		"a script that may fail":       {weighted, "yes", false},
		"the director fails that, too": {testedFront, "no", false},
	} {
		t.Run(name, func(t *testing.T) {
			_, c := withResults(t, story.text, story.first, "no")
			_, standby := c.Node(t.Context(), "n1", "standby", NodeRequest{}, true)
			_, ban := c.Resource(t.Context(), "front", "ban", ResourceRequest{Node: "n1"}, true)
			_, move := c.Resource(t.Context(), "front", "move", ResourceRequest{Node: "n2"}, true)
			next := document(strings.NewReplacer("[n3]", "[n1, n3]", "n1 = 150, ", "").Replace(story.text))
			next.Base = 1
			_, apply := c.Commit(t.Context(), next)
			for i, err := range []error{standby, ban, move, apply} {
				if refused := err != nil && strings.Contains(err.Error(), "n2 fails the test heard (heard = no)"); refused != story.refused {
					t.Errorf("command %d: %v", i, err)
				}
			}
		})
	}
}

func TestTheHealthGoesByTheTestOfANode(t *testing.T) {
	_, c := withResults(t, testedFront, "yes", "no", "no")
	if texts, critical := findingsOfFront(t, c); critical || !slices.Equal(texts, []string{"n2 fails the test heard (heard = no), so front may not work there after a failover"}) {
		t.Errorf("a backup fails: %v %q", critical, texts)
	}
	if _, err := c.Node(t.Context(), "n1", "standby", NodeRequest{Force: true}, false); err != nil {
		t.Fatal(err)
	}
	if texts, critical := findingsOfFront(t, c); !critical {
		t.Errorf("the director fails: %q", texts)
	}
}

func TestAVirtualServerThatIsLeftBehindIsCritical(t *testing.T) {
	_, c, text := withBalancer(t, twoServers+"\nprefers = { n1 = 100 }")
	next := document(text + "resource \"vip\" \"ip\" {\nip = \"10.0.0.100\"\nprefers = { n2 = 100 }\n}\n")
	next.Base = 1
	if _, err := c.Commit(t.Context(), next); err != nil {
		t.Fatal(err)
	}
	st, err := c.Status(t.Context())
	if err != nil || st.Health != Failed || !strings.HasPrefix(st.Reasons[0], "lb is unreachable, because it runs on n1 while its address 10.0.0.100 is on n2") {
		t.Errorf("%v %+v", err, st.Reasons)
	}
}

func TestTheStopOfAVirtualServerAloneSaysWhatClientsSee(t *testing.T) {
	_, c, text := withBalancer(t, twoServers)
	next := document(text + "resource \"vip\" \"ip\" { ip = \"10.0.0.100\" }\n")
	next.Base = 1
	if _, err := c.Commit(t.Context(), next); err != nil {
		t.Fatal(err)
	}
	dry, err := c.Resource(t.Context(), "lb", "stop", ResourceRequest{}, true)
	if err != nil || !strings.Contains(strings.Join(dry.Plan.Resets, ""), "stops while its address stays") {
		t.Errorf("got %+v, %v", dry, err)
	}
}

func TestAStandbyInMaintenanceIsJudgedByWhatFollows(t *testing.T) {
	for result, refused := range map[string]bool{"yes": false, "no": true} {
		_, c := withResults(t, testedFront, "yes", result)
		if _, err := c.Maintenance(t.Context(), MaintenanceRequest{}, false); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Node(t.Context(), "n1", "standby", NodeRequest{}, true); (err != nil) != refused || refused && !strings.Contains(err.Error(), "after the maintenance") {
			t.Errorf("n2 says %s: %v", result, err)
		}
	}
}

func TestTheEndOfATestIsForeseen(t *testing.T) {
	tracked := strings.Replace(testedFront, "/bin/heard", "/bin/heard --delete", 1)
	_, c := withResults(t, tracked, "yes", "yes")
	dry, err := c.Resource(t.Context(), "heard", "ban", ResourceRequest{Node: "n1"}, true)
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the plan", fmt.Sprint(dry.Plan.Moves), "ip: n1 -> n2")

	f, c := withResults(t, tracked, "no", "yes")
	untracked, _, _ := strings.Cut(tracked, "location")
	wantWords(t, "the removal", fmt.Sprint(commitText(t, f, c, untracked)), "front may not work on n1", "-F")
	for verb, node := range map[string]string{"ban": "n2", "stop": ""} {
		_, err := c.Resource(t.Context(), "heard", verb, ResourceRequest{Node: node}, false)
		wantWords(t, verb, fmt.Sprint(err), "front may not work on n1", "-F")
	}
}

func TestAPreferenceLeavesATestItsSay(t *testing.T) {
	text := strings.NewReplacer("150", "101", "100000", "2", "clone {}", "clone {}\ncheck \"exec\" {\ncommand = \"/bin/true\"\non-fail = \"ignore\"\n}").Replace(testedFront)
	f, c := withResults(t, text, "yes", "yes")
	for _, req := range []ResourceRequest{{Node: "n1"}, {Node: "n2", Score: "100"}, {Node: "n2", Score: "INFINITY", For: 60}} {
		_, err := c.Resource(t.Context(), "front", "prefer", req, false)
		wantWords(t, fmt.Sprint(req), fmt.Sprint(err), "would stay on a node that fails the test heard")
	}
	plan, err := c.Plan(t.Context(), document(strings.Replace(text, "n2 = 100", "n2 = 200", 1)))
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the plan", fmt.Sprint(plan.Diagnostics), "has a node preference of 99")

	if _, err := c.Resource(t.Context(), "front", "prefer", ResourceRequest{Node: "n2"}, false); err != nil || f.on(t, "ip") != "n2" {
		t.Fatal("it has not moved:", err)
	}
	f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: "n2", Name: "heard", Value: "no"}})
	if at := f.on(t, "ip"); at != "n1" {
		t.Error("after the failure it runs on", at)
	}
}

func TestAPreferenceWithoutEffectSaysSo(t *testing.T) {
	_, c := withResults(t, testedFront, "yes", "yes")
	change, err := c.Resource(t.Context(), "front", "prefer", ResourceRequest{Node: "n2", Score: "10"}, false)
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the answer", fmt.Sprint(change.Notes), "front stays on n1")
}

func TestATestThatIsLeftAloneStillCounts(t *testing.T) {
	for _, verb := range []string{"maintenance", "unmanage"} {
		_, c := withResults(t, testedFront, "yes", "yes")
		for name, noted := range map[string]bool{"heard": true, "front": false} {
			change, err := c.Resource(t.Context(), name, verb, ResourceRequest{}, false)
			if err != nil || strings.Contains(fmt.Sprint(change.Notes), "still move or stop front") != noted {
				t.Errorf("%s %s: %+v, %v", verb, name, change, err)
			}
		}
	}
}

func TestTheRestartOfAScriptNamesWhatItInterrupts(t *testing.T) {
	forbidden := strings.NewReplacer(`== "yes"`, `!= "passes"`, "100000", "-INFINITY").Replace(testedFront)
	tracked := strings.Replace(forbidden, `"process" "heard" {`, `"track" "heard" {`+"\ntests = \"8080\"", 1)
	loop := strings.Replace(forbidden, "clone {}", "check \"exec\" { command = \"true\" }\nclone {}", 1)
	const order = `order "o" {
  first       = heard.start
  then        = front.stop
  kind        = "Optional"
  symmetrical = false
}`
	for _, story := range []struct {
		text, argument string
		told           bool
	}{
		{tracked, "fall = 2", false},
		{tracked, `initial = "fails"`, false},
		{loop, `environment = "FALL=2"`, true},
		{loop + order, `environment = "FALL=2"`, false},
	} {
		_, c := withResults(t, story.text, "passes", "passes", "passes")
		next := document(strings.Replace(story.text, "clone {}", story.argument+"\nclone {}", 1))
		next.Base = 1
		plan, err := c.Plan(t.Context(), next)
		if err != nil || plan.Findings.Has("test-restarts") != story.told {
			t.Errorf("%s in %s: %+v, %v", story.argument, story.text, plan, err)
		}
	}
}
