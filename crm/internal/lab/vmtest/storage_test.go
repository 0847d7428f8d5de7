package vmtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// storageLab is two nodes with a service from a storage template.
type storageLab struct {
	testLab
	mount  string // the name of the filesystem resource
	disk   string // the path for 'crm lab disk'
	repair string // a script that puts a replaced disk to use
}

var pair = []string{"n1", "n2"}

// newStorageLab boots two nodes from the image that 'make vm' has built for these tests.
func newStorageLab(t *testing.T, options string) storageLab {
	l := newLab(t)
	for name := range strings.FieldsSeq("lvm2 drbd-utils resource-agents nfs-kernel-server open-iscsi multipath-tools") {
		options += " --package " + name
	}
	l.must("up --vm --nodes 2 " + options)
	return storageLab{testLab: l, disk: "/dev/shared"}
}

func (l storageLab) step(name string, f func(storageLab)) {
	l.testLab.step(name, func(sub testLab) {
		l.testLab = sub
		f(l)
	})
}

func (l testLab) onBoth(script string) {
	l.Helper()
	for _, b := range lists.Map(pair, func(node string) *background { return l.start("exec "+node+" sh -ec", script) }) {
		b.finish(0, "")
	}
}

// template returns the output of 'crm new'.
func (l testLab) template(name string, options ...string) string {
	l.Helper()
	text, err := exec.Command("crm", append([]string{"new", name}, options...)...).Output()
	l.check(err)
	return string(text)
}

// documentedTemplate returns the file that the first 'crm new NAME FILE' on a page of the manual generates. The edits are
// pairs of old and new text for the command's options.
func (l testLab) documentedTemplate(page, name string, edits ...string) string {
	l.Helper()
	manual, err := os.ReadFile(filepath.Join(testenv.Root(l), "docs", page))
	l.check(err)
	command := regexp.MustCompile(`crm new ` + name + ` \w+\.hcl((?: --var [\w=./]+)*)`).FindSubmatch(manual)
	if command == nil {
		l.Fatalf("docs/%s does not generate the template %s", page, name)
	}
	return l.template(name, strings.Fields(strings.NewReplacer(edits...).Replace(string(command[1])))...)
}

// withWriter appends the lab's writer for /srv/NAME to the group at the end of a template.
func withWriter(template, name string) string {
	return strings.TrimSuffix(template, "}\n") + fmt.Sprintf(`resource "systemd" "writer" {
  unit = "lab-writer@%s.service"
  op "start" { timeout = "100s" }
  op "stop" { timeout = "100s" }
  op "monitor" { interval = "10s" }
}
}
`, name)
}

// status returns a node's status, which is empty if the daemon does not answer.
func (l testLab) status(node string) *api.Status {
	daemon := api.NewClient(l.machine(node).DaemonSocket)
	defer daemon.Close()
	<-l.statusRate // building a status five times a second would keep an emulated CPU busy
	if s, err := daemon.Status(l.Context()); err == nil {
		return s
	}
	return &api.Status{}
}

// active returns the node on which a status has the file system mounted, or "".
func (l storageLab) active(s *api.Status) string {
	for _, p := range s.Placement {
		if p.Resource == l.mount && !p.Failed && p.Pending == "" {
			return p.Node
		}
	}
	return ""
}

// awaitWrites waits until the file system is on a node and records are synced.
func (l storageLab) awaitWrites(node string) {
	l.Helper()
	l.await("the file system is on "+node, func() bool { return l.active(l.status(node)) == node })
	synced := l.records().Synced
	l.await("records are synced", func() bool { return l.records().Synced > synced+5 })
	if report := ask(l.testLab, (*lab.Client).Records); !report.OK {
		l.Fatalf("a lost record or a second writer: %+v", report)
	}
}

// settle waits until the service runs and could fail over.
func (l storageLab) settle() (active, passive string) {
	l.Helper()
	l.await("both nodes are ready", func() bool {
		s := l.status("n1")
		for _, n := range s.Nodes {
			if n.Online && n.Standby { // a third fencing within an hour causes that, and the next fault needs both nodes
				l.try("exec n1 crm -y --no-wait node online", n.Name)
			}
		}
		for _, d := range s.Databases {
			if len(d.Instances) < 2 || !d.Instances[0].CanTakeOver && !d.Instances[1].CanTakeOver {
				return false
			}
		}
		active = l.active(s)
		return active != "" && s.Cluster.Quorum && len(s.Fencing)+len(s.Pending)+len(s.Next) == 0 &&
			!slices.ContainsFunc(s.Nodes, func(n api.Node) bool { return !n.Online || !n.Voter || n.Standby }) &&
			isCurrent(s, l.status("n2"))
	})
	l.awaitWrites(active)
	return active, pair[1-slices.Index(pair, active)]
}

// isCurrent compares the status of both nodes. After a quick reboot, both can still describe the node's previous boot.
func isCurrent(s, peer *api.Status) bool {
	for _, m := range slices.Concat(s.Cluster.Members, peer.Cluster.Members) {
		if slices.ContainsFunc(s.Nodes, func(n api.Node) bool { return n.Name == m.Name && n.Boot != m.Boot }) {
			return false
		}
	}
	return peer.Index == s.Index
}

// crash makes a node fail. It stays off until the survivor serves, since a quick return would hide a dependency on it.
func (l storageLab) crash(verb, victim, survivor string) {
	l.must("fencing stays-off", victim)
	l.must(verb, victim)
	l.await(victim+" is fenced", func() bool {
		return slices.ContainsFunc(l.status(survivor).Nodes, func(n api.Node) bool { return n.Name == victim && !n.Online && !n.Unclean })
	})
	l.awaitWrites(survivor)
	l.must("fencing works")
	l.must("boot", victim)
}

var storageFaults = []struct {
	name            string
	always, planned bool
	inject          func(l storageLab, active, passive string)
}{
	{"standby", true, true, func(l storageLab, active, passive string) {
		l.shell(active, "crm -y --no-wait node standby "+active)
		l.awaitWrites(passive)
	}},
	{"power cut of the active node", true, false, func(l storageLab, active, passive string) { l.crash("kill", active, passive) }},
	{"failed disk", false, false, func(l storageLab, active, passive string) {
		l.must("disk fails --disk", l.disk, active)
		l.awaitWrites(passive)
		l.must("disk works")
		if l.repair != "" {
			l.shell(active, l.repair)
		}
		l.shell(passive, "crm -y --no-wait resource cleanup")
	}},
	{"reboot", false, true, func(l storageLab, active, passive string) {
		l.shell(active, "systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot")
		l.awaitWrites(passive)
	}},
	{"power cut of the passive node", false, false, func(l storageLab, active, passive string) { l.crash("kill", passive, active) }},
	{"power cut of both", false, false, func(l storageLab, _, _ string) {
		l.must("kill n1 n2")
		l.must("boot")
		synced := l.records().Synced
		l.await("records are synced", func() bool { return l.records().Synced > synced })
	}},
	{"panic", false, false, func(l storageLab, active, passive string) { l.crash("panic", active, passive) }},
}

// survivesFaults injects the common faults once, or in 'make soak' all faults twice. It logs the outages.
func (l storageLab) survivesFaults(after func(l storageLab, active string)) {
	active, passive := l.settle()
	for i, fault := range slices.Repeat(storageFaults, 2) {
		if !testenv.Soak() && (!fault.always || i >= len(storageFaults)) {
			continue
		}
		l.step(fault.name, func(l storageLab) {
			before, outage := l.status(active).Index, l.watchOutage()
			fault.inject(l, active, passive)
			active, passive = l.settle()
			l.Logf("outage: %v", outage())
			if fenced := lists.Filter(l.status(active).FenceLog, func(f api.FenceRecord) bool { return f.OK && f.Index > before }); len(fenced) > 1 || fault.planned && len(fenced) > 0 {
				l.Errorf("needless fencing: %+v", fenced)
			}
			if after != nil {
				after(l, active)
			}
		})
	}
}

// watchOutage measures the longest time without a synced record, until the result is called.
func (l testLab) watchOutage() func() time.Duration {
	c, err := lab.NewClient(l.name)
	l.check(err)
	result := make(chan time.Duration)
	go func() {
		defer c.Close()
		longest, synced, last := time.Duration(0), 0, time.Now()
		for {
			select {
			case result <- longest.Round(time.Second):
				return
			case <-l.Context().Done():
				return
			case <-time.After(200 * time.Millisecond):
			}
			if r, err := c.Records(l.Context()); err == nil && r.Files[0].Synced > synced {
				longest, synced, last = max(longest, time.Since(last)), r.Files[0].Synced, time.Now()
			}
		}
	}()
	return func() time.Duration { return <-result }
}
