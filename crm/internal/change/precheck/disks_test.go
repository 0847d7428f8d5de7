package precheck

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/filesystem"
	"github.com/holdfast-ha/holdfast/agents/registry"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// mounts is a configuration with a file system for each device. What follows the device is
// its type.
func mounts(t *testing.T, devices ...string) *policy.Config {
	t.Helper()
	var text strings.Builder
	for i, d := range devices {
		device, fstype, _ := strings.Cut(d, " ")
		fmt.Fprintf(&text, "resource \"ocf:heartbeat:Filesystem\" \"fs%d\" {\n  device = %q\n  directory = \"/srv/%d\"\n  fstype = %q\n}\n", i, device, i, fstype)
	}
	return read(t, text.String())
}

func read(t *testing.T, text string) *policy.Config {
	t.Helper()
	dec, found := config.Decode(config.NewSet(config.Document{Name: "c.hcl", Text: []byte(text)}), config.Options{NoLints: true})
	if found.HasErrors() {
		t.Fatal(found)
	}
	return dec.Policy
}

// said is what comes of a change where n1 has these numbers for its devices, by name, and n2
// is of an earlier version.
func said(t *testing.T, before, after *policy.Config, numbers map[string]string) string {
	t.Helper()
	owner := registry.Set{Filesystem: filesystem.New(filesystem.DefaultConfig()), Systemd: systemd.New(systemd.DefaultConfig())}
	st := state.New()
	for _, node := range []string{"n1", "n2"} {
		st.Nodes[node] = &state.Node{Name: node, Phase: state.PhaseMember}
	}
	st.Nodes["n1"].History = map[string]*state.ResourceHistory{"fs0": {Records: map[string]policy.OpRecord{"fs0_last_0": {Operation: policy.TaskStart}}}}
	round := Changes(st, time.Now(), before, after)
	round.Compare(config.Disks(before, owner), config.Disks(after, owner))
	for node, questions := range round.Questions {
		answers := make([]Answer, len(questions))
		for i, q := range questions {
			switch {
			case q.Kind() != AskDevices:
			case node == "n2":
				answers[i] = Answer{Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: "no such agent"}
			default:
				answers[i].Devices = numbers
			}
		}
		round.Take(node, answers)
	}
	var out []string
	for _, f := range round.Findings(nil) {
		out = append(out, fmt.Sprintf("%s %s: %s", levelTitles[f.Level], f.Resource, f.Text))
	}
	return strings.Join(out, "\n")
}

// TestOneDiskTwoNames: a disk that another resource has by another name refuses a change, as
// the same name does, unless several machines or one group may have it.
func TestOneDiskTwoNames(t *testing.T) {
	numbers := map[string]string{
		"/dev/vg/data": "253:4", "/dev/vg/alias": "253:4", "UUID=12-34": "253:4", "/dev/sdb": "8:16",
		"mariadb.service": "unit mariadb.service", "mysql.service": "unit mariadb.service", "nginx.service": "unit nginx.service", "data.mount": "253:4",
	}
	none := &policy.Config{}
	const harm = ": mounting the device on two machines would destroy its file system"
	for name, x := range map[string]struct {
		before, after *policy.Config
		want          string
	}{
		"a link": {
			mounts(t, "/dev/vg/data ext4"), mounts(t, "/dev/vg/data ext4", "/dev/vg/alias ext4"),
			`Cannot run fs1: n1: /dev/vg/alias is the same device as /dev/vg/data, which "fs0" already uses (c.hcl:2)` + harm,
		},
		"an option of mount": {
			mounts(t, "/dev/vg/data ext4"), mounts(t, "/dev/vg/data ext4", "-U12-34 ext4"),
			`Cannot run fs1: n1: UUID=12-34 is the same device as /dev/vg/data, which "fs0" already uses (c.hcl:2)` + harm,
		},
		"the first one changes": {
			mounts(t, "/dev/sdb ext4", "/dev/vg/data ext4"), mounts(t, "/dev/vg/alias ext4", "/dev/vg/data ext4"),
			`Cannot run fs0: n1: /dev/vg/alias is the same device as /dev/vg/data, which "fs1" already uses (c.hcl:7)` + harm,
		},
		"both are new": {
			none, mounts(t, "UUID=12-34 xfs", "/dev/vg/data xfs"),
			`Cannot run fs1: n1: /dev/vg/data is the same device as UUID=12-34, which "fs0" already uses (c.hcl:2)` + harm,
		},
		"handed over by another name": {
			mounts(t, "/dev/vg/data ext4"), mounts(t, "/dev/sdb ext4", "/dev/vg/alias ext4"),
			`Cannot run fs1: n1: /dev/vg/alias is the same device as /dev/vg/data, which "fs0" still uses, ` +
				`so both resources could be active; use the name /dev/vg/data, or stop "fs0" first`,
		},
		"handed over by the same name":       {mounts(t, "/dev/vg/data ext4"), mounts(t, "/dev/sdb ext4", "/dev/vg/data ext4"), ""},
		"its own disk by another name":       {mounts(t, "/dev/vg/data ext4"), mounts(t, "/dev/vg/alias ext4"), ""},
		"handed over by one that is stopped": {mounts(t, "/dev/sdb ext4", "/dev/vg/data ext4"), mounts(t, "/dev/sdb ext4", "/dev/vg/none ext4", "/dev/vg/alias ext4"), ""},
		"another disk":                       {none, mounts(t, "/dev/vg/data ext4", "/dev/sdb ext4"), ""},
		"disks that are not there":           {none, mounts(t, "/dev/vg/none ext4", "/dev/vg/neither ext4"), ""},
		"for several machines":               {none, mounts(t, "/dev/vg/data gfs2", "/dev/vg/alias gfs2"), ""},
		"in force, and another change":       {mounts(t, "/dev/vg/data ext4", "/dev/vg/alias ext4"), mounts(t, "/dev/vg/data ext4", "/dev/vg/alias ext4", "/dev/sdb ext4"), ""},
		"a unit and its alias": {
			none, read(t, `resource "systemd" "olddb" { unit = "mariadb.service" }
resource "systemd:mysql" "newdb" {}
resource "systemd" "web" { unit = "nginx.service" }`),
			`Cannot run newdb: n1: mysql.service is the same unit as mariadb.service, which "olddb" already uses (c.hcl:1): stopping one resource would also stop the other, and the unit could run on two nodes`,
		},
		"a unit that mounts": {
			mounts(t, "/dev/vg/data ext4"), read(t, `resource "ocf:heartbeat:Filesystem" "fs0" {
  device    = "/dev/vg/data"
  directory = "/srv/0"
  fstype    = "ext4"
}
resource "systemd" "data" { unit = "data.mount" }`),
			`Cannot run data: n1: data.mount is the same device as /dev/vg/data, which "fs0" already uses (c.hcl:2)` + harm,
		},
		"one group": {none, read(t, `group "g" {
  resource "filesystem" "a" {
    device    = "/dev/vg/data"
    directory = "/srv/a"
  }
  resource "filesystem" "b" {
    device    = "/dev/vg/alias"
    directory = "/srv/b"
  }
}`), ""},
	} {
		if got := said(t, x.before, x.after, numbers); got != x.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, x.want)
		}
	}
}

// TestAMachineKnowsItsDevices: a name that is none is left out, and so it is equal to nothing.
func TestAMachineKnowsItsDevices(t *testing.T) {
	q := Question{Agent: kinds[AskDevices].wire, Params: map[string]string{"/dev/null": "", "/not/there": "", "LABEL=no such": ""}}
	if a := (Machine{}).Answer(t.Context(), []Question{q})[0]; a.Status != agents.Done && a.Status != "" || a.Devices == nil || len(a.Devices) > 0 {
		t.Errorf("%+v", a)
	}
}
