package hosts_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/browser"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// mailer fails until somebody makes its file.
const mailer = `resource "process" "mailer" {
  command = "/bin/sh -c 'test -e /etc/mailer.conf || { echo \"<b>no configuration</b>\" >&2; exit 1; }; exec sleep 100000'"
  op "monitor" { interval = "10s" }
}
`

// dashboard is a browser on the client, signed in at n1.
type dashboard struct {
	*cluster
	*browser.Tab
	chromium *browser.Browser
}

// TestDashboard uses each view and action in Chromium. Its steps build on each other.
func TestDashboard(t *testing.T) {
	alongside(t)
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 2, WithClient: true})
	c.configure(`remote-names = ["10.77.0.100"]`, strings.Replace(group(), "{\n", "{\nprefers = { n2 = 10 }\n", 1), mailer)
	c.awaitOn(time.Now(), 30*time.Second)
	d := &dashboard{cluster: c, chromium: browser.Start(t, "nsenter", "--net", "--target", strconv.Itoa(c.lab.Init(hosts.Client)))}
	d.Tab = d.chromium.NewTab()
	d.Open("https://10.77.0.11:7413/")
	d.See("h1", "Sign in")
	d.Open(d.link("n1"))
	d.See("#source", "Live from n1")
	for _, step := range []func(){d.repairs, d.imagines, d.operates, d.undoesTheShell, d.searches, d.configures, d.usesKeys, d.withoutScript, d.otherSites, d.stopsItsAddress, d.seesANodeDie, d.outlivesItsNode} {
		step()
	}
	c.neverTwo()
}

// link signs in at a node's own address.
func (d *dashboard) link(host string, args ...string) string {
	out := mustExec(d.t, d.lab, host, append([]string{"crm", "dashboard"}, args...)...)
	return "https://10.77.0.1" + host[1:] + ":7413" + strings.Fields(out[strings.Index(out, "/ui/sign-in"):])[0]
}

// confirm reads the plan that is shown, carries it out, and returns to the overview.
func (d *dashboard) confirm(command string, plan ...string) {
	d.t.Helper()
	d.See(".command", command)
	d.See("main", plan...)
	d.Click("#confirm")
	d.See("#progress h2", "Done")
	d.Click("main a", "Go to the overview")
	d.See("#verdict")
}

func (d *dashboard) repairs() {
	d.See("#notices li", "mailer is down", "<b>no configuration</b>", "also on", "since")
	d.Click("#notices a", "Details")
	d.See("#explanation", "Not possible", "crm resource cleanup mailer")
	for _, host := range d.lab.Hosts() {
		mustExec(d.t, d.lab, host, "touch", "/etc/mailer.conf")
	}
	d.Click("main a", "Clean up")
	d.confirm("crm resource cleanup mailer", "Starts", "mailer")
	d.See("#resources li", "mailer", "Running")
}

func (d *dashboard) imagines() {
	d.Click("nav a", "What if")
	for _, try := range []struct{ event, answer string }{
		{"resource-fail=web", "Restarts"},
		{"link-fail=n2:0", "another link carries"},
		{"link-fail=n2:1", "fence (reboot) n2"},
		{"node-fail=n3", "not a quorum"},
	} {
		d.Click(`input[value="` + try.event + `"]`)
		d.See("#answer", try.answer, "--if "+try.event)
	}
	d.Click("nav a", "Overview")
}

func (d *dashboard) operates() {
	d.Click("#nodes a", "n2")
	d.Click("main a", "Standby")
	d.confirm("crm node standby n2", "Moves", "n2 →")
	d.awaitOn(time.Now(), 20*time.Second, "n2")
	d.Click("#notices a", "End standby")
	d.confirm("crm node online n2")

	d.Click("#resources a", "service")
	d.Await(`document.querySelector("#target").value = "n2"`)
	d.Click("button", "Move")
	d.confirm("crm resource move service n2", "→ n2")
	d.awaitOn(time.Now(), 20*time.Second, "n1", "n3")

	for _, a := range []struct{ open, button, command, undo, undone string }{
		{"#resources a[href$=mailer]", "Stop", "crm resource stop mailer", "Start", "crm resource start mailer"},
		{"#resources a[href$=mailer]", "Maintenance", "crm resource maintenance mailer", "End maintenance", "crm resource maintenance mailer off"},
		{"#nodes a[href$=n3]", "Maintenance", "crm node maintenance n3", "End maintenance", "crm node ready n3"},
		{"nav a", "Cluster maintenance", "crm maintenance on", "End maintenance", "crm maintenance off"},
	} {
		d.Click(a.open)
		d.Click("main a.button", a.button)
		d.confirm(a.command)
		d.Click("#settings a", a.undo)
		d.confirm(a.undone)
		d.Await(`!document.querySelector("#settings li")`)
	}
	d.Click("#resources a", "mailer")
	d.Click("main a", "Restart")
	d.confirm("crm resource restart mailer", "Restarts")
}

// undoesTheShell takes back what only the shell can set.
func (d *dashboard) undoesTheShell() {
	for _, a := range []struct{ set, button, command string }{
		{"unmanage mailer", "Manage", "crm resource manage mailer"},
		{"ban service n3", "Remove", "crm resource clear service"},
	} {
		mustExec(d.t, d.lab, "n1", strings.Fields("crm -y resource "+a.set)...)
		d.Click("#settings a", a.button)
		d.confirm(a.command)
		d.Await(`!document.querySelector("#settings li")`)
	}
}

// searches uses the filters, a moment by its time, and an address that leads nowhere.
func (d *dashboard) searches() {
	d.Type("#filter", "mailer")
	d.Await(`document.querySelectorAll("#resources li:not([hidden])").length == 1`)
	d.Click("nav a", "Timeline")
	d.Await(`(e => e && (e.value = "failures", e.form.requestSubmit(), true))(document.querySelector("#only"))`)
	d.Await(`(all => all.length && all.every(e => e.matches(".bad")))([...document.querySelectorAll(".event .badge")])`)
	d.Await(`document.querySelector("#moment").value = "2999-01-01T00:00"`)
	d.Click("button", "Open")
	d.See("main", "This is the last event before", "State after this event")
	d.Open("https://10.77.0.11:7413/ui/node?name=n9")
	d.See("main", "there is no node n9")
	d.Click("main a", "Back to the overview")
	d.See("#verdict")
}

func (d *dashboard) configures() {
	d.Click("nav a", "Configuration")
	d.Click("main a", "New document")
	d.Type("#document", "extra.hcl")
	d.Type("#text", `resource "vip" "extra" { ipp = "10.77.0.101/24" }`)
	d.Type("#comment", "a second address")
	d.Click("button", "Show the plan")
	d.See("[role=alert]", "ipp", "line 1")
	d.Type("#text", `resource "vip" "extra" { ip = "10.77.0.101/24" }`)
	d.Click("nav a", "Overview") // what was typed outlives a look elsewhere
	d.See("#verdict")
	d.Eval("history.back()", nil)
	d.Await(`document.querySelector("#text")?.value.includes('{ ip = "10.77.0.101')`)
	d.Click("button", "Show the plan")
	d.confirm("crm apply extra.hcl --comment 'a second address'", "+ resource extra", "Starts")

	d.Click("nav a", "Configuration")
	d.Click("main a", "Edit extra.hcl")
	d.Type("#text", " ")
	d.Click("button", "Show the plan")
	d.See("[role=alert]", "use the command line")

	d.Click("nav a", "Timeline")
	d.Click(".event a", "a second address")
	d.See("#known", "+ resource extra")
	d.See("#decided", "started extra")
	d.Click("main a", "Roll back to version 1")
	d.confirm("crm rollback 1", "- resource extra", "Stops")
	d.Await(`!document.querySelector("#resources").textContent.includes("extra")`)
}

// usesKeys reaches a node's page by keyboard. The focus survives an update of its element.
func (d *dashboard) usesKeys() {
	for tabs, there := 0, false; !there; tabs++ {
		if tabs > 20 {
			d.t.Fatal("the key Tab does not reach n3")
		}
		d.Press("Tab")
		d.Eval(`document.activeElement.textContent == "n3"`, &there)
	}
	if err := d.lab.SetPort("n3", 1, false); err != nil {
		d.t.Fatal(err)
	}
	d.See("#nodes li", "n3", "link 1 down")
	d.Press("Enter")
	d.See("h1", "n3")
	if err := d.lab.SetPort("n3", 1, true); err != nil {
		d.t.Fatal(err)
	}
	d.See("dd", "10.77.1.13", "up")
	d.Click("nav a", "Overview")
}

func (d *dashboard) withoutScript() {
	tab := d.chromium.NewTab()
	tab.Do("Emulation.setScriptExecutionDisabled", browser.Params{"value": true})
	tab.Open(d.link("n3", "--role", "look"))
	tab.See("#source", "As of", "UTC")
	tab.See("#resources li", "web", "Running", "n2")
	tab.See("#nodes li", "n2", "10.77.0.100", "Memory")
	tab.Click("#nodes a", "n2")
	tab.See(".plot", "Memory", "peak")
	tab.Click("main a", "Standby")
	tab.See("main", "Moves", "this needs the role operate")
	tab.Click("footer button", "Sign out")
	tab.See("h1", "Sign in")
}

// otherSites has the service's own page try to frame the dashboard, and to post to it.
func (d *dashboard) otherSites() {
	tab := d.chromium.NewTab()
	tab.Open("http://10.77.0.100/")
	var leaked string
	tab.Eval(`fetch("https://10.77.0.11:7413/ui/summary", {credentials: "include"}).then(a => a.text(), () => "")`, &leaked)
	tab.Eval(`fetch("https://10.77.0.11:7413/v1/nodes/n3/standby", {method: "POST", mode: "no-cors", credentials: "include"}).then(() => 0, () => 0)`, nil)
	tab.Eval(`new Promise(done => document.body.append(Object.assign(document.createElement("iframe"), {src: "https://10.77.0.11:7413/", onload: () => done(0)})))`, nil)
	if frames := d.chromium.Titles(); leaked != "" || strings.Count(strings.Join(frames, "\n"), "· Overview") != 1 {
		d.t.Errorf("another site has read %q; the pages are %q", leaked, frames)
	}
	if s := d.await("a status", 10*time.Second, d.settled); len(s.Manual) > 0 {
		d.t.Errorf("another site has acted: %v", s.Manual)
	}
}

// stopsItsAddress confirms at the service's address, so that the answer is lost with it. Later the
// same form goes to another node, and must not stop the service again.
func (d *dashboard) stopsItsAddress() {
	tab := d.chromium.NewTab()
	tab.Open(strings.Replace(d.link("n1"), "10.77.0.11", "10.77.0.100", 1))
	tab.Click("#resources a", "service")
	tab.Click("main a", "Stop")
	tab.See("main", "This stops or moves 10.77.0.100")
	var form, again string
	tab.Eval(`String(new URLSearchParams(new FormData(document.querySelector("#confirm").form)))`, &form)
	tab.Click("#confirm")
	tab.See("main", "The cluster accepted the change", "Result Done")
	tab.Click("main a", "Go to the overview")
	tab.Click("#settings a", "Start")
	tab.Click("#confirm")
	tab.See("#progress h2", "Done")
	tab.Open("about:blank#left")

	d.Eval(`fetch("/ui/do", {method: "POST", body: new URLSearchParams(`+strconv.Quote(form)+`)}).then(a => a.text())`, &again)
	if s := d.await("a status", 10*time.Second, d.settled); len(s.Manual) > 0 || !strings.Contains(again, "The cluster accepted the change") {
		d.t.Errorf("the repeated confirmation has set %v, and got:\n%s", s.Manual, again)
	}
}

// kill cuts a host's power, and returns how long the page took to show something.
func (d *dashboard) kill(host, selector string, texts ...string) time.Duration {
	d.await("all nodes vote", time.Minute, d.whole)
	d.See("#verdict", "3 of 3 nodes online")
	killed := make(chan error)
	begun := time.Now()
	go func() { killed <- d.lab.Kill(host) }()
	took := d.See(selector, texts...).Sub(begun)
	if err := <-killed; err != nil {
		d.t.Fatal(err)
	}
	return took
}

func (d *dashboard) seesANodeDie() {
	var shown []time.Duration
	for i := range repetitions(1) {
		host := fmt.Sprintf("n%d", 2+i%2)
		shown = append(shown, d.kill(host, "#nodes li.bad", host))
		d.await(host+" is fenced and back", time.Minute, func(s *api.Status) bool { return len(s.FenceLog) > i && d.whole(s) })
		mustExec(d.t, d.lab, "n1", "crm", "-y", "node", "online", host) // three fencings an hour put it into standby
	}
	d.t.Logf("a killed node was shown after %s (median), %v", ms(median(shown)), shown)
	testenv.Within(d.t, "a killed node is shown", median(shown), 500*time.Millisecond)
	d.See("#incidents li", "service was down for", "n2 was lost and fenced")
	d.Click("#incidents summary", "n2 was lost")
	d.Click("#incidents a", "Graphs before the failover")
	d.See(".plot", "n3", "peak")
	d.See(".plot .mark.bad", "service was down")
	d.Click("nav a", "Timeline")
	d.Click(".gantt a", "node n2 is lost")
	d.See("#known li", "n2", "Lost")
	d.See("#decided", "reboot of node n2 confirmed")
	d.Click("nav a", "Clusters")
	d.See("#clusters li", "test", "3 of 3 nodes online")
	d.Type("#link", d.link("n2", "--role", "look"))
	d.Click("button", "Add")
	d.See("#clusters li + li", "3 of 3 nodes online")
	d.Click("button", "Remove")
	d.Click("nav a", "Overview")
}

func (d *dashboard) outlivesItsNode() {
	d.faulty.SetFault("n1", hostagent.Fault{Refuse: true}) // so n1 stays off
	took := d.kill("n1", "#nodes li.bad", "n1")
	d.t.Logf("the serving node was killed: the page went on after %s, %s", ms(took), d.Text("#source"))
	testenv.Within(d.t, "the page continues on another node", took, 3*time.Second)
	d.See("#notices li", "fencing of n1 failed")
	d.Click("#nodes a", "n3")
	d.Click("main a", "Maintenance")
	d.Click("#confirm")
	d.See("main", "The cluster accepted the change: node n3 goes to maintenance") // the result is Blocked if something ran on n1
	for _, host := range []string{"n2", "n3"} {
		mustExec(d.t, d.lab, host, "systemctl", "kill", "--kill-whom=main", "--signal=STOP", "holdfast")
	}
	d.See("#alarm", "No node is responding")
	d.Await(`document.title.startsWith("Unknown")`)
}
