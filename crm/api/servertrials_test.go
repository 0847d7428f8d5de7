package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestAServerThatOnlyCountsAsGoodGetsNoConnections(t *testing.T) {
	f, c, _ := withBalancer(t, twoServers)
	verdicts := map[string]state.Verdict{"a": {Good: true}, "b": {Good: true}}
	f.must(t, state.Command{SetVerdicts: &state.SetVerdicts{Resource: "lb", Node: f.mustPlace(t, "lb"), Verdicts: verdicts}})
	f.says = func(_ string, q precheck.Question) (a precheck.Answer, err error) {
		for target := range strings.FieldsSeq(q.Params["targets"]) {
			a.Checks = append(a.Checks, check.Answer{OK: target != "10.0.1.1:80", Text: "refused"})
		}
		return a, nil
	}
	for _, step := range []struct {
		verb, server string
		force        bool
		want         string
	}{
		{"drain", "b", false, "without b, no server of lb passes its checks now (a: refused)"},
		{"drain", "a", false, "<nil>"},
		{"ready", "a", false, "a would get connections, but is currently failing a check"},
		{"ready", "a", true, "<nil>"},
		{"drain", "b", true, "<nil>"},
		{"ready", "b", false, "<nil>"},
	} {
		_, err := c.SetServer(t.Context(), "lb", step.server, step.verb, ServerRequest{Force: step.force})
		wantWords(t, fmt.Sprint(step), fmt.Sprint(err), step.want)
	}
}

func TestABanAsksTheServersThatRemain(t *testing.T) {
	f, c, _ := withBalancer(t, "servers = app")
	f.says = func(string, precheck.Question) (precheck.Answer, error) {
		return precheck.Answer{Checks: []check.Answer{{Text: "no answer"}}}, nil
	}
	_, err := c.Resource(t.Context(), "app", "ban", ResourceRequest{Node: "n1"}, false)
	wantWords(t, "the refusal", fmt.Sprint(err), "n2: no answer", "-F")
}

func TestADrainTriesThePortThatNoCheckAsks(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2")
	c := serve(t, balancing{f})
	if _, err := c.Commit(t.Context(), document(strings.NewReplacer("SERVERS", twoServers, `check "tcp" {`, `check "tcp" { port = 9000`).Replace(balanced))); err != nil {
		t.Fatal(err)
	}
	verdicts := map[string]state.Verdict{"a": {Good: true}, "b": {Good: true}}
	f.must(t, state.Command{SetVerdicts: &state.SetVerdicts{Resource: "lb", Node: f.mustPlace(t, "lb"), Verdicts: verdicts}})
	f.says = func(_ string, q precheck.Question) (a precheck.Answer, err error) {
		checks, err := check.Parse(q.Params["checks"])
		for _, one := range checks {
			a.Checks = append(a.Checks, check.Answer{OK: one.Port == 9000, Text: "refused"})
		}
		return a, err
	}
	_, err := c.SetServer(t.Context(), "lb", "b", "drain", ServerRequest{})
	wantWords(t, "the refusal", fmt.Sprint(err), "a: refused")
}

func TestAResourceServesAServerBlockWithItsNodeAndPort(t *testing.T) {
	for port, want := range map[string]string{"9000": "app stops on n1, where it serves as a", "9001": "<nil>"} {
		f := newFakeDaemon(t, "n1", "n2")
		f.addresses = map[string][]string{"n1": {"10.0.1.11:7413"}, "n2": {"10.0.1.12:7413"}}
		c := serve(t, balancing{f})
		servers := `server "a" { address = "10.0.1.11:9000" }` + "\n" + `server "b" { address = "10.0.1.12:9000" }`
		text := strings.NewReplacer("SERVERS", servers, "clone {}", "clone {}\n"+`check "tcp" { port = `+port+" }").Replace(balanced)
		if _, err := c.Commit(t.Context(), document(text)); err != nil {
			t.Fatal(err)
		}
		if _, err := c.SetServer(t.Context(), "lb", "b", "drain", ServerRequest{Force: true}); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Resource(t.Context(), "app", "ban", ResourceRequest{Node: "n2"}, false); err != nil {
			t.Error("the drained server:", err)
		}
		_, err := c.Resource(t.Context(), "app", "ban", ResourceRequest{Node: "n1"}, false)
		wantWords(t, port, fmt.Sprint(err), want)
	}
}

func TestAWeightEndsNoDrain(t *testing.T) {
	_, c, _ := withBalancer(t, twoServers, "a")
	change, err := c.SetServer(t.Context(), "lb", "a", "weight", ServerRequest{Weight: new(2)})
	wantWords(t, "the answer", fmt.Sprint(change, err), "a stays drained")
}

func TestADrainAsksTheCloneOfAVirtualServerWithoutChecks(t *testing.T) {
	f, c, text := withBalancer(t, "servers = app")
	if err := commitText(t, f, c, strings.NewReplacer(`check "tcp" {}`, "", "clone {}", "clone {}\ncheck \"http\" {}").Replace(text)); err != nil {
		t.Fatal(err)
	}
	f.failChecks("http", "n2")
	_, err := c.SetServer(t.Context(), "lb", "n1", "drain", ServerRequest{})
	wantWords(t, "the refusal", fmt.Sprint(err), "n2: refused")
	if _, err := c.SetServer(t.Context(), "lb", "n2", "drain", ServerRequest{}); err != nil {
		t.Error("the failing server:", err)
	}
}

func TestAnAddressWithSeveralServersNamesThem(t *testing.T) {
	_, c, _ := withBalancer(t, strings.Replace(twoServers, "10.0.1.2:80", "10.0.1.1:81", 1))
	_, err := c.SetServer(t.Context(), "lb", "10.0.1.1", "drain", ServerRequest{})
	wantWords(t, "the refusal", fmt.Sprint(err), "a (10.0.1.1:80), b (10.0.1.1:81)")
}

func TestTheQuorumNeedsAServerBlockThatAResourceServes(t *testing.T) {
	f, c, text := withBalancer(t, strings.NewReplacer(".1:", ".11:", ".2:", ".12:").Replace(twoServers)+"\nquorum = 2", "b")
	if err := commitText(t, f, c, strings.NewReplacer(`check "tcp" {}`, "", "clone {}", "clone {}\ncheck \"http\" {}").Replace(text)); err != nil {
		t.Fatal(err)
	}
	_, err := c.Resource(t.Context(), "app", "ban", ResourceRequest{Node: "n2"}, false)
	wantWords(t, "the refusal", fmt.Sprint(err), "below its quorum of 2 servers, so it is treated as a failed resource")
}

func TestAnAddressChangesInBothPlaces(t *testing.T) {
	f, c, text := withBalancer(t, twoServers)
	text += `resource "vip" "ip" { ip = "10.0.0.100" }`
	for _, step := range [][2]string{
		{text, "<nil>"},
		{strings.Replace(text, `100" }`, `101" }`, 1), "lb listens on 10.0.0.100, which no vip provides"},
		{strings.Replace(text, ".100", ".101", 1), "lb listens on 10.0.0.101, which no vip provides"},
		{strings.ReplaceAll(text, ".100", ".101"), "<nil>"},
	} {
		wantWords(t, "the change", fmt.Sprint(commitText(t, f, c, step[0])), step[1])
	}
}

func TestAllBackupsTryTheChecks(t *testing.T) {
	f, c, text := withBalancer(t, twoServers+"\nprefers = { n1 = 100 }")
	f.must(t, state.Command{SetVerdicts: &state.SetVerdicts{Resource: "lb", Node: "n1", Verdicts: map[string]state.Verdict{"a": {Good: true}}}})
	f.failChecks("tcp", "n2")
	all := document(text)
	all.All = true
	for occasion, candidate := range map[string]Candidate{"doctor": all, "another server": document(strings.Replace(text, "10.0.1.2", "10.0.1.3", 1))} {
		plan, err := c.Plan(t.Context(), candidate)
		if err != nil {
			t.Fatal(err)
		}
		wantWords(t, occasion, fmt.Sprint(plan.Diagnostics), "n2: ", "if lb moved to this node, it would lose 2 of 2 servers that are healthy when checked from n1: a, b")
	}
}

// slowTrials is a cluster whose nodes take half of their time for a trial, as with a default check that gets no answer.
type slowTrials struct{ balancing }

func (b slowTrials) Check(ctx context.Context, node string, questions []precheck.Question, limit time.Duration) ([]precheck.Answer, error) {
	if end, ok := ctx.Deadline(); ok && time.Until(end) < limit/2 && questions[0].Params["targets"] != "" {
		return nil, context.DeadlineExceeded
	}
	return b.balancing.Check(ctx, node, questions, limit)
}

func TestAHandoverWaitsForChecksThatTimeOut(t *testing.T) {
	f, _, _ := withBalancer(t, twoServers+"\nprefers = { n1 = 100 }")
	f.must(t, state.Command{SetVerdicts: &state.SetVerdicts{Resource: "lb", Node: "n1", Verdicts: map[string]state.Verdict{"a": {Good: true}}}})
	f.failChecks("tcp", "n2")
	_, err := serve(t, slowTrials{balancing{f}}).Node(t.Context(), "n1", "standby", NodeRequest{}, true)
	wantWords(t, "the standby", fmt.Sprint(err), "lb would not work on n2")
}

func TestACleanupTriesTheDirectorThatReturns(t *testing.T) {
	f, c, _ := withBalancer(t, twoServers+"\nprefers = { n1 = 100 }")
	f.mu.Lock()
	f.broken = map[string]bool{"lb": true}
	f.step(policy.Action{ID: "start n1", Kind: policy.ResourceAction, Task: policy.TaskStart, Resource: "lb", Node: "n1", Class: "holdfast", Type: state.VirtualServerType})
	f.broken = nil
	f.mu.Unlock()
	f.must(t, state.Command{SetNode: &state.SetNode{Node: "n2", Standby: new(false)}}) // any command lets the cluster recover
	f.must(t, state.Command{SetVerdicts: &state.SetVerdicts{Resource: "lb", Node: "n2", Verdicts: map[string]state.Verdict{"a": {Good: true}}}})
	f.failChecks("tcp", "n1")
	for force, want := range map[bool]string{false: "lb would not work on n1", true: "<nil>"} {
		_, err := c.Resource(t.Context(), "lb", "cleanup", ResourceRequest{Force: force}, true)
		wantWords(t, "the cleanup", fmt.Sprint(err), want)
	}
}
