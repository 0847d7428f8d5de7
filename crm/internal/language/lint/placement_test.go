package lint_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
)

func TestAColocationThatTearsAGroupApart(t *testing.T) {
	const base = `
group "web" {
  resource "process" "disk" { command = "/bin/a" }
  resource "process" "server" { command = "/bin/b" }
}
resource "process" "helper" {
  command = "/bin/c"
  with    = [server]
}
resource "process" "other" { command = "/bin/d" }
`
	apart := func(a, b, score string) string {
		return fmt.Sprintf("colocation \"apart\" {\n  resource = %s\n  with = %s\n  score = %q\n}\n", a, b, score)
	}
	for text, want := range map[string]config.Severity{
		apart("disk", "server", "-INFINITY"):                   config.Error,
		apart("web", "disk", "-INFINITY"):                      config.Error,
		"spread \"s\" { resources = [disk, other, server] }\n": config.Error,
		apart("disk", "helper", "-INFINITY"):                   config.Warning,
		apart("helper", "server", "-INFINITY"):                 config.Warning,
		apart("disk", "server", "-100"):                        config.Error,
		apart("disk", "helper", "-100"):                        "",
		apart("other", "server", "-INFINITY"):                  "",
	} {
		_, found := decodeText(base+text, config.Options{ToRun: true})
		var got config.Severity
		for _, d := range found {
			if d.Title == "Contradiction" {
				got += d.Severity
			}
		}
		if got != want {
			t.Errorf("%s: %v", text, found)
		}
		if _, found := decodeText(base+text, config.Options{ToRun: true, Force: true}); found.HasErrors() {
			t.Errorf("%s, with -F: %v", text, found)
		}
	}
}

func TestAnAddressWithACloneNeedsAnOrder(t *testing.T) {
	for _, order := range []string{"", "after = [app-clone]"} {
		_, found := decodeText(`resource "process" "app" {
			command = "/bin/app"
			clone {}
		}
		resource "vip" "ip" {
			ip   = "10.0.0.1"
			with = [app]
			`+order+"\n}", config.Options{})
		if found.HasErrors() || strings.Contains(fmt.Sprint(found), "add after = [app-clone]") != (order == "") {
			t.Errorf("%q: got %v", order, found)
		}
	}
}

func TestLooseTiesDrawAWarning(t *testing.T) {
	const (
		disk = "resource \"filesystem\" \"fs\" {\ndevice = \"/dev/a\"\ndirectory = \"/srv\"\nfstype = \"ext4\"\n}\n"
		db   = "resource \"ocf:x:db\" \"db\" {\npromotable {}\n}\n"
	)
	app := func(ties string) string { return "resource \"systemd:app\" \"app\" {\n" + ties + "\n}\n" }
	ip := func(ties string) string { return "resource \"vip\" \"ip\" {\nip = \"10.0.0.1\"\n" + ties + "\n}\n" }
	group := func(members string) string { return "group \"g\" {\n" + members + "}\n" }
	good, tied := group(disk+app("")+ip("")), disk+app("with = [fs]\nafter = [fs]")
	for name, x := range map[string]struct{ before, after, title string }{
		"members swapped":        {good, group(app("") + disk + ip("")), "Without its file system"},
		"swapped from the start": {"", group(app("") + disk), "Before its file system"},
		"no order":               {tied, disk + app("with = [fs]"), "Before its file system"},
		"no colocation":          {tied, disk + app("after = [fs]"), "Without its file system"},
		"another directory":      {good, strings.Replace(good, "/srv", "/mnt", 1), "Without its file system"},
		"another device":         {good, strings.Replace(good, "/dev/a", "/dev/b", 1), "Without its file system"},
		"address outside":        {good, group(disk+app("")) + ip(""), "Without its service"},
		"no role":                {db + ip("with = [db.Promoted]"), db + ip("with = [db]"), "No address for the primary"},
		"only after a promotion": {db, db + ip("after = [db.promote]"), "No address for the primary"},
	} {
		old, _ := decodeText(x.before, config.Options{})
		for text, want := range map[string]bool{x.before: false, x.after: true} {
			_, found := decodeText(text, config.Options{InForce: old.Policy})
			if found.HasErrors() || slices.ContainsFunc(found, func(d config.Diagnostic) bool { return d.Title == x.title }) != want {
				t.Errorf("%s: want %v, got %v", name, want, found)
			}
		}
	}
}

func TestADatabaseHasOnePrimary(t *testing.T) {
	for block, refused := range map[string]bool{"promotable {}": false, "": true, "clone {}": true, "promotable { promoted-max = 2 }": true} {
		_, found := decodeText("resource \"postgres\" \"db\" {\ndata = \"/srv/db\"\n"+block+"\n}\n", config.Options{ToRun: true})
		if found.HasErrors() != refused || strings.Contains(fmt.Sprint(found), "Not exactly one primary") != refused {
			t.Errorf("%q: %v", block, found)
		}
	}
}
