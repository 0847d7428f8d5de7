package api

import (
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
)

// A change that maintenance holds back says whose maintenance it is, and what ends it.
func TestMaintenanceIsToldToWhoeverWaitsForAnEffect(t *testing.T) {
	f, c := withLab(t, "n1", "n2")
	resource := func(verb string, req ResourceRequest) []string {
		t.Helper()
		change, err := c.Resource(t.Context(), "web", verb, req, false)
		if err != nil {
			t.Fatalf("%s: %v", verb, err)
		}
		return change.Held
	}
	at := ""
	for _, p := range lookup.ByResource(must(f.Decision(time.Now())).Plan.Current)["web"] {
		at = p.Node
	}
	node := func(verb string) []string {
		t.Helper()
		change, err := c.Node(t.Context(), at, verb, NodeRequest{}, false)
		if err != nil {
			t.Fatalf("%s: %v", verb, err)
		}
		return change.Held
	}
	check := func(what string, held []string, undo string) {
		t.Helper()
		if undo == "" && len(held) > 0 || undo != "" && (len(held) != 1 || !strings.Contains(held[0], "'"+undo+"' ends it")) {
			t.Errorf("%s: %q, want %q", what, held, undo)
		}
	}
	check("start", resource("start", ResourceRequest{}), "")

	check("maintenance itself", resource("maintenance", ResourceRequest{}), "")
	for _, verb := range []string{"manage", "start", "stop"} {
		check(verb+" in maintenance", resource(verb, ResourceRequest{}), "crm resource maintenance web off")
	}
	check("standby of its node", node("standby"), "crm resource maintenance web off")
	node("online")
	if _, err := c.Resource(t.Context(), "web", "restart", ResourceRequest{}, false); kindOf(err) != NotApplicable || !strings.Contains(err.Error(), "crm resource maintenance web off") {
		t.Errorf("restart: %v", err)
	}
	resource("maintenance", ResourceRequest{Off: true})

	check("unmanage itself", resource("unmanage", ResourceRequest{}), "")
	check("start of what is not managed", resource("start", ResourceRequest{}), "crm resource manage web")
	check("manage", resource("manage", ResourceRequest{}), "")

	check("maintenance of its node", node("maintenance"), "")
	check("stop there", resource("stop", ResourceRequest{}), "crm node ready "+at)
	check("ready", node("ready"), "")
	resource("start", ResourceRequest{})

	if _, err := c.Maintenance(t.Context(), MaintenanceRequest{}, false); err != nil {
		t.Fatal(err)
	}
	check("standby while the whole cluster is in maintenance", node("standby"), "crm maintenance off")
	if _, err := c.Maintenance(t.Context(), MaintenanceRequest{Off: true}, false); err != nil {
		t.Fatal(err)
	}
	check("standby", node("standby"), "")
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Maintenance is ended for a group, but was set for one of its members.
func TestTheEndOfAnotherMaintenance(t *testing.T) {
	c := serve(t, newFakeDaemon(t, "n1"))
	must(c.Commit(t.Context(), document(stack)))
	must(c.Resource(t.Context(), "db", "maintenance", ResourceRequest{}, false))
	change := must(c.Resource(t.Context(), "service", "maintenance", ResourceRequest{Off: true}, false))
	if !strings.Contains(strings.Join(change.Notes, " "), "crm resource maintenance db off") {
		t.Errorf("notes: %q", change.Notes)
	}
}

func TestHintsNameWhatHasToBeUndone(t *testing.T) {
	c := serve(t, newFakeDaemon(t, "n1"))
	must(c.Commit(t.Context(), document(stack)))
	must(c.Resource(t.Context(), "service", "maintenance", ResourceRequest{}, false))
	if text := must(c.Explain(t.Context(), "db", "")).Text(); !strings.Contains(text, "crm resource maintenance service off") || strings.Contains(text, "db off") {
		t.Error(text)
	}
}

func TestALinkDoesNotBeginWithAStoppedAddress(t *testing.T) {
	f := newFakeDaemon(t, "n1")
	c, s := serve(t, f), NewServer(f, hclog.NewNullLogger())
	must(c.Commit(t.Context(), document(stack+`resource "vip" "front" { ip = "192.0.2.100/24" }`)))
	origins := []string{"https://192.0.2.100:7413", "https://ha.example.com:7413", "https://192.0.2.1:7413"}
	for verb, want := range map[string]string{"start": origins[0], "stop": origins[1]} {
		must(c.Resource(t.Context(), "front", verb, ResourceRequest{}, false))
		if got := s.ops.StoppedLast(origins); got[0] != want || len(got) != 3 {
			t.Errorf("after %s: %v", verb, got)
		}
	}
}

func TestAStartNamesTheMembersThatStayStopped(t *testing.T) {
	c := serve(t, newFakeDaemon(t, "n1"))
	must(c.Commit(t.Context(), document(`options { fencing-enabled = false }
group "site" {
  resource "process" "web" { command = "/bin/true" }
}`)))
	must(c.Resource(t.Context(), "web", "stop", ResourceRequest{}, false))
	if still := must(c.Resource(t.Context(), "site", "start", ResourceRequest{}, false)).StillStopped; len(still) != 1 || still[0].Object != "web" {
		t.Errorf("%+v", still)
	}
}
