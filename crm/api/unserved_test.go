package api

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	twoServers = `server "a" { address = "10.0.1.1:80" }
server "b" { address = "10.0.1.2:80" }`
	balanced = `
options { fencing-enabled = false }
resource "process" "app" {
  command = "/bin/app"
  clone {}
}
resource "virtual_server" "lb" {
  address = "10.0.0.100"
  listen  = "tcp:80"
  check "tcp" {}
SERVERS
}
`
)

// balancing is a daemon whose nodes have the agent virtual_server.
type balancing struct{ *fakeDaemon }

func (f balancing) Agents() AgentSource { return f }

func (f balancing) AgentNames(ctx context.Context) []string {
	return append(f.fakeDaemon.AgentNames(ctx), "holdfast:virtual_server")
}

func (f balancing) AgentMetadata(ctx context.Context, spec agents.Spec) (*agents.Metadata, error) {
	if spec.Type == state.VirtualServerType {
		return balance.New(balance.Config{}).Metadata(ctx, spec)
	}
	return f.fakeDaemon.AgentMetadata(ctx, spec)
}

// withBalancer is a cluster with a virtual server on which some servers are drained, and its text.
func withBalancer(t *testing.T, servers string, drained ...string) (*fakeDaemon, *Client, string) {
	t.Helper()
	f := newFakeDaemon(t, "n1", "n2")
	f.addresses = map[string][]string{"n1": {"10.0.1.11:7413"}, "n2": {"10.0.1.12:7413"}}
	c, text := serve(t, balancing{f}), strings.Replace(balanced, "SERVERS", servers, 1)
	if _, err := c.Commit(t.Context(), document(text)); err != nil {
		t.Fatal(err)
	}
	for _, name := range drained {
		if _, err := c.SetServer(t.Context(), "lb", name, "drain", ServerRequest{Force: true}); err != nil {
			t.Fatal(err)
		}
	}
	return f, c, text
}

func TestARenamedServerLosesItsWeight(t *testing.T) {
	_, c, text := withBalancer(t, twoServers)
	if _, err := c.SetServer(t.Context(), "lb", "a", "weight", ServerRequest{Weight: new(int)}); err != nil {
		t.Fatal(err)
	}
	plan, err := c.Plan(t.Context(), document(strings.Replace(text, `"a"`, `"c"`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the plan", strings.Join(plan.Undrained, ""), "was given weight 0 under the name a in lb, but will have weight 1 under the name c")
}

func TestAServerThatReturnsDrainedIsTold(t *testing.T) {
	f, c, text := withBalancer(t, twoServers)
	if _, err := c.SetServer(t.Context(), "lb", "a", "drain", ServerRequest{}); err != nil {
		t.Fatal(err)
	}
	without := document(strings.NewReplacer(`"a"`, `"c"`, "10.0.1.1:", "10.0.1.3:").Replace(text))
	without.Base = f.State().Config.Version
	if _, err := c.Commit(t.Context(), without); err != nil {
		t.Fatal(err)
	}
	plan, err := c.Plan(t.Context(), document(text))
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the plan", strings.Join(plan.Undrained, ""), "a of lb is still drained", "'crm lb ready lb a'")
}

func TestAServerThatIsRenamedBackIsToldOfItsDrain(t *testing.T) {
	f, c, text := withBalancer(t, twoServers, "a")
	renamed := document(strings.Replace(text, `"a"`, `"c"`, 1))
	renamed.Base = f.State().Config.Version
	if _, err := c.Commit(t.Context(), renamed); err != nil {
		t.Fatal(err)
	}
	plan, err := c.Plan(t.Context(), document(text))
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the plan", strings.Join(plan.Undrained, ""), "a of lb is still drained")
}

func TestAVirtualAddressLeadsToItsName(t *testing.T) {
	_, c, _ := withBalancer(t, twoServers)
	for word, known := range map[string]bool{"10.0.0.100": true, "10.0.0.100:80": true, "10.0.0.100:81": false, "10.0.0.101:80": false} {
		_, err := c.SetServer(t.Context(), word, "a", "drain", ServerRequest{})
		if kindOf(err) != NoSuch || strings.HasSuffix(err.Error(), word+": lb") != known {
			t.Errorf("%s: %v", word, err)
		}
	}
}

func TestAServerThatAnswersNoClientIsNoLastServer(t *testing.T) {
	f, c, text := withBalancer(t, twoServers)
	f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: f.mustPlace(t, "lb"), Name: fault.SilentAttribute, Value: "lb 10.0.1.2:80"}})
	_, err := c.SetServer(t.Context(), "lb", "a", "drain", ServerRequest{})
	wantWords(t, "the drain", fmt.Sprint(err), "a is the last server of lb that answers clients", "-F")
	next := document(strings.Replace(text, `address = "10.0.1.1:80"`, "\naddress = \"10.0.1.1:80\"\nweight = 0\n", 1))
	next.Base = f.State().Config.Version
	_, err = c.Commit(t.Context(), next)
	wantWords(t, "the commit", fmt.Sprint(err), "lb would have only servers that do not respond to clients (10.0.1.2:80)", "-F")
	if _, err := c.SetServer(t.Context(), "lb", "b", "drain", ServerRequest{}); err != nil {
		t.Error(err)
	}
}

func TestAConfigurationThatLeavesNoServer(t *testing.T) {
	const b, noWeight = `server "b" { address = "10.0.1.2:80" }`, "server \"b\" {\naddress = \"10.0.1.2:80\"\nweight = 0\n}"
	for name, story := range map[string]struct {
		servers, drained, failed string
		edits                    []string
		unserved, undrained      string
	}{
		"the other is removed":         {servers: twoServers, drained: "a", edits: []string{b, ""}, unserved: "(a is drained): new connections are refused"},
		"the other has no weight":      {servers: twoServers, drained: "a", edits: []string{b, noWeight}, unserved: "(a is drained, b has weight 0)"},
		"the check is removed":         {servers: twoServers, edits: []string{`check "tcp" {}`, ""}, undrained: "no longer has a health check"},
		"a failed one loses its check": {servers: twoServers, failed: "a", edits: []string{`check "tcp" {}`, ""}, undrained: "a of lb fails its checks now"},
		"a failed one is left":         {servers: twoServers, failed: "a", edits: []string{b, ""}, unserved: "(a has failed): new connections go to the servers that failed last"},
		"a failed one is renamed":      {servers: twoServers, failed: "a", edits: []string{b, noWeight, `"a"`, `"c"`}, unserved: "(c has failed, b has weight 0)"},
		"all is renamed":               {servers: b, edits: []string{b, noWeight, `"lb"`, `"front"`}, unserved: "front is left without"},
		"the sorry server is left":     {servers: b, edits: []string{b, noWeight + "\nsorry = \"10.0.1.9\""}, unserved: "go to the sorry server"},
		"the clone is stopped":         {servers: "servers = app", edits: []string{"clone {}", "clone {}\nmeta { target-role = \"Stopped\" }"}, unserved: "runs nowhere"},
		"the clone avoids the last":    {servers: "servers = app", drained: "n1", edits: []string{"clone {}", "clone {}\navoids = [n2]"}, unserved: "(n1 is drained)"},
		"one of two is removed":        {servers: twoServers, edits: []string{b, ""}},
		"a failed one is replaced":     {servers: twoServers, failed: "a", edits: []string{b, "", "10.0.1.1:", "10.0.1.3:"}},
		"none serves as it is":         {servers: twoServers, drained: "a b", edits: []string{b, ""}},
		"it is stopped along with it":  {servers: b, edits: []string{b, noWeight + "\nmeta { target-role = \"Stopped\" }"}},
		"a drained one is renamed":     {servers: twoServers, drained: "a", edits: []string{`"a"`, `"c"`}, undrained: "10.0.1.1:80 is drained under the name a in lb, but will get connections under the name c"},
	} {
		t.Run(name, func(t *testing.T) {
			f, c, text := withBalancer(t, story.servers, strings.Fields(story.drained)...)
			if story.failed != "" {
				verdicts := map[string]state.Verdict{story.failed: {Why: "refused"}, "b": {Good: true}}
				f.must(t, state.Command{SetVerdicts: &state.SetVerdicts{Resource: "lb", Node: f.mustPlace(t, "lb"), Verdicts: verdicts}})
			}
			next := document(strings.NewReplacer(story.edits...).Replace(text))
			next.Base = f.State().Config.Version
			plan, err := c.Plan(t.Context(), next)
			if err != nil {
				t.Fatal(err)
			}
			for _, told := range [][2]string{{strings.Join(plan.Unserved, ""), story.unserved}, {strings.Join(plan.Undrained, ""), story.undrained}} {
				if !strings.Contains(told[0], told[1]) || told[1] == "" && told[0] != "" {
					t.Errorf("the plan says %q, want %q", told[0], told[1])
				}
			}
			if story.unserved != "" {
				if _, err := c.Commit(t.Context(), next); kindOf(err) != Unsafe {
					t.Fatalf("without force: %v", err)
				}
				next.Force = true
			}
			if _, err := c.Commit(t.Context(), next); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestACommandThatLeavesNoServer(t *testing.T) {
	_, c, _ := withBalancer(t, "servers = app", "n1")
	ctx := t.Context()
	if _, err := c.Node(ctx, "n2", "standby", NodeRequest{}, false); kindOf(err) != Unsafe || !strings.Contains(err.Error(), "(n1 is drained)") {
		t.Errorf("standby: %v", err)
	}
	if _, err := c.Resource(ctx, "app", "ban", ResourceRequest{Node: "n2"}, false); kindOf(err) != Unsafe {
		t.Errorf("ban: %v", err)
	}
	if dry, err := c.Resource(ctx, "app", "stop", ResourceRequest{}, true); err != nil || len(dry.Plan.Unserved) != 1 {
		t.Errorf("stop: %+v, %v", dry, err)
	}
	if plan, err := c.Plan(ctx, Candidate{Unchanged: true, If: []string{"node-standby=n2"}}); err != nil || len(plan.Unserved) != 1 {
		t.Errorf("an imagined standby: %+v, %v", plan, err)
	}
	if _, err := c.Node(ctx, "n1", "standby", NodeRequest{}, true); err != nil {
		t.Errorf("standby of the drained node: %v", err)
	}
	if _, err := c.Node(ctx, "n2", "standby", NodeRequest{Force: true}, false); err != nil {
		t.Errorf("with force: %v", err)
	}
}

// A director in maintenance is given no change of the configuration.
func TestMaintenanceGoesByTheServersInUse(t *testing.T) {
	const b, added = `server "b" { address = "10.0.1.2:80" }`, `server "c" { address = "10.0.1.3:80" }`
	for _, scope := range []string{"node", "resource"} {
		t.Run(scope, func(t *testing.T) {
			f, c, text := withBalancer(t, twoServers)
			ctx := t.Context()
			maintenance := func(on bool) {
				var err error
				if scope == "resource" {
					_, err = c.Resource(ctx, "lb", "maintenance", ResourceRequest{Off: !on}, false)
				} else {
					_, err = c.Node(ctx, f.mustPlace(t, "lb"), map[bool]string{true: "maintenance", false: "ready"}[on], NodeRequest{}, false)
				}
				if err != nil {
					t.Fatal(err)
				}
			}
			expect := func(second string, waits bool) {
				t.Helper()
				st, err := c.Status(ctx)
				if err != nil {
					t.Fatal(err)
				}
				warned := strings.Contains(fmt.Sprint(st.Warnings), "a change to lb is deferred")
				if vs := st.VirtualServers[0]; vs.Servers[1].Name != second || vs.Outdated != waits || warned != waits {
					t.Errorf("%+v, %v", vs, st.Warnings)
				}
			}
			maintenance(true)
			expect("b", false)
			next := document(strings.Replace(text, b, added, 1))
			next.Base = f.State().Config.Version
			if plan, err := c.Plan(ctx, next); err != nil || len(plan.Deferred) != 2 {
				t.Fatalf("%+v, %v", plan, err)
			}
			if _, err := c.Commit(ctx, next); err != nil {
				t.Fatal(err)
			}
			expect("b", true)
			for _, step := range [][3]string{
				{"drain", "b"}, {"drain", "a", "for lb (-F"}, {"ready", "b"}, {"drain", "c"}, {"drain", "a", "once the pending change"},
			} {
				_, err := c.SetServer(ctx, "lb", step[1], step[0], ServerRequest{})
				if (err != nil) != (step[2] != "") || !strings.Contains(fmt.Sprint(err), step[2]) {
					t.Errorf("%q: %v", step, err)
				}
			}
			maintenance(false)
			expect("c", false)
		})
	}
}

func TestAPlanSaysWhatAStopOfTheDirectorResets(t *testing.T) {
	f, c, _ := withBalancer(t, twoServers+"\nreturn = \"route\"")
	ctx := t.Context()
	expect := func(want string) {
		t.Helper()
		move, err := c.Resource(ctx, "lb", "move", ResourceRequest{Force: true}, true)
		if err != nil {
			t.Fatal(err)
		}
		standby, err := c.Node(ctx, f.mustPlace(t, "lb"), "standby", NodeRequest{}, true)
		if err != nil {
			t.Fatal(err)
		}
		restart, err := c.Resource(ctx, "lb", "restart", ResourceRequest{}, true)
		if err != nil {
			t.Fatal(err)
		}
		for verb, dry := range map[string]*Change{"move": move, "standby": standby, "restart": restart} {
			if got := strings.Join(dry.Plan.Resets, "\n"); !strings.Contains(got, want) || (got == "") != (want == "") {
				t.Errorf("%s: got %q, want %q", verb, got, want)
			}
		}
	}
	expect("")
	if _, err := c.SetServer(ctx, "lb", "b", "weight", ServerRequest{Weight: new(3)}); err != nil {
		t.Fatal(err)
	}
	expect("opened before the weight was set for b")
	if _, err := c.SetServer(ctx, "lb", "a", "drain", ServerRequest{}); err != nil {
		t.Fatal(err)
	}
	expect("to drained servers (a)")
	for _, verb := range []string{"move", "restart"} {
		done, err := c.Resource(ctx, "lb", verb, ResourceRequest{Force: true}, false)
		if err != nil || !strings.Contains(fmt.Sprint(done.Resets), "to drained servers (a)") {
			t.Errorf("%s, carried out: %+v, %v", verb, done, err)
		}
	}
}

func TestAGroupStandsForTheVirtualServersThatRunWithIt(t *testing.T) {
	_, c, _ := withBalancer(t, twoServers+`
  with = [front]
}
group "front" {
  resource "process" "member" { command = "/bin/member" }
}
resource "virtual_server" "follower" {
  address = "10.0.0.100"
  listen  = "tcp:81"
  with    = [lb]
  server "a" { address = "10.0.1.1:81" }`)
	for _, name := range []string{"front", "lb"} {
		all, err := c.VirtualServers(t.Context(), name)
		if err != nil || all[0].Resource != "lb" || name == "lb" && len(all) != 1 {
			t.Errorf("%s: %+v, %v", name, all, err)
		}
		if results, err := c.RunChecks(t.Context(), name); err != nil || results[0].Resource != "lb" {
			t.Errorf("the checks of %s: %+v, %v", name, results, err)
		}
	}
}

func TestWhatIsDeletedInMaintenanceGoesOnServing(t *testing.T) {
	for name, edit := range map[string]func(string) string{
		"the virtual server": func(text string) string { return text[:strings.Index(text, `resource "virtual_server"`)] },
		"its clone":          strings.NewReplacer(`"app"`, `"next"`, "= app", "= next").Replace,
	} {
		t.Run(name, func(t *testing.T) {
			f, c, text := withBalancer(t, "servers = app")
			ctx := t.Context()
			f.must(t, state.Command{SetCluster: &state.SetCluster{Maintenance: new(true)}})
			next := document(edit(text))
			next.Base, next.Force = f.State().Config.Version, true
			if plan, err := c.Plan(ctx, next); err != nil || len(plan.Deferred) != 2 || len(plan.Unserved) > 0 {
				t.Errorf("%+v, %v", plan, err)
			}
			if _, err := c.Commit(ctx, next); err != nil {
				t.Fatal(err)
			}
			all, err := c.VirtualServers(ctx, "lb")
			if err != nil || len(all[0].Servers) != 2 || all[0].Deleted != (name == "the virtual server") {
				t.Errorf("%+v, %v", all, err)
			}
		})
	}
}

func TestAWeightThatIsOverriddenIsTold(t *testing.T) {
	f, c, text := withBalancer(t, twoServers)
	five := 5
	if _, err := c.SetServer(t.Context(), "lb", "a", "weight", ServerRequest{Weight: &five}); err != nil {
		t.Fatal(err)
	}
	for server, told := range map[string]bool{`address = "10.0.1.1:80"`: true, `address = "10.0.1.2:80"`: false} {
		next := document(strings.Replace(text, server, "\n"+server+"\nweight = 2\n", 1))
		next.Base = f.State().Config.Version
		plan, err := c.Plan(t.Context(), next)
		if err != nil || strings.Contains(strings.Join(plan.Undrained, ""), "'crm lb weight lb a default'") != told {
			t.Errorf("%s: %+v, %v", server, plan, err)
		}
	}
}

func TestAPlanSaysThatARestartOfTheCloneTakesAllServers(t *testing.T) {
	f, c, text := withBalancer(t, "servers = app")
	ctx := t.Context()
	expect := func(p *Plan, want string) {
		t.Helper()
		if got := strings.Join(p.Resets, "\n"); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	dry := func(name, verb string, req ResourceRequest) *Plan {
		t.Helper()
		change, err := c.Resource(ctx, name, verb, req, true)
		if err != nil {
			t.Fatal(err)
		}
		return change.Plan
	}
	const none = "lb has no server until app-clone has started again"
	expect(dry("app", "restart", ResourceRequest{}), none)
	expect(dry("app", "stop", ResourceRequest{}), "")
	other := map[string]string{"n1": "n2", "n2": "n1"}[f.mustPlace(t, "lb")]
	if got := fmt.Sprint(dry("app", "ban", ResourceRequest{Node: other}).Resets); !strings.Contains(got, "'crm lb drain lb "+other+" --wait'") {
		t.Errorf("a ban says %s", got)
	}
	expect(dry("lb", "restart", ResourceRequest{}), "resets all its connections")
	next := document(strings.Replace(text, "/bin/app", "/bin/other", 1))
	next.Base = f.State().Config.Version
	plan, err := c.Plan(ctx, next)
	if err != nil {
		t.Fatal(err)
	}
	expect(plan, none)
}

func TestANodeThatCouldNotBalanceIsNamed(t *testing.T) {
	f, c, _ := withBalancer(t, twoServers)
	director := f.mustPlace(t, "lb")
	other := map[string]string{"n1": "n2", "n2": "n1"}[director]
	line := CouldNotRun([]string{"first", "lb"}, "forwarding is off")
	f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: other, Name: AilmentsAttribute, Value: line}})
	plan, err := c.Plan(t.Context(), Candidate{Unchanged: true, If: []string{"node-standby=" + director}})
	if err != nil || fmt.Sprint(plan.Doubts) != "[lb would fail to start on "+other+": forwarding is off]" {
		t.Errorf("%+v, %v", plan, err)
	}
}

func TestAVirtualServerWithoutAGoodServerIsCritical(t *testing.T) {
	f, c, _ := withBalancer(t, twoServers)
	for _, good := range []bool{true, false} {
		verdicts := map[string]state.Verdict{"a": {Why: "refused"}, "b": {Good: good}}
		f.must(t, state.Command{SetVerdicts: &state.SetVerdicts{Resource: "lb", Node: f.mustPlace(t, "lb"), Verdicts: verdicts}})
		if st, err := c.Status(t.Context()); err != nil || (st.Health == Failed) == good {
			t.Errorf("b is good: %v; %v, %v", good, st.Reasons, err)
		}
	}
}

func TestAMistypedAddressIsTold(t *testing.T) {
	_, c, text := withBalancer(t, twoServers+`
  with = [front]
}
resource "vip" "front" {
  ip = "10.0.0.100"`)
	const warning = "lb listens on 10.0.0.10, which no vip provides"
	if st, err := c.Status(t.Context()); err != nil || strings.Contains(fmt.Sprint(st.Reasons), "no vip") {
		t.Errorf("before: %v, %v", st.Reasons, err)
	}
	typo := document(strings.Replace(text, `address = "10.0.0.100"`, `address = "10.0.0.10"`, 1))
	typo.Base = 1
	if plan, err := c.Plan(t.Context(), typo); err != nil || !strings.Contains(fmt.Sprint(plan.Resets), "lb no longer takes connections at 10.0.0.100 tcp:80") {
		t.Errorf("%+v, %v", plan, err)
	}
	typo.Force = true
	if _, err := c.Commit(t.Context(), typo); err != nil {
		t.Fatal(err)
	}
	if st, err := c.Status(t.Context()); err != nil || !strings.Contains(fmt.Sprint(st.Reasons), warning) {
		t.Errorf("%v, %v", st.Reasons, err)
	}
}

// A table that is put back before the monitor runs, as just after a restart of the daemon, is told by the watch alone.
func TestARepairDoesNotTurnAReloadIntoARestart(t *testing.T) {
	f, c, text := withBalancer(t, twoServers+"\nprefers = { n1 = 100 }")
	n := f.State().Nodes["n1"]
	h := n.History["lb"]
	start, _ := h.LastRecord("lb")
	start.RestartParams, start.RestartDigest = " address", policy.ParameterDigest(h.Last.Params, " address")
	h.Records[start.ID] = start
	f.must(t, state.Command{Result: &state.Result{Node: "n1", Incarnation: n.Incarnation, Resource: "lb", Record: policy.OpRecord{TransitionID: start.TransitionID, ExitReason: "it was put back"}}})
	next := document(strings.Replace(text, "10.0.1.2:80", "10.0.1.3:80", 1))
	next.Base = 1
	plan, err := c.Plan(t.Context(), next)
	if err != nil {
		t.Fatal(err)
	}
	if got := plan.Text(); strings.Contains(got, "stop lb") || !strings.Contains(got, "reload") {
		t.Error(got)
	}
}

func TestAMoveTellsOfServersThatTwoVirtualServersShare(t *testing.T) {
	for port, want := range map[string]bool{"80": true, "81": false} {
		_, c, _ := withBalancer(t, twoServers+`
  return  = "route"
  prefers = { n1 = 100 }
}
resource "virtual_server" "other" {
  address = "10.0.0.101"
  listen  = "tcp:80"
  return  = "route"
  server "a" { address = "10.0.1.1:`+port+`" }`)
		dry, err := c.Node(t.Context(), "n1", "standby", NodeRequest{Force: true}, true)
		if err != nil || strings.Contains(strings.Join(dry.Plan.Resets, ""), "active downloads may hang") != want {
			t.Errorf("port %s: %+v, %v", port, dry, err)
		}
	}
}

func TestAStandbyBelowTheQuorumNeedsForce(t *testing.T) {
	for quorum, want := range map[string]string{"1": "<nil>", "2": "lb falls below its quorum of 2 servers"} {
		f, c, _ := withBalancer(t, "servers = app\nquorum = "+quorum)
		verdicts := map[string]state.Verdict{"n1": {Good: true}, "n2": {Good: true}}
		f.must(t, state.Command{SetVerdicts: &state.SetVerdicts{Resource: "lb", Node: f.mustPlace(t, "lb"), Verdicts: verdicts}})
		_, err := c.Node(t.Context(), "n2", "standby", NodeRequest{}, false)
		wantWords(t, "quorum "+quorum, fmt.Sprint(err), want)
	}
}

func TestAPlanTellsOfACloneThatHasYetToListen(t *testing.T) {
	_, c, text := withBalancer(t, "servers = app")
	green := strings.Replace(text, "servers = app", "servers = green", 1) + "resource \"process\" \"green\" {\ncommand = \"/bin/green\"\nclone {}\n}\n"
	plan, err := c.Plan(t.Context(), document(green))
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the plan", fmt.Sprint(plan.Resets), "switches to green-clone when the checks pass", "in an earlier change")
}

func TestAPlanSaysWhyAClonesNodesAreNotEnough(t *testing.T) {
	_, c, text := withBalancer(t, "servers = app")
	for edit, want := range map[[2]string]string{
		{"servers =", "quorum = 3\nservers ="}: "its quorum is 3 servers, but it has at most 2 available",
		{"10.0.0.100", "fd00::100"}:            "n1 has the address 10.0.1.11, in a different address family",
	} {
		plan, err := c.Plan(t.Context(), document(strings.Replace(text, edit[0], edit[1], 1)))
		if err != nil {
			t.Fatal(err)
		}
		wantWords(t, edit[1], fmt.Sprint(plan.Undrained, plan.Unserved), want)
	}
}

func TestAMoveTellsOfAnAddressThatDoesNotWaitForItsVirtualServer(t *testing.T) {
	const front = "group \"front\" {\nresource \"vip\" \"ip\" { ip = \"10.0.0.100\" }\n}\n"
	for order, told := range map[string]bool{"": true, "order \"o\" {\nfirst = lb\nthen = front\nkind = \"Optional\"\n}": false} {
		f, c, text := withBalancer(t, twoServers+"\nreturn = \"route\"")
		if err := commitText(t, f, c, strings.Replace(text, "return =", "with = [ip]\nreturn =", 1)+front+order); err != nil {
			t.Fatal(err)
		}
		change, err := c.Resource(t.Context(), "front", "ban", ResourceRequest{Node: f.mustPlace(t, "lb")}, false)
		if err != nil || strings.Contains(fmt.Sprint(change), "not ordered before its address") != told {
			t.Errorf("with %q: %v, %v", order, change, err)
		}
	}
}

func TestTheRestartOfAGroupInTheRightOrderTellsOfNoReset(t *testing.T) {
	f, c, text := withBalancer(t, twoServers+"\nreturn = \"route\"")
	text = strings.Replace(text, `resource "virtual_server"`, "group \"front\" {\nresource \"virtual_server\"", 1)
	if err := commitText(t, f, c, text+"resource \"vip\" \"ip\" { ip = \"10.0.0.100\" }\n}"); err != nil {
		t.Fatal(err)
	}
	if change, err := c.Resource(t.Context(), "front", "restart", ResourceRequest{}, false); err != nil || len(change.Resets) > 0 {
		t.Errorf("%v, %v", change, err)
	}
}
