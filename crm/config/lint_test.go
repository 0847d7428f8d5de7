package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// TestWhatIsInForceStaysOpen: a cluster that was given a bundle by an earlier
// version can still be changed, and each thing of this kind that is new is refused.
func TestWhatIsInForceStaysOpen(t *testing.T) {
	ar, err := txtar.ParseFile("testdata/unheeded.txt")
	if err != nil {
		t.Fatal(err)
	}
	set, opt := setOf(ar, ""), storyOptions(t, string(ar.Comment))
	dec, fresh := Decode(set, opt)
	opt.InForce = dec.Policy
	_, again := Decode(set, opt)
	if again.HasErrors() || len(again) != len(fresh) {
		t.Errorf("%d findings became %d:\n%s", len(fresh), len(again), again.Errors())
	}
	_, more := Decode(set.With(Document{Name: "b.hcl", Text: []byte("bundle \"b9\" {\n  podman { image = \"x\" }\n}\n")}), opt)
	if errs := more.Errors(); len(errs) != 1 || errs[0].File != "b.hcl" {
		t.Errorf("another bundle: %s", errs)
	}
	opt.ToRun, opt.InForce = false, nil
	if _, found := Decode(set, opt); found.HasErrors() {
		t.Errorf("refused where it is only translated: %s", found.Errors())
	}
}

// TestWarningsNeverRefuse: however many there are, and an error behind them is not lost.
func TestWarningsNeverRefuse(t *testing.T) {
	var b strings.Builder
	for i := range 3 * maxFindings {
		fmt.Fprintf(&b, "resource \"process\" \"p%d\" { command = \"sleep 99999\" }\n", i)
	}
	_, found := decodeText(b.String(), Options{})
	last := found[len(found)-1]
	if found.HasErrors() || len(found) != maxFindings+1 || !strings.Contains(last.Text, "201 more") { // with "No fencing"
		t.Errorf("%d findings, the last: %s", len(found), last)
	}
	for i := range 2 * maxFindings {
		fmt.Fprintf(&b, "options { nobody-knows-%d = 1 }\n", i)
	}
	_, found = decodeText(b.String()+"resource \"vip\" \"ip\" { with = [nobody] }\n", Options{})
	if errs := found.Errors(); len(errs) != 1 || errs[0].Title != "Unknown resource" {
		t.Errorf("behind many warnings: %s", errs)
	}
}

// TestEachOptionDoesSomethingOrSaysSo: an option that the language takes is read by what
// decides and acts, or it is among the idle ones.
func TestEachOptionDoesSomethingOrSaysSo(t *testing.T) {
	var code strings.Builder
	for _, dir := range []string{"policy", "crm/control", "crm/state", "crm/fencejob", "crm/daemon", "crm/internal/decide", "crm/internal/jobs/scheduler"} {
		files, err := filepath.Glob(filepath.Join("..", "..", dir, "*.go"))
		if err != nil || len(files) == 0 {
			t.Fatal(dir, err)
		}
		for _, f := range files {
			if strings.HasSuffix(f, "_test.go") {
				continue
			}
			text, err := os.ReadFile(f)
			if err != nil {
				t.Fatal(err)
			}
			code.Write(text)
		}
	}
	// The engine reads these for Pacemaker's clusters. No state of ours makes a difference to it.
	onlyForCIBs := []string{"startup-fencing", "node-pending-timeout", "fence-remote-without-quorum", "shutdown-lock", "shutdown-lock-limit"}
	// In these, Pacemaker's own programs note what they found.
	notes := []string{"cluster-infrastructure", "cluster-name", "dc-version", "have-watchdog", "last-lrm-refresh"}
	for _, name := range mapkeys.Sorted(optionKinds) {
		read := strings.Contains(code.String(), fmt.Sprintf("%q", name)) && !slices.Contains(onlyForCIBs, name)
		idle := lint.IdleOptions()[name] != ""
		if name == "enable-acl" || slices.Contains(notes, name) {
			continue
		}
		if read == idle {
			t.Errorf("option %s: read %v, said to be idle %v", name, read, idle)
		}
	}
}

// TestOwners: force takes two owners, a cluster that has them stays open, and a third one
// is refused all the same.
func TestOwners(t *testing.T) {
	const two = "resource \"vip\" \"a\" { ip = \"10.0.0.1\" }\nresource \"vip\" \"b\" { ip = \"10.0.0.1/24\" }\n"
	errs := func(text string, opt Options) int {
		_, found := decodeText(text, opt)
		return len(found.Errors())
	}
	if n := errs(two, Options{Agents: ours(), ToRun: true}); n != 1 {
		t.Errorf("%d errors", n)
	}
	if n := errs(two, Options{Agents: ours(), ToRun: true, Force: true}); n != 0 {
		t.Errorf("%d errors with force", n)
	}
	old, _ := decodeText(two, Options{})
	if n := errs(two, Options{Agents: ours(), ToRun: true, InForce: old.Policy}); n != 0 {
		t.Errorf("%d errors about what is in force", n)
	}
	if n := errs(two+"resource \"vip\" \"c\" { ip = \"10.0.0.1\" }\n", Options{Agents: ours(), ToRun: true, InForce: old.Policy}); n != 1 {
		t.Errorf("%d errors about a third owner", n)
	}
}

func TestAnAgentBesideTheUnitOfItsServer(t *testing.T) {
	for params, refused := range map[string]bool{"": true, `configfile = "/etc/nginx/nginx.conf"`: true, `configfile = "/srv/nginx.conf"`: false} {
		text := "resource \"systemd\" \"a\" { unit = \"nginx\" }\nresource \"ocf:heartbeat:nginx\" \"b\" { " + params + " }\n"
		_, found := decodeText(text, Options{Agents: ours(), ToRun: true})
		if slices.ContainsFunc(found, func(d Diagnostic) bool { return d.Title == "Two owners" && d.Severity == Error }) != refused {
			t.Errorf("%s: %v", params, found)
		}
	}
}

func TestTwoResourcesForOneServer(t *testing.T) {
	const pgsql = `"ocf:heartbeat:pgsql" NAME { pgdata = "/var/lib/postgresql/15/main" }`
	for _, x := range []struct {
		a, b string
		want int
	}{
		{pgsql, pgsql, 1},
		{`"ocf:heartbeat:mysql" NAME { test_passwd = secret("db") }`, `"systemd" NAME { unit = "mariadb" }`, 1},
		{`"mariadb" NAME { password = secret("db") }`, `"systemd" NAME { unit = "mariadb" }`, 1},
		{pgsql, `"systemd" NAME { unit = "postgresql" }`, 1},
		{`"lsb:postgresql" NAME {}`, pgsql, 1},
		{pgsql, `"ocf:heartbeat:pgsql" NAME { pgdata = "/var/lib/postgresql/15/other" }`, 0},
		{pgsql, `"systemd" NAME { unit = "postgresql@15-main.service" }`, 1},
		{pgsql, `"systemd" NAME { unit = "postgresql@16-main" }`, 0},
		{`"ocf:heartbeat:mysql" NAME {}`, `"ocf:heartbeat:galera" NAME { datadir = "/var/lib/mysql/" }`, 1},
		{`"ocf:heartbeat:nginx" NAME {}`, `"ocf:heartbeat:nginx" NAME {}`, 1},
		{`"systemd" NAME { unit = "nginx" }`, `"systemd:nginx" NAME {}`, 1},
	} {
		text := "resource " + strings.Replace(x.a, "NAME", `"a"`, 1) + "\nresource " + strings.Replace(x.b, "NAME", `"b"`, 1) + "\n"
		_, found := decodeText(text, Options{Agents: ours(), ToRun: true})
		found = slices.DeleteFunc(found, func(d Diagnostic) bool { return d.Title != "Two owners" || d.Severity != Error })
		if len(found) != x.want {
			t.Errorf("%s%v", text, found)
		}
	}
}

// TestTheNewOwnerIsTheWrongOne: a document that comes first by its name is no older for that.
func TestTheNewOwnerIsTheWrongOne(t *testing.T) {
	in := func(name, text string) Document { return Document{Name: name, Text: []byte(text)} }
	web := in("web.hcl", "resource \"vip\" \"web_ip\" { ip = \"10.0.0.1\" }\n")
	old, _ := Decode(NewSet(web), Options{})
	for _, x := range []struct{ before, after Document }{
		{web, in("a.hcl", "resource \"vip\" \"mail_ip\" { ip = \"10.0.0.1\" }\n")},
		{web, in("z.hcl", "resource \"vip\" \"mail_ip\" { ip = \"10.0.0.1\" }\n")},
		{web, in("a.hcl", "group \"g\" {\n  resource \"vip\" \"mail_ip\" { ip = \"10.0.0.1/24\" }\n}\n")},
	} {
		_, found := Decode(NewSet(x.before, x.after), Options{Agents: ours(), ToRun: true, InForce: old.Policy})
		errs := found.Errors()
		if len(errs) != 1 || errs[0].File != x.after.Name || !strings.HasPrefix(errs[0].Text, `"web_ip" has `) {
			t.Errorf("%s: %v", x.after.Name, errs)
		}
	}
}

// TestAdviceIsGivenOnceForABlock: the instances of a for_each are one text to mend.
func TestAdviceIsGivenOnceForABlock(t *testing.T) {
	const text = `options { fencing-enabled = false }
resource "process" "web" {
  for_each = toset(["a", "b", "c"])
  command  = "/bin/sleep 600"
}
resource "process" "db" { command = "/bin/sleep 600" }
`
	_, found := decodeText(text, Options{})
	said := 0
	for _, d := range found {
		if d.Title == "No monitor" {
			said++
		}
	}
	if said != 2 {
		t.Errorf("%d times, want once for each block: %v", said, found)
	}
}

func TestManyWarningsHideNoQuestion(t *testing.T) {
	var b strings.Builder
	for i := range 2 * maxFindings {
		fmt.Fprintf(&b, "resource \"process\" \"p%d\" { command = \"sleep 1\" }\n", i)
	}
	_, found := decodeText(b.String()+"defaults \"op\" { timeout = \"1ms\" }\n", Options{})
	if grave := found.Grave(); len(grave) != 1 || grave[0].Code != lint.HopelessTimeout {
		t.Errorf("got %v", grave)
	}
}
