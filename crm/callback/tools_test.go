package callback

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

// ask runs a command where no daemon answers.
func ask(t *testing.T, line string) (code int, out, errs string) {
	var stdout, stderr strings.Builder
	code = Main(context.Background(), strings.Fields(line), filepath.Join(t.TempDir(), "none"), &stdout, &stderr)
	return code, stdout.String(), stderr.String()
}

func TestEveryToolHasHelpAndRefusesTheUnknown(t *testing.T) {
	manual, err := os.ReadFile("../../docs/scripts.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range Tools() {
		if code, out, _ := ask(t, name+" --help"); code != 0 || !strings.HasPrefix(out, "Usage: "+name) {
			t.Errorf("%s --help: code %d, %q", name, code, out)
		}
		if code, _, errs := ask(t, name+" status --nonsense"); code == 0 || !strings.Contains(errs, "--nonsense") {
			t.Errorf("%s --nonsense: code %d, %q", name, code, errs)
		}
		if !strings.Contains(string(manual), "`"+name) {
			t.Errorf("docs/scripts.md does not name %s", name)
		}
	}
}

func TestCodesWithoutADaemon(t *testing.T) {
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"crm_mon -1", 102, "no cluster runs"},
		{"crm_mon --output-as=xml", 102, `<status code="102"`},
		{"crm_mon -s", 2, "CLUSTER CRIT: no cluster runs"},
		{"crm_mon -1 --include=nodez", 64, "there is no section"},
		{"crm_ticket -L", 102, "no cluster runs"},
		{"crm_ticket -t a -g", 64, "confirm with --force"},
		{"crm_resource -r a -B -U", 64, "are mutually exclusive"},
		{"crm_resource -C web", 64, `unexpected argument "web"`},
		{"crm_resource -W -r a --output-as=xml", 64, "crm -o json"},
		{"cibadmin -Q -o resource", 64, "no section"},
		{"cibadmin -R -x cib.xml", 64, "crm configure load"},
		{"attrd_updater -n a -Y -d 5", 64, "delays are not stored"},
		{"stonith_admin -B n1 --delay 5", 64, "pcmk_delay_base"},
		{"corosync-quorumtool -s", 1, "no cluster runs"},
		{"corosync-quorumtool -e 1", 1, "crm cluster recover"},
		{"pcs status", 1, "Error: no cluster runs"},
		{"pcs -f cib.xml resource disable a", 1, "-f is not supported"},
		{"pcs resource disable a --simulate", 1, "--simulate is not supported"},
		{"pcs resource enabel a", 1, "did you mean 'pcs resource enable'"},
		{"pcs cluster enable --all", 1, "systemctl enable holdfast"},
		{"pcs resource restart a-clone n1", 1, "pcs resource ban"},
		{"pcs stonith confirm n1", 1, "--force"},
	} {
		if code, out, errs := ask(t, c.line); code != c.code || !strings.Contains(out+errs, c.want) {
			t.Errorf("%s: code %d, %q; want %d, %q", c.line, code, out+errs, c.code, c.want)
		}
	}
}

// A script that works on a copy of the CIB must not change the running cluster.
func TestAnotherCIBIsRefused(t *testing.T) {
	t.Setenv("CIB_file", "copy.xml")
	for _, line := range []string{"crm_resource -r a -B", "crm_attribute -n a -v 1", "pcs resource disable a"} {
		if code, _, errs := ask(t, line); code == 0 || !strings.Contains(errs, "CIB_file is set") {
			t.Errorf("%s: code %d, %q", line, code, errs)
		}
	}
}

// The agents of Redis and Galera look for their primary with CIB_file set.
func TestAgentsMayNameACopyOfTheCIB(t *testing.T) {
	t.Setenv("CIB_file", "copy.xml")
	t.Setenv("OCF_RESOURCE_INSTANCE", "redis")
	if code, _, errs := ask(t, "crm_mon -1 --output-as=xml"); code != 102 {
		t.Errorf("the daemon is not asked: code %d, %q", code, errs)
	}
}

func TestChangeOfAnInstance(t *testing.T) {
	on := func(node string, role policy.Role) policy.Placement { return policy.Placement{Node: node, Role: role} }
	started, failed := on("n1", policy.RoleStarted), policy.Placement{Node: "n1", Role: policy.RoleStarted, Failed: true}
	for _, c := range []struct {
		from, to   policy.Placement
		task, want string
	}{
		{policy.Placement{}, started, "start", "Start n1"},
		{started, policy.Placement{}, "stop", "Stop n1"},
		{started, on("n2", policy.RoleStarted), "stop", "Move n1 -> n2"},
		{started, on("n2", policy.RoleStarted), "migrate_to", "Migrate n1 -> n2"},
		{failed, started, "stop", "Recover n1"},
		{started, started, "stop", "Restart n1"},
		{started, started, "monitor", " "},
		{on("n1", policy.RoleUnpromoted), on("n1", policy.RolePromoted), "promote", "Promote Unpromoted -> Promoted n1"},
		{on("n1", policy.RolePromoted), on("n1", policy.RoleUnpromoted), "demote", "Demote Promoted -> Unpromoted n1"},
		{on("n1", policy.RolePromoted), on("n2", policy.RoleUnpromoted), "stop", "Move Promoted n1 -> Unpromoted n2"},
	} {
		if verb, where := change(c.from, c.to, map[string]bool{c.task: true}); verb+" "+where != c.want {
			t.Errorf("%s %s, not %s", verb, where, c.want)
		}
	}
}
