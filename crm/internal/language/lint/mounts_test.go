package lint_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
)

// TestNestedMounts: a file system on another one is refused, unless the configuration keeps the
// two together and in order.
func TestNestedMounts(t *testing.T) {
	fs := func(id, device, directory, more string) string {
		return fmt.Sprintf("resource \"filesystem\" %q {\n  device = %q\n  directory = %q\n%s}\n", id, device, directory, more)
	}
	outer, inner := fs("outer", "/dev/vg/www", "/srv/www", ""), fs("inner", "/dev/vg/data", "/srv/www/sub", "")
	bound := fs("bound", "/srv/www", "/srv/ftp", "  fstype = \"none\"\n  options = \"bind\"\n")
	const clone = "clone \"base\" {\n  resource \"ocf:heartbeat:Filesystem\" \"outer\" {\n    device = \"nfs:/www\"\n    directory = \"/srv/www\"\n    fstype = \"nfs\"\n  }\n}\n"
	for name, x := range map[string]struct {
		text  string
		wrong string // which resource is to blame
	}{
		"below":                  {outer + inner, "inner"},
		"below, first":           {inner + outer, "inner"},
		"much deeper":            {outer + fs("inner", "/dev/vg/data", "/srv/www/a/b/c/", ""), "inner"},
		"a bind mount":           {outer + bound, "bound"},
		"a bind mount of a part": {outer + strings.Replace(bound, `"/srv/www"`, `"/srv/www/pub"`, 1), "bound"},
		"beside":                 {outer + fs("inner", "/dev/vg/data", "/srv/www2", ""), ""},
		"a folder of the system": {bound, ""},
		"one group":              {"group \"g\" {\n" + outer + inner + "}\n", ""},
		"the wrong way round":    {"group \"g\" {\n" + inner + outer + "}\n", "inner"},
		"an order alone":         {outer + inner + "order \"o\" {\n  first = outer\n  then = inner\n}\n", "inner"},
		"order and colocation":   {outer + inner + "order \"o\" {\n  first = outer\n  then = inner\n}\ncolocation \"c\" {\n  resource = inner\n  with = outer\n}\n", ""},
		"never together":         {outer + inner + "colocation \"c\" {\n  resource = inner\n  with = outer\n  score = \"-INFINITY\"\n}\n", ""},
		"a bind mount elsewhere": {outer + bound + "colocation \"c\" {\n  resource = bound\n  with = outer\n  score = \"-INFINITY\"\n}\n", "bound"},
		"on a clone":             {clone + inner, "inner"},
		"on a clone, in order":   {clone + inner + "order \"o\" {\n  first = base\n  then = inner\n}\n", ""},
	} {
		_, found := config.Decode(config.NewSet(config.Document{Name: "c.hcl", Text: []byte(x.text)}), config.Options{ToRun: true})
		said := ""
		for _, d := range found {
			if d.Severity == config.Error {
				said += d.Title + ": " + d.Text
			}
		}
		if x.wrong == "" && said != "" || x.wrong != "" && !strings.HasPrefix(said, fmt.Sprintf("Nested mounts: %q", x.wrong)) {
			t.Errorf("%s: %q", name, said)
		}
	}
}

func TestAPathOnAFileSystemThatMayBeElsewhere(t *testing.T) {
	const disk = "resource \"filesystem\" \"disk\" {\n  device = \"/dev/vg/www\"\n  directory = \"/srv/www\"\n}\n"
	job := func(params string) string { return "resource \"process\" \"job\" {\n" + params + "\n}\n" }
	inside := job("command = \"/bin/true\"\ndirectory = \"/srv/www\"")
	for text, warned := range map[string]bool{
		disk + inside: true,
		disk + job(`command = "/srv/www/bin/job -v"`):                              true,
		disk + job(`command = "/srv/www2/bin/job"`):                                false,
		"group \"g\" {\n" + disk + inside + "}\n":                                  false,
		disk + inside + "colocation \"c\" {\n  resource = job\n  with = disk\n}\n": false,
	} {
		_, found := config.Decode(config.NewSet(config.Document{Name: "c.hcl", Text: []byte(text)}), config.Options{ToRun: true})
		if slices.ContainsFunc(found, func(d config.Diagnostic) bool { return d.Title == "Not tied to its file system" }) != warned {
			t.Errorf("%s: %v", text, found)
		}
	}
}

func TestAServiceThatLosesItsFileSystem(t *testing.T) {
	const disk, service = "resource \"filesystem\" \"fs\" {\ndevice = \"/dev/a\"\ndirectory = \"/srv\"\nfstype = \"ext4\"\n}\n", "resource \"systemd:db\" \"db\" {}\n"
	group := func(members string) string { return "group \"g\" {\n" + members + "}\n" }
	old, _ := decodeText(group(disk+service), config.Options{})
	for members, want := range map[string]bool{service: true, disk + "}\ngroup \"other\" {\n" + service: true, disk: false, strings.Replace(disk, `"fs"`, `"renamed"`, 1) + service: false} {
		_, found := decodeText(group(members), config.Options{InForce: old.Policy})
		if strings.Contains(fmt.Sprint(found), `"db" may run without "fs"`) != want {
			t.Errorf("%s: %v", members, found)
		}
	}
}
