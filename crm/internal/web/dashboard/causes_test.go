package dashboard

import (
	"context"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

var fencedShop = strings.Replace(shop, "options { fencing-enabled = false }", `fence "fence_test" "power" { targets = [n1, n2, n3] }`, 1)

func lacks(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(words(page), text) {
			t.Errorf("the page says %q:\n%s", text, words(page))
		}
	}
}

// The state keeps only the start that has followed a stop.
func TestAResultHasAllStepsInOrder(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	c.broken["back"] = "no disk"
	says(t, c.do("do=restart&resource=shop"), "Done stop back on n2 Done stop front on n2 Done start front on n2 Failed", "no disk")

	c = newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	_, page := c.request(admin, "/ui/plan", url.Values{"do": {"apply"}, "base": {"1"}, "document": {"shop.hcl"}, "opened": {"shop.hcl"}, "text": {strings.Replace(shop, "/bin/front", "/bin/new", 1)}})
	_, page = c.request(admin, "/ui/do", formOf(page))
	says(t, page, "Result Done Done stop back on n2 Done stop front on n2 Done start front on n2 Done start back on n2 If you keep")
}

func TestAMaintenanceIsNamedAsWhatHoldsRecoveryBack(t *testing.T) {
	c := newCluster(t, 3)
	c.configure("shop.hcl", fencedShop, "")
	_, page := c.request(admin, "/ui/plan?do=cluster-maintenance", nil)
	says(t, page, "a lost node is not fenced")
	c.do("do=cluster-maintenance")
	c.apply(state.Command{Lost: &state.Lost{Node: "n2", Boot: 1, Seen: c.State().Index}})
	for _, address := range []string{"/ui/resource?name=shop", "/ui/node?name=n2"} {
		_, page = c.request(admin, address, nil)
		says(t, page, "The cluster is in maintenance. No node is fenced and no resource is recovered until maintenance ends.", "End maintenance…")
	}
	_, page = c.request(looker, "/ui/plan?do=cluster-ready", nil)
	says(t, page, "ignores resources that were started or stopped manually")
}

func TestAStoppedDependencyIsNamedAsTheCause(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", strings.Replace(shop, "prefers =", "after = [mailer]\nprefers =", 1), "")
	c.do("do=stop&resource=mailer")
	_, page := c.request(admin, "/ui/resource?name=shop", nil)
	says(t, page, "shop is down", "Set manually: mailer", "Start mailer…")
}

func TestAStoppedPartnerIsNamedAsTheCause(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", strings.Replace(shop, "prefers =", "with = [mailer]\nprefers =", 1), "")
	c.do("do=stop&resource=mailer")
	_, page := c.request(admin, "/ui/resource?name=shop", nil)
	says(t, page, "shop is down", "Set manually: mailer", "action-blocked", "Start mailer…")
}

func TestAStartOfAGroupNamesTheMemberThatStaysStopped(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	c.do("do=stop&resource=back")
	_, page := c.request(admin, "/ui/resource?name=shop", nil)
	says(t, page, "Stop… Restart…")
	c.do("do=stop&resource=shop")
	_, page = c.request(admin, "/ui/plan?do=start&resource=shop", nil)
	says(t, page, "back was stopped manually, and remains stopped")
	says(t, c.do("do=start&resource=shop"), "back was stopped manually, and remains stopped")
}

func TestAFencingStaysInViewAfterTheNodeIsBack(t *testing.T) {
	c := newCluster(t, 3)
	c.configure("shop.hcl", shop, "")
	s := *c.State()
	s.FenceLog = []state.FenceRecord{
		{Target: "n3", OK: true, Ended: s.Clock - 2*incidentsLast.Milliseconds()},
		{Target: "n2", OK: true, Reason: "it was lost", Ended: s.Clock},
	}
	c.state = &s
	_, page := c.request(looker, "/", nil)
	says(t, page, "n2 was fenced it was lost")
	lacks(t, page, "n3 was fenced")
}

func TestPagesOfferWhatTheViewerMayDo(t *testing.T) {
	c := newCluster(t, 2)
	text := strings.Replace(shop, "options {", "acl_role \"team\" { operate = [back] }\noptions {\nenable-acl = true\n", 1)
	text = strings.Replace(text, "false }", "false\n}", 1)
	c.configure("shop.hcl", shop, "")
	c.configure("shop.hcl", text, "")
	c.configure("shop.hcl", text+"# more\n", "")
	otto := api.Person{Name: "otto", Roles: []string{"team"}}
	_, page := c.request(otto, "/ui/resource?name=mailer", nil)
	says(t, page, "may preview these actions, but not run them: Stop…")
	_, page = c.request(otto, "/ui/resource?name=back", nil)
	lacks(t, page, "may preview these actions", "Move…")
	_, page = c.request(otto, "/ui/plan?do=stop&resource=mailer", nil)
	says(t, page, "not apply it: this needs the role operate (or permission to operate mailer)")
	_, page = c.request(api.Person{Name: "deploy", Roles: []string{"configure"}}, "/ui/plan?do=rollback&version=1", nil)
	says(t, page, "This reverts configuration versions 2 through 3", "not apply it: this needs the role all")

	c.crawl(otto)
	if refused, err := c.pages.client.Refusals(api.WithPerson(context.Background(), admin)); err != nil || len(refused) > 0 {
		t.Errorf("looking at pages is in the audit: %v, %v", refused, err)
	}

	c.configure("shop.hcl", shop, "")
	_, page = c.request(admin, "/ui/plan?do=rollback&version=3", nil)
	says(t, page, "this changes access permissions:", "grants-rights", "team gets operate")
}

func TestNoticesOfAnOutageSayWhatToDo(t *testing.T) {
	for code, advice := range map[finding.Code]string{health.FencingFailed: "crm node confirm-off", health.NoQuorum: "Start the nodes that are off"} {
		page, err := markup("notices-item", noticeOf(&api.Status{}, api.Finding{Code: code, Critical: true, Node: "n2"}))
		if err != nil {
			t.Fatal(err)
		}
		says(t, string(page), string(code), advice)
	}
}

func TestAFailureThatWasRecoveredIsNoCause(t *testing.T) {
	event := func(index uint64, task string, failed bool) history.Event {
		return history.Event{Place: history.Place{Index: index}, Kind: history.Resource, Resource: "web", Task: task, Failed: failed}
	}
	st := &api.Status{Cluster: api.Cluster{Quorum: true}}
	st.Findings = []api.Finding{{Code: health.OperationFailed, Resource: "web", Node: "n2", Text: "start of web failed on n2"}}
	for _, x := range []struct {
		events     []history.Event
		rule, note string
		blamed     bool
	}{
		{[]history.Event{event(1, "start", true), event(2, "start", false), event(3, "stop", false)}, "order", "db is stopped", false},
		{[]history.Event{event(1, "start", true), event(2, "start", false), event(3, "stop", false)}, "failed-too-often", "run 'crm resource cleanup web' to retry", true},
		{[]history.Event{event(1, "start", false), event(2, "start", true), event(3, "stop", false)}, "", "", true},
	} {
		row := resourceRow{top: "web", primitive: "web", down: true}
		row.ID, row.Note, row.reasons = "web", x.note, []policy.Reason{{Rule: x.rule, Text: x.note}}
		got := noticesOf(st, nil, []resourceRow{row}, x.events)
		if strings.Contains(got[0].Detail, "failed on n2") != x.blamed || !x.blamed && (got[0].Detail != x.note || len(got) != 2) {
			t.Errorf("%+v: %+v", x, got)
		}
	}
}

func TestAResultGoesByWhereTheChangeHasEnded(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	c.broken["back"] = "no disk"
	says(t, c.do("do=restart&resource=shop"), "Result Failed")
	c.do("do=stop&resource=shop")
	c.do("do=cleanup&resource=shop")
	c.broken = map[string]string{"start back on n2": "no disk"}
	says(t, c.do("do=start&resource=shop"), "Result Done, with failures", "Current state Running front holdfast:process on n1")
	c.do("do=cleanup&resource=shop")
	says(t, c.do("do=move&resource=shop&node=n2"), "Result Failed", "Current state Running front holdfast:process on n1")
}

// The state forgets the failed stop with the node that is fenced for it.
func TestAFailedStopIsStillToldAfterItsFencing(t *testing.T) {
	c := newCluster(t, 3)
	c.configure("shop.hcl", fencedShop, "")
	c.broken["stop back on n2"] = "busy"
	f := followed{change: api.Change{Index: c.State().Index + 1, Object: "shop"}, concerned: map[string]bool{}}
	c.do("do=stop&resource=shop")
	c.apply(state.Command{Lost: &state.Lost{Node: "n2", Boot: 1, Seen: c.State().Index}})
	receipt := fencing.Receipt{Action: fencing.Off, Target: "n2", Boot: 1, Class: fencing.Manual}
	if out, _ := c.Propose(t.Context(), state.Command{FenceConfirm: &state.FenceConfirm{Target: "n2", Boot: 1, Receipt: receipt}}); out.Refused != nil {
		t.Fatal(out.Refused)
	}
	_, page := c.request(admin, f.link(), nil)
	says(t, page, "Result Done, with failures", "Failed stop of back on n2 failed", "Fenced off of node n2")
}

func TestWhatIfSaysWhatIsDownAfterwards(t *testing.T) {
	c := newCluster(t, 3)
	c.configure("shop.hcl", fencedShop, "")
	_, page := c.request(looker, "/ui/what-if?if=node-fail=n2&if=node-fail=n3", nil)
	says(t, page, "Goes down and stays down: shop, caches, mailer")
	lacks(t, page, "no fence device protects")
	_, page = c.request(looker, "/ui/what-if?if=node-fail=n2", nil)
	lacks(t, page, "Down", "Goes down")
	c.do("do=node-standby&node=n1")
	c.do("do=node-standby&node=n3")
	_, page = c.request(looker, "/ui/plan?do=node-standby&node=n2", nil)
	says(t, page, "Goes down and stays down: shop, caches, mailer")
}

func TestAnOutageSaysSinceWhen(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	op := func(second int64, task, node string) history.Event {
		return history.Event{At: at(second), Kind: history.Resource, Resource: "db", Task: task, Node: node}
	}
	lost := history.Event{At: at(5), Kind: history.Node, Node: "n2", Turn: history.Lost}
	alone := api.Cluster{Members: []api.Member{{Name: "n2", Voter: true, LastHeard: at(5)}, {Name: "n3", Voter: true, LastHeard: at(2)}}}
	for name, x := range map[string]struct {
		cluster api.Cluster
		row     resourceRow
		events  []history.Event
	}{
		"its node was fenced":   {api.Cluster{Quorum: true}, resourceRow{}, []history.Event{op(1, "start", "n2"), lost}},
		"a replica has started": {api.Cluster{Quorum: true}, resourceRow{}, []history.Event{op(1, "promote", "n2"), op(2, "stop", "n3"), lost, op(7, "start", "n3")}},
		"stopped, no quorum":    {alone, resourceRow{}, []history.Event{op(1, "start", "n1")}},
		"unheard, no quorum":    {alone, resourceRow{badge: nodeLost, Places: []place{{Node: "n2"}}}, nil},
	} {
		x.row.primitive = "db"
		if got := downNotice(&api.Status{Cluster: x.cluster}, x.row, nil, x.events).Since; !got.Equal(at(5)) {
			t.Errorf("%s: since %v", name, got)
		}
	}
}

func TestAVirtualServerWithoutAGoodServerIsCritical(t *testing.T) {
	st := &api.Status{Cluster: api.Cluster{Quorum: true}}
	st.Resources = []api.Resource{{ID: "lb", Instances: []policy.Placement{{Node: "n1", Role: policy.RoleStarted}}}}
	if s := newFrame(st, nil, nil, extras{}, nil).Summary; s.Word != "OK" {
		t.Errorf("without a finding: %+v", s)
	}
	st.Findings = []api.Finding{{Code: lbhealth.NoGoodServer, Critical: true, Resource: "lb", Text: "lb has no healthy server: new connections are refused"}}
	if s := newFrame(st, nil, nil, extras{}, nil).Summary; s.Word != "Critical" || s.Headline != st.Findings[0].Text || resourceRows(st, nil)[0].badge != noServer {
		t.Errorf("%+v", s)
	}
}

func TestTheHeadNamesWhatIsStoppedOnPurpose(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	c.do("do=stop&resource=shop")
	_, page := c.request(looker, "/", nil)
	says(t, page, "Stopped on purpose: shop")
}

func TestAnOutageLastsWhileAFailedStartIsTriedAgain(t *testing.T) {
	st := &api.Status{Cluster: api.Cluster{Quorum: true}}
	st.Resources = []api.Resource{{ID: "web", Instances: []policy.Placement{{Node: "n2", Role: policy.RoleStarted, Pending: policy.TaskStart}}}}
	first := newFrame(st, nil, nil, extras{}, nil).Summary
	st.Findings = []api.Finding{{Code: health.Down, Critical: true, Resource: "web", Node: "n1"}}
	if again := newFrame(st, nil, nil, extras{}, nil).Summary; first.Word != "Working" || again.Headline != "web is down" {
		t.Errorf("%+v, then %+v", first, again)
	}
}

func TestHeadAndBadgeFollowTheFindings(t *testing.T) {
	now := time.Now()
	for _, x := range []struct {
		finding api.Finding
		want    string
	}{
		{api.Finding{Code: health.Failing, Critical: true}, "Critical: web is down; Failing"},
		{api.Finding{Code: health.CheckNotPassed}, "Warning: web does not pass its check on n1 yet; Check fails"},
		{api.Finding{Code: health.Degraded}, "Warning: No service is down · 1 warning; Degraded"},
		{api.Finding{Code: health.OperationFailed, Since: now}, "Warning: web has just failed; Running"},
		{api.Finding{Code: health.OperationFailed, Since: now.Add(-time.Hour)}, "Warning: No service is down · 1 warning; Running"},
	} {
		x.finding.Resource, x.finding.Node = "web", "n1"
		st := &api.Status{Time: now, Cluster: api.Cluster{Quorum: true}, Findings: []api.Finding{x.finding}}
		st.Nodes = []api.Node{{NodeView: policy.NodeView{Name: "n1", Online: true}, FailCounts: []api.FailCount{{Resource: "web", Operation: "monitor_10000", Count: 1}}}}
		st.Resources = []api.Resource{{ID: "web", Instances: []policy.Placement{{Node: "n1", Role: policy.RoleStarted}}}}
		head := newFrame(st, nil, nil, extras{}, nil).Summary
		if got := head.Word + ": " + head.Headline + "; " + resourceRows(st, nil)[0].Word; got != x.want {
			t.Errorf("%s: %q", x.finding.Code, got)
		}
	}
}

func TestAMembersPageLeadsToItsGroup(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	_, page := c.request(admin, "/ui/resource?name=back", nil)
	says(t, page, "All of shop to")
	c.do("do=stop&resource=shop")
	for _, name := range []string{"back", "shop"} {
		_, page = c.request(admin, "/ui/resource?name="+name, nil)
		if says(t, page, "shop was stopped manually", "crm resource start shop"); strings.Contains(page, "target-role of") || strings.Contains(page, "start back") {
			t.Errorf("%s blames a member:\n%s", name, page)
		}
	}
}

func TestAnOutageSoonAfterAChangeOffersItsRollback(t *testing.T) {
	st := &api.Status{Config: api.ConfigInfo{Version: 7, Author: "ada", At: time.Now()}}
	for after, want := range map[time.Duration]int{-time.Minute: 0, time.Second: 1, time.Hour: 0} {
		if n := (notice{Since: st.Config.At.Add(after)}).afterChange(st, []api.Finding{{}}); len(n.Remedies) != want {
			t.Errorf("%v later: %+v", after, n)
		}
	}
}

// Each story has one event a second: + a start, - a stop, F a failure, ? the check has not passed yet, ! it has.
func TestARestartThatHasNotHelpedEndsNoOutage(t *testing.T) {
	kinds := map[rune]history.Event{
		'+': {Task: policy.TaskStart}, '-': {Task: policy.TaskStop}, 'F': {Task: policy.TaskMonitor, Failed: true},
		'?': {Task: policy.TaskMonitor, What: policy.CheckNotPassed}, '!': {Task: policy.TaskMonitor},
	}
	for story, want := range map[string]int64{"+F-+?F-+?": 1, "+-+?F-+?F-": 2, "+?!F-+?": 3, "+F-+F-+?": 4, "+?F-+F": -1} {
		var events []history.Event
		for i, c := range story {
			e := kinds[c]
			e.Kind, e.Resource, e.At = history.Resource, "web", time.Unix(int64(i), 0)
			events = append(events, e)
		}
		if got := max(-1, unprovenSince("web", events).Unix()); got != want {
			t.Errorf("%s: since %d, not %d", story, got, want)
		}
	}
}
