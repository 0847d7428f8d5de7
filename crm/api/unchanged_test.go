package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestASecondRequestChangesNothing(t *testing.T) {
	f, c := recordedLab(t)
	f.broken["site"] = true
	config, _ := json.Marshal(Candidate{Base: 1, Documents: document(richLab).Documents})
	draft := post(t, c, "drafts", `{"name":"next"}`)
	backup, err := c.Backup(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	saved, _ := json.Marshal(backup)
	for _, step := range []struct{ path, body, text string }{
		{"config", string(config), "the configuration is already active"},
		{"drafts", fmt.Sprintf(`{"name":"next","seen":%d,"documents":[{"name":"a","text":"b"}]}`, draft.Index), "the draft next has this text already"},
		{"nodes/n2/standby", "", "node n2 is in standby already"},
		{"nodes/n2/online", "", "node n2 is not in standby"},
		{"nodes/n2/maintenance", "", "node n2 is in maintenance already"},
		{"nodes/n2/ready", "", "node n2 is not in maintenance"},
		{"cluster/maintenance", "", "the cluster is in maintenance already"},
		{"cluster/maintenance", `{"off":true}`, "the cluster was not put into maintenance by a command"},
		{"resources/web/stop", "", "web will stop, as before"},
		{"resources/web/start", "", "web will run, as before"},
		{"resources/web/unmanage", "", "web is not managed, as before"},
		{"resources/web/manage", "", "web is managed, as before"},
		{"resources/web/ban", `{"node":"n2"}`, "web may not run on n2, as before"},
		{"resources/web/prefer", `{"node":"n1","score":"5"}`, "web prefers n1, as before"},
		{"resources/web/prefer", `{"node":"n1","score":"6"}`, "web prefers n1, as before"},
		{"resources/web/clear", "", "there is no ban, preference or move of web"},
		{"resources/site/cleanup", "", "no failures of site on any node are left"},
		{"attribute", `{"node":"n1","name":"rack","value":"7","lasting":true}`, "nothing changes"},
		{"attribute", `{"node":"n1","name":"rack","value":null,"lasting":true}`, "nothing changes"},
		{"virtual-servers/front/a/drain", "", "server a of front gets no new connections, as before"},
		{"virtual-servers/front/a/weight", `{"weight":3}`, "server a of front has weight 3, as before"},
		{"cluster/restore", string(saved), "the cluster already matches the backup"},
	} {
		if strings.HasSuffix(step.path, "cleanup") {
			clear(f.broken)
		}
		if first := post(t, c, step.path, step.body); !first.Changed {
			t.Errorf("%s: the first request changed nothing: %s", step.path, first.Text)
		}
		before := f.State()
		if second := post(t, c, step.path, step.body); second.Changed || !strings.HasPrefix(second.Text, step.text) || f.State() != before {
			t.Errorf("%s: the second request: %+v; the log went from %d to %d", step.path, second, before.Index, f.State().Index)
		}
		if step.path != "config" && step.path != "drafts" && post(t, c, step.path+"?dry-run=1", step.body).Changed {
			t.Errorf("%s: a dry run says that it would change something", step.path)
		}
	}
}

func TestNothingToDoIsNotSaidOfAStaleCopy(t *testing.T) {
	f, c := withLab(t, "n1", "n2")
	yes, stopped := true, "Stopped"
	for path, missed := range map[string]state.Command{
		"nodes/n2/online":     {SetNode: &state.SetNode{Node: "n2", Standby: &yes}},
		"resources/web/start": {SetResource: &state.SetResource{Resource: "web", TargetRole: &stopped}},
		"resources/web/clear": {AddRule: &state.ManualRule{ID: "ban", Resource: "web", Node: "n2", Score: "-INFINITY"}},
	} {
		f.quorum = false
		if res := fetch(t, c, "POST", "/v1/"+path, ""); res.StatusCode != http.StatusServiceUnavailable {
			t.Errorf("%s without quorum: %s", path, res.Status)
		}
		f.quorum, f.behind = true, func(f *fakeDaemon) { f.apply(missed) }
		if change := post(t, c, path, ""); !change.Changed || strings.Contains(change.Text, "nothing") {
			t.Errorf("%s on a node that lags: %+v", path, change)
		}
	}
	other := document(lab + "# newer\n").Documents
	f.behind = func(f *fakeDaemon) {
		f.apply(state.Command{SetConfig: &state.SetConfig{Base: 1, Documents: other, Policy: f.state.Config.Policy}})
	}
	same := document(lab)
	same.Base = 1
	if _, err := c.Commit(t.Context(), same); err == nil || apitypes.AsError(err).Kind != Stale {
		t.Errorf("the configuration that a lagging node has: %v", err)
	}
}

func TestAKeyLetsAChangeHappenOnceOnAnyNode(t *testing.T) {
	f, c := withLab(t, "n1", "n2")
	nodes := []*Client{c, serve(t, f)}
	const add = `{"node":"n1","name":"count","add":1}`
	var all sync.WaitGroup
	changes := make([]Change, 8)
	for i := range changes {
		all.Go(func() { changes[i] = post(t, nodes[i%2], "attribute", add, keyHeader, "one") })
	}
	all.Wait()
	changed := 0
	for _, change := range changes {
		if change.Changed {
			changed++
		}
	}
	if count := f.State().Nodes["n1"].Attributes["count"]; count != "1" || changed != 1 {
		t.Errorf("the count is %s after %d changes", count, changed)
	}
	first := post(t, c, "resources/web/restart", "", keyHeader, "two")
	before := f.State()
	if again := post(t, nodes[1], "resources/web/restart", "", keyHeader, "two"); again.Changed || again.Index != first.Index || f.State() != before {
		t.Errorf("the restart was %+v, and its repetition %+v", first, again)
	}
	if res := fetch(t, c, "POST", "/v1/resources/db/restart", "", keyHeader, "two"); res.StatusCode != http.StatusBadRequest {
		t.Errorf("a key for another request: %s", res.Status)
	}
}

func TestFailedFencingsAreForgottenOnce(t *testing.T) {
	f, c := withLab(t, "n1", "n2")
	failed := *f.State()
	failed.FenceLog = []state.FenceRecord{{Target: "n2", Error: "refused"}}
	f.state = &failed
	if first, second := post(t, c, "fencing/n2/cleanup", ""), post(t, c, "fencing/n2/cleanup", ""); !first.Changed || second.Changed {
		t.Errorf("first %+v, then %+v", first, second)
	}
}
