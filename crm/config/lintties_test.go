package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestAnAddressWithACloneNeedsAnOrder(t *testing.T) {
	for _, order := range []string{"", "after = [app-clone]"} {
		_, found := decodeText(`resource "process" "app" {
			command = "/bin/app"
			clone {}
		}
		resource "vip" "ip" {
			ip   = "10.0.0.1"
			with = [app]
			`+order+"\n}", Options{})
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
		old, _ := decodeText(x.before, Options{})
		for text, want := range map[string]bool{x.before: false, x.after: true} {
			_, found := decodeText(text, Options{InForce: old.Policy})
			if found.HasErrors() || slices.ContainsFunc(found, func(d Diagnostic) bool { return d.Title == x.title }) != want {
				t.Errorf("%s: want %v, got %v", name, want, found)
			}
		}
	}
}

func TestADatabaseHasOnePrimary(t *testing.T) {
	for block, refused := range map[string]bool{"promotable {}": false, "": true, "clone {}": true, "promotable { promoted-max = 2 }": true} {
		_, found := decodeText("resource \"postgres\" \"db\" {\ndata = \"/srv/db\"\n"+block+"\n}\n", Options{ToRun: true})
		if found.HasErrors() != refused || strings.Contains(fmt.Sprint(found), "Not one primary") != refused {
			t.Errorf("%q: %v", block, found)
		}
	}
}
