package precheck

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestOnlyWhatCouldBringAFileExcusesItsLack(t *testing.T) {
	const (
		address = `resource "vip" "ip" { ip = "10.0.0.5/24" }` + "\n"
		disk    = "resource \"filesystem\" \"fs\" {\ndevice = \"/dev/sdb\"\ndirectory = \"/srv/app\"\n}\n"
		service = `resource "process" "db" { command = "/bin/db" }` + "\n"
		unknown = `resource "ocf:heartbeat:symlink" "link" {}` + "\n"
		ours    = `resource "process" "app" { command = "/bin/app" }`
		theirs  = `resource "ocf:heartbeat:nginx" "app" {}`
	)
	for _, x := range []struct {
		members, lacks  string
		obstacle, doubt bool
	}{
		{address + ours, "/usr/local/bin/app", true, false},
		{address + ours, "", true, false},
		{disk + address + ours, "/srv/app/run", false, false},
		{disk + address + ours, "/srv/apple/run", true, false},
		{disk + address + ours, "", false, false},
		{service + ours, "/run/db/app", false, false},
		{service + ours, "/usr/local/bin/app", true, false},
		{unknown + ours, "/usr/local/bin/app", false, false},
		{address + theirs, "/etc/nginx.conf", false, true},
		{disk + theirs, "/etc/nginx.conf", false, true},
		{disk + theirs, "/srv/app/nginx.conf", false, false},
	} {
		st := state.New()
		st.Nodes["n1"] = &state.Node{Name: "n1", Phase: state.PhaseMember}
		st.Config.Policy = read(t, "group \"g\" {\n"+x.members+"\n}\n")
		round := NewArrivals(st, time.Now(), map[string][]string{"n1": {"app"}}).Place(map[string]bool{"app": true}, "n1")
		a := Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "there is no " + x.lacks, Absent: x.lacks}
		if x.lacks != "" {
			a.Paths = []string{x.lacks}
		}
		round.Take("n1", []Answer{a})
		if obstacles, doubts := round.ObstaclesOf("app"), round.DoubtsOf("app"); (len(obstacles) > 0) != x.obstacle || (len(doubts) > 0) != x.doubt {
			t.Errorf("%s\nwithout %q: obstacles %q, doubts %q", x.members, x.lacks, obstacles, doubts)
		}
	}
}

func TestALinkLeadsToADiskThatIsNotMounted(t *testing.T) {
	dir := t.TempDir()
	for link, target := range map[string]string{"app": "/no/such/disk", "current": "app/v2", "loop": "loop"} {
		if err := os.Symlink(target, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
	if names := namesOf(dir + "/current/run"); !slices.Contains(names, "/no/such/disk/v2/run") {
		t.Error(names)
	}
	if names := namesOf(dir + "/loop"); len(names) != mostLinks+1 {
		t.Errorf("%d names", len(names))
	}
}

func TestWhatRunsIsNotStoppedForAMissingFile(t *testing.T) {
	config := read(t, `resource "ocf:heartbeat:nginx" "app" {}`)
	lacks := Answer{Status: agents.Done, Code: agents.ErrConfigured, Reason: "cannot parse /etc/x.conf", Absent: "/etc/x.conf"}
	for runs, want := range map[bool]finding.Level{true: finding.NeedsForce, false: finding.Warn} {
		c := Case{Resource: "app", Agent: agents.Spec{Class: "ocf"}, Alone: true, needs: startNeeds(config), Answers: map[string]Answer{"n1": lacks, "n2": lacks}}
		if runs {
			c.InForce, c.Active = true, map[string]bool{"n1": true}
		}
		if found := Judge([]Case{c}); len(found) != 1 || found[0].Level != want {
			t.Errorf("it runs %t: %+v", runs, found)
		}
	}
}

func TestANewMemberThatCanNotRunDoesNotStopItsGroup(t *testing.T) {
	const first, last = `resource "ocf:x:y" "first" {}` + "\n", `resource "ocf:x:y" "last" {}` + "\n"
	st := state.New()
	running := map[string]*state.ResourceHistory{}
	for _, name := range []string{"first", "last"} {
		running[name] = &state.ResourceHistory{Records: map[string]policy.OpRecord{name + "_last_0": {Operation: policy.TaskStart}}}
	}
	st.Nodes["n1"] = &state.Node{Name: "n1", Phase: state.PhaseMember, History: running}
	st.Nodes["n2"] = &state.Node{Name: "n2", Phase: state.PhaseMember}
	st.Config.Policy = read(t, "group \"g\" {\n"+first+last+"}\n")
	const added = `resource "ocf:x:y" "new" {}` + "\n"
	for members, want := range map[string]finding.Level{added + first + last: finding.NeedsForce, first + added + last: finding.NeedsForce, first + last + added: finding.Warn} {
		round := Changes(st, time.Now(), st.Config.Policy, read(t, "group \"g\" {\n"+members+"}\n"))
		for node := range st.Nodes {
			round.Take(node, []Answer{{Status: agents.Done, Code: agents.ErrInstalled, Reason: "no such command"}})
		}
		if found := round.Findings(nil); len(found) == 0 || found[0].Level != want {
			t.Errorf("%s: %+v", members, found)
		}
	}
}

func TestTheDevicesOfOtherAgentsAreLookedFor(t *testing.T) {
	for _, x := range []struct {
		agent, param, value string
		lacks               bool
	}{
		{"Filesystem", "device", "/dev/no/such", true},
		{"Filesystem", "device", "/dev/null", false},
		{"Filesystem", "device", "nfs:/export", false},
		{"IPaddr2", "nic", "eht77", true},
		{"IPaddr2", "nic", "lo:1", false},
		{"IPaddr2", "ip", "10.0.0.1", false},
	} {
		if _, lacks := lacksHardware(agents.Spec{Class: "ocf", Provider: "heartbeat", Type: x.agent}, map[string]string{x.param: x.value}); lacks != x.lacks {
			t.Errorf("%+v", x)
		}
	}
}
