package systemd_test

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/systemd/fake"
)

// wrapping is a wrapper of some units. The fake starts and stops none of them along with it.
func wrapping(name string, parts ...string) fake.Unit {
	return fake.Unit{Name: name, Program: "/bin/true", Requires: parts, Properties: map[string]any{"ConsistsOf": parts, "MainPID": uint32(0)}}
}

func TestAWrapperIsJudgedByItsParts(t *testing.T) {
	h := newHost(t)
	one, two := h.add(fake.Unit{Name: "db@1.service"}), h.add(fake.Unit{Name: "db@2.service"})
	h.add(fake.Unit{Name: "once.service", Properties: map[string]any{"Type": "oneshot"}})
	db := h.add(wrapping("db.service", "db@1.service", "db@2.service", "once.service"))
	do := func(r agents.Request, action agents.Action, want string) {
		t.Helper()
		if got := h.do(r, action, time.Minute); !strings.Contains(got, want) {
			t.Errorf(" got %s\nwant %s", got, want)
		}
	}
	do(db, agents.Monitor, "not running")
	do(one, agents.Start, "ok")
	do(db, agents.Monitor, "error: db.service is inactive (dead), but one of its member units is running: db@1.service")
	do(db, agents.Stop, "ok")
	do(one, agents.Monitor, "not running")

	do(db, agents.Start, "error: no member unit of db.service is running")
	do(one, agents.Start, "ok")
	do(two, agents.Start, "ok")
	expect(t, h.do(db, agents.Monitor, time.Minute), "ok")
	h.breakUnit(t, one)
	h.Await("db@1.service", "failed")
	do(db, agents.Monitor, "a member unit of db.service is down: db@1.service is failed: main process killed")

	if err := h.agent.Sync(t.Context(), []string{"db", "db@2"}); err != nil {
		t.Fatal(err)
	}
	do(db, agents.Stop, "ok")
	do(two, agents.Monitor, "ok") // it is another resource's
	do(db, agents.Monitor, "not running")
}

func TestAStopFailsWhileAPartRuns(t *testing.T) {
	h := newHost(t)
	server := h.add(fake.Unit{Name: "server.service", StopHangs: true})
	h.add(wrapping("inner.service", "server.service"))
	outer := h.add(wrapping("outer.service", "inner.service"))
	expect(t, h.do(server, agents.Start, time.Minute), "ok")
	expect(t, h.do(outer, agents.Start, time.Minute), "ok")
	if got := h.do(outer, agents.Stop, 500*time.Millisecond); !strings.Contains(got, "did not finish in time") {
		t.Error(got)
	}
}

func TestWarningsOfWrappers(t *testing.T) {
	h := newHost(t)
	for _, u := range []fake.Unit{
		wrapping("db.service", "db@1.service"),
		{Name: "db@1.service", FileState: "enabled-runtime", WantedBy: []string{"db.service"}},
		{Name: "vpn.service", Program: "/bin/true"},
		{Name: "vpn@.service"},
		{Name: "on.service", FileState: "enabled"},
		{Name: "on@1.service", FileState: "enabled-runtime", WantedBy: []string{"on.service"}},
		{Name: "app.target", Requires: []string{"on.service"}},
	} {
		h.Add(u)
	}
	for unit, want := range map[string]string{
		"db":         "ok: db.service is only a wrapper for db@1.service: use that unit instead, so that a crash is detected immediately and its timeouts are checked",
		"db@1":       "ok",
		"vpn":        "ok: vpn.service starts no services on this node: specify an instance, as in vpn@NAME.service",
		"on@1":       "ok: on@1.service is started at boot by on.service, outside the cluster; run: systemctl disable on.service",
		"app.target": "ok: app.target starts on.service, which may keep running after a stop and so run on two nodes: add PartOf=app.target to that unit",
	} {
		expect(t, h.do(request(unit), agents.ValidateAll, time.Minute), want)
	}
}
