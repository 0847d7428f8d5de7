package systemd_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/agents/systemd/fake"
)

// do runs one action and renders the result.
func (h *host) do(req agents.Request, action agents.Action, timeout time.Duration) string {
	req.Action, req.Timeout = action, timeout
	return h.agent.Run(context.Background(), req).String()
}

func expect(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf(" got %s\nwant %s", got, want)
	}
}

func TestReasons(t *testing.T) {
	h := newHost(t)
	const long = 5 * time.Second
	missing := request("missing.service")
	expect(t, h.do(missing, agents.Start, long), "Not installed: unit missing.service is not installed on this node")
	expect(t, h.do(missing, agents.Monitor, long), "Not installed: unit missing.service is not installed on this node")
	expect(t, h.do(missing, agents.Stop, long), "ok")

	masked := h.add(fake.Unit{Name: "masked.service", Load: "masked"})
	expect(t, h.do(masked, agents.Start, long), "not installed: unit masked.service is masked; unmask it with: systemctl unmask masked.service")
	expect(t, h.do(masked, agents.Monitor, long), "not running")

	broken := h.add(fake.Unit{Name: "broken.service", Load: "bad-setting", LoadError: "ExecStart= is missing"})
	expect(t, h.do(broken, agents.Start, long), "not installed: unit broken.service cannot be loaded (bad-setting): ExecStart= is missing")

	failing := h.add(fake.Unit{Name: "failing.service", StartResult: "failed"})
	expect(t, h.do(failing, agents.Start, long), "error: failing.service did not start: main process exited with status 3; it is failed (failed)")
	expect(t, h.do(failing, agents.Monitor, long), "not running: main process exited with status 3")

	lonely := h.add(fake.Unit{Name: "lonely.service", StartResult: "dependency"})
	expect(t, h.do(lonely, agents.Start, long), "error: lonely.service did not start: a required unit could not be started; see systemctl list-dependencies; it is inactive (dead)")

	killed := h.add(fake.Unit{Name: "killed.service"})
	expect(t, h.do(killed, agents.Start, long), "ok")
	h.breakUnit(t, killed)
	expect(t, h.do(killed, agents.Monitor, long), "not running: main process killed by signal 9 (SIGKILL)")
	expect(t, h.do(killed, agents.Promote, long), `Not supported: a systemd unit has no action "promote"`)
}

func TestValidate(t *testing.T) {
	h := newHost(t)
	h.Add(fake.Unit{Name: "nginx.service", FileState: "enabled"})
	h.Add(fake.Unit{Name: "web.service", Program: "/bin/sh"})
	h.Add(fake.Unit{Name: "gone.service", Program: "/usr/sbin/gone"})
	type file struct {
		Path     string
		Optional bool
	}
	h.Add(fake.Unit{Name: "env.service", Properties: map[string]any{"EnvironmentFiles": []file{{"/etc/no-extras", true}, {"/run/not-yet", false}, {"/etc/no-settings", false}}}})
	for unit, want := range map[string]string{
		"env":           "not installed: unit env.service reads /etc/no-settings, which does not exist on this node",
		"web":           "ok",
		"nginx.service": "ok: nginx.service is started at boot (enabled), outside the cluster; run: systemctl disable nginx.service",
		"gone":          "not installed: unit gone.service starts /usr/sbin/gone, which does not exist on this node",
		"ngnix":         `Not installed: unit ngnix.service is not installed on this node; did you mean "nginx.service"?`,
		"nginx.servce":  `Not installed: unit nginx.servce.service is not installed on this node; did you mean "nginx.service"?`,
		"web server":    `not configured: r-web server: unit "web server": ' ' cannot be in a unit's name; escape it with systemd-escape`,
		"web@.service":  `not configured: r-web@.service: unit "web@.service" is a template; specify an instance, such as "web@1.service"`,
	} {
		expect(t, h.do(request(unit), agents.ValidateAll, 5*time.Second), want)
		if state := h.State("nginx.service") + h.State("web.service"); state != "inactiveinactive" {
			t.Errorf("the check of %s started something: %s", unit, state)
		}
	}
}

func TestDeadlines(t *testing.T) {
	h := newHost(t)
	const short, long = 300 * time.Millisecond, 5 * time.Second
	slow := h.add(fake.Unit{Name: "slow.service", StartHangs: true})
	expect(t, h.do(slow, agents.Start, short), "Timed Out: start of slow.service did not finish in time; it is activating (start); its job was cancelled")
	expect(t, h.do(slow, agents.Monitor, short), "Timed Out: monitor of slow.service did not finish in time; it is activating (start)")
	expect(t, h.do(slow, agents.Stop, long), "ok")

	stuck := h.add(fake.Unit{Name: "stuck.service", StopHangs: true})
	expect(t, h.do(stuck, agents.Start, long), "ok")
	expect(t, h.do(stuck, agents.Stop, short), "Timed Out: stop of stuck.service did not finish in time; it is deactivating (stop-sigterm); its job was cancelled")
	expect(t, h.do(stuck, agents.Monitor, short), "Timed Out: monitor of stuck.service did not finish in time; it is deactivating (stop-sigterm)")
	released := time.AfterFunc(short, func() { h.Release("stuck.service") })
	defer released.Stop()
	expect(t, h.do(stuck, agents.Monitor, long), "not running")
}

// A daemon-reexec breaks the connection. That is no failure of any unit, and a
// watch is as good afterwards as before.
func TestReexec(t *testing.T) {
	h := newHost(t)
	req := h.add(fake.Unit{Name: "web.service"})
	expect(t, h.do(req, agents.Start, 5*time.Second), "ok")
	events := make(chan agents.Event, 64)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- h.agent.Watch(ctx, req, func(e agents.Event) { events <- e }) }()
	for range 100 {
		h.Disconnect()
		expect(t, h.do(req, agents.Monitor, 5*time.Second), "ok")
	}
	select {
	case e := <-events:
		t.Errorf("event without a cause: %s", e.Reason)
	default:
	}
	h.Disconnect()
	began := time.Now()
	h.breakUnit(t, req)
	e := <-events
	t.Logf("noticed after %s: %s", time.Since(began), e.Reason)
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// A start that waits for its job hears of its end although the connection was
// lost in between.
func TestReexecDuringAJob(t *testing.T) {
	h := newHost(t)
	req := h.add(fake.Unit{Name: "stuck.service", StopHangs: true})
	expect(t, h.do(req, agents.Start, 5*time.Second), "ok")
	done := make(chan string)
	go func() { done <- h.do(req, agents.Stop, 10*time.Second) }()
	h.Await("stuck.service", "deactivating")
	h.Disconnect()
	h.Release("stuck.service") // nobody may be connected to hear it
	expect(t, <-done, "ok")
}

func TestWithoutSystemd(t *testing.T) {
	a := systemd.New(systemd.Config{Endpoints: []systemd.Endpoint{{Address: "unix:path=" + t.TempDir() + "/none"}}})
	defer a.Close()
	req := request("web.service")
	req.Action, req.Timeout = agents.Monitor, 100*time.Millisecond
	r := a.Run(context.Background(), req)
	if r.Status != agents.TimedOut || !strings.Contains(r.Reason, "no answer from systemd") {
		t.Errorf("got %s", r)
	}
	req.Timeout = 10 * time.Second
	r = a.Run(context.Background(), req)
	if r.Status != agents.Failed || !strings.Contains(r.Reason, "is it running?") {
		t.Errorf("got %s", r)
	}
}

// Only a restart of our own unit, with this process in it, means that all goes on.
func TestRestarting(t *testing.T) {
	for _, c := range []struct {
		job  string
		ours bool
		want bool
	}{{"restart", true, true}, {"stop", true, false}, {"", true, false}, {"restart", false, false}} {
		h := newHost(t)
		own := h.add(fake.Unit{Name: "holdfast.service", Ours: c.ours, StopHangs: true})
		expect(t, h.do(own, agents.Start, 5*time.Second), "ok")
		if c.job != "" {
			h.Queue("holdfast.service", c.job)
		}
		if got := h.agent.Restarting(t.Context()); got != c.want {
			t.Errorf("job %q, our process %t: %t", c.job, c.ours, got)
		}
	}
}

// While our own unit has a job, stops leave the order of units aside.
func TestStopWhileOurOwnUnitStops(t *testing.T) {
	h := newHost(t)
	web := h.add(fake.Unit{Name: "web.service"})
	db := h.add(fake.Unit{Name: "db.service"})
	own := h.add(fake.Unit{Name: "holdfast.service", StopHangs: true})
	for _, req := range []agents.Request{web, db, own} {
		expect(t, h.do(req, agents.Start, 5*time.Second), "ok")
	}
	expect(t, h.do(web, agents.Stop, 5*time.Second), "ok")
	h.do(own, agents.Stop, 50*time.Millisecond)
	h.Queue("holdfast.service", "stop") // as systemctl does: the job stays
	expect(t, h.do(db, agents.Stop, 5*time.Second), "ok")
	if web, db := h.Mode("web.service"), h.Mode("db.service"); web != "replace" || db != "ignore-dependencies" {
		t.Errorf("stopped web with mode %q and db with mode %q", web, db)
	}
}

// A change of reload_on has the unit reloaded: that is what the metadata tells the cluster.
func TestReloadOn(t *testing.T) {
	h := newHost(t)
	req := h.add(fake.Unit{Name: "web.service"})
	m, err := h.agent.Metadata(t.Context(), req.Agent)
	if err != nil {
		t.Fatal(err)
	}
	if p := m.Parameter("reload_on"); p == nil || !p.Reloadable || !m.Offers("reload-agent") {
		t.Errorf("the cluster would restart the unit: %+v", m)
	}
	req.Params = map[string]string{"reload_on": "2"}
	expect(t, h.do(req, agents.Start, 5*time.Second), "ok")
	expect(t, h.do(req, agents.Reload, 5*time.Second), "ok")
	gone, err := h.agent.Metadata(t.Context(), agents.Spec{Class: "systemd", Type: "absent"})
	if err != nil || gone.Offers("reload-agent") {
		t.Errorf("a unit that is not there can not be reloaded: %+v, %v", gone, err)
	}
}

// A unit that somebody restarts is down for a moment, and a job waits to start it: that is no
// failure.
func TestMonitorDuringARestartByHand(t *testing.T) {
	h := newHost(t)
	req := h.add(fake.Unit{Name: "web.service", StopHangs: true})
	expect(t, h.do(req, agents.Start, 5*time.Second), "ok")
	h.Queue("web.service", "restart")
	h.Release("web.service")
	if now := h.State("web.service"); now != "inactive" {
		t.Fatalf("the unit is %s", now)
	}
	expect(t, h.do(req, agents.Monitor, 5*time.Second), "ok")
}

// Reloads of systemd, however frequent, do not hide a unit that hangs in its start.
func TestMonitorOfAStuckUnitDuringAReload(t *testing.T) {
	h := newHost(t)
	req := h.add(fake.Unit{Name: "web.service", StartHangs: true})
	h.Queue("web.service", "start")
	h.Await("web.service", "activating")
	h.agent.BeginReload()
	req.Action, req.Timeout = agents.Monitor, 200*time.Millisecond
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if r := h.agent.Run(ctx, req); r.Status != agents.TimedOut {
		t.Errorf("got %s, want a timeout", r)
	}
}

// A unit that is ordered after our daemon, or stops with it, is refused: the cluster does the
// opposite. One that is managed all the same gets no order that would contradict its own.
func TestUnitsTiedToOurDaemon(t *testing.T) {
	h := newHost(t)
	const advice = "; remove that setting: the cluster itself starts and stops the unit"
	late := h.add(fake.Unit{Name: "late.service", After: []string{"basic.target", "holdfast.service"}, Requires: []string{"holdfast.service"}})
	bound := h.add(fake.Unit{Name: "bound.service", Requires: []string{"holdfast.service"}})
	free := h.add(fake.Unit{Name: "free.service", After: []string{"basic.target"}})
	expect(t, h.do(late, agents.ValidateAll, time.Second), "not installed: unit late.service has After=holdfast.service, so systemd would stop the service before the daemon at shutdown"+advice)
	expect(t, h.do(bound, agents.ValidateAll, time.Second), "not installed: unit bound.service has Requires=holdfast.service, so a restart of the daemon would stop the service"+advice)
	expect(t, h.do(free, agents.ValidateAll, time.Second), "ok")
	if err := h.agent.Sync(t.Context(), []string{"late", "bound", "free"}); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(h.drops, "holdfast-managed.target.d", "zz-holdfast.conf"))
	if err != nil || !strings.HasSuffix(string(text), "[Unit]\nAfter=bound.service\nAfter=free.service\n") {
		t.Errorf("%s %v", text, err)
	}
	warnings, err := h.agent.Warnings(t.Context(), []string{"late"})
	if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "After=holdfast.service") {
		t.Errorf("%q %v", warnings, err)
	}
}

// A unit requires one that the cluster may run elsewhere, through a third one. It starts only beside that.
func TestAStartBringsUpNoSecondCopy(t *testing.T) {
	h := newHost(t)
	api := h.add(fake.Unit{Name: "api.service"})
	h.add(fake.Unit{Name: "helper.service", Requires: []string{"api.service", "worker.service"}})
	worker := h.add(fake.Unit{Name: "worker.service", Requires: []string{"helper.service"}})
	if got := h.agent.PulledIn(t.Context(), worker.Agent, worker.Params); !slices.Equal(got, []string{"helper.service", "api.service"}) {
		t.Errorf("it pulls in %v", got)
	}
	h.agent.SetApart(func(unit, other string) bool { return unit == "worker.service" && other == "api.service" })
	if r := h.do(worker, agents.Start, 5*time.Second); !strings.Contains(r, "would also start api.service") {
		t.Errorf("got %s", r)
	}
	expect(t, h.do(api, agents.Start, 5*time.Second), "ok")
	expect(t, h.do(worker, agents.Start, 5*time.Second), "ok")
}
