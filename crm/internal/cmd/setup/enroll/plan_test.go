package enroll

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
)

func TestPlan(t *testing.T) {
	packages := []File{{"x.deb", "deb", "amd64"}, {"arm.rpm", "rpm", "arm64"}, {"arm.deb", "deb", "arm64"}}
	for want, change := range map[string]func(*Facts, *Planner){
		"copy /opt/crm to /usr/local/bin/crm, join": func(*Facts, *Planner) {},
		"copy /usr/bin/crm to /usr/bin/crm, join":   func(_ *Facts, p *Planner) { p.Own.Path = "/usr/bin/crm" },
		"copy /opt/crm to /usr/bin/crm, join":       func(f *Facts, _ *Planner) { f.Program, f.Version = "/usr/bin/crm", "1" },
		"join as n3 at 10.0.0.3:7413":               func(f *Facts, _ *Planner) { f.Program, f.Version, f.Arch = "/usr/bin/crm", "2", "arm64" },
		"install arm.deb, join":                     func(f *Facts, p *Planner) { f.Arch, p.Files = "arm64", packages },
		"the machine is arm64":                      func(f *Facts, _ *Planner) { f.Arch = "arm64" },
		"no --package fits":                         func(f *Facts, p *Planner) { f.Format, p.Files = "rpm", packages },
		"its package has version 1":                 func(f *Facts, _ *Planner) { f.Version, f.Packaged = "1", true },
		"/usr/bin/crm is not a working Holdfast":    func(f *Facts, _ *Planner) { f.Program = "/usr/bin/crm" },
		"the machine does not run systemd":          func(f *Facts, _ *Planner) { f.Systemd = false },
		"another node is named n2":                  func(f *Facts, _ *Planner) { f.Name = "n2" },
		"another node is named n3":                  func(f *Facts, p *Planner) { _, _ = p.Plan("clone", *f, nil) },
		"node n2 has the same address":              func(_ *Facts, p *Planner) { p.Cluster.Members[0].Addresses = []string{"10.0.0.3:7413"} },
		"the machine is node n2 of another cluster": func(f *Facts, _ *Planner) { f.Identity = Identity{"other", "web", "n2"} },
		"node n3 was removed":                       func(f *Facts, _ *Planner) { f.Identity = Identity{"id", "web", "n3"} },
		"already a member": func(f *Facts, p *Planner) {
			f.Identity, f.Running, p.Files = Identity{"id", "web", "n2"}, true, packages
		},
		"start the daemon": func(f *Facts, p *Planner) {
			f.Identity, f.Version, p.Files = Identity{"id", "web", "n2"}, "1", packages
		},
	} {
		facts := Facts{Name: "n3", Arch: "amd64", Systemd: true, Format: "deb"}
		planner := Planner{Cluster: &api.Cluster{Name: "web", ID: "id", Members: []api.Member{{Name: "n2"}}}, Own: File{"/opt/crm", "", "amd64"}, Version: "2"}
		change(&facts, &planner)
		step, err := planner.Plan("host", facts, []string{"10.0.0.3:7413"})
		got := step.String()
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestIdentify(t *testing.T) {
	if f, err := Identify("/proc/self/exe"); err != nil || f.Format != "" || f.Arch != runtime.GOARCH {
		t.Errorf("this program: %+v, %v", f, err)
	}
	for _, c := range []struct{ name, content, format, arch string }{
		{"holdfast_1_arm64.deb", "!<arch>\ndebian-binary", "deb", "arm64"},
		{"holdfast-1.x86_64.rpm", "\xed\xab\xee\xdb", "rpm", "amd64"},
		{"download", "!<arch>\ndebian-binary", "deb", ""},
		{"holdfast_1_amd64.deb", "<html>Not found", "", ""},
	} {
		path := filepath.Join(t.TempDir(), c.name)
		if err := os.WriteFile(path, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		if f, err := Identify(path); f != (File{path, c.format, c.arch}) || (err != nil) != (c.format == "") {
			t.Errorf("%s: %+v, %v", c.name, f, err)
		}
	}
}
