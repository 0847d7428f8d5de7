package config

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/policy"
)

// boundRows returns the rows of every block of a configuration, by names such as "job.timeout".
// The part before the dot is the name of the table's function without "Arguments".
func boundRows(d *Decoded) map[string][]row {
	rows := map[string][]row{}
	add := func(name string, t table) {
		for _, r := range t {
			rows[name+"."+r.name] = append(rows[name+"."+r.name], r)
		}
	}
	c := &d.Cluster
	add("cluster", clusterArguments(c))
	add("quorum", quorumArguments(c))
	add("fleet", fleetArguments(c))
	for i := range c.Networks {
		add("network", networkArguments(&c.Networks[i]))
	}
	if c.Watchdog != nil {
		add("watchdog", watchdogArguments(c.Watchdog))
	}
	if c.Site != nil {
		add("site", siteArguments(c.Site))
	}
	if store := c.Coordination; store != nil {
		add("coordination", coordinationArguments(store))
		add("limit", limitArguments(&store.Limits))
		for i := range store.Spaces {
			add("space", spaceArguments(&store.Spaces[i]))
		}
		if store.Etcd != nil {
			add("etcd", etcdArguments(store.Etcd))
		}
		z, sasl := store.ZooKeeper, &settings.SASL{}
		if z.SASL != nil {
			sasl = z.SASL
		}
		add("zooKeeper", zooKeeperArguments(z, z.TLS, sasl, store))
	}
	for i := range d.Policy.Nodes {
		add("node", nodeArguments(&d.Policy.Nodes[i]))
	}
	for _, c := range d.Policy.Constraints {
		switch {
		case c.Location != nil:
			add("location", locationArguments(c.Location))
		case c.Colocation != nil:
			add("colocation", colocationArguments(c.Colocation))
		case c.Order != nil:
			add("order", orderArguments(c.Order))
		case c.Ticket != nil:
			add("ticket", ticketArguments(c.Ticket))
		}
		for i := range c.Sets() {
			add("set", setArguments(&c.Sets()[i]))
		}
	}
	for i := range d.Jobs {
		add("job", jobArguments(&d.Jobs[i].Spec))
		add("retry", retryArguments(&d.Jobs[i].Spec))
	}
	for i := range d.Files {
		add("file", fileArguments(&d.Files[i]))
	}
	for i, a := range d.Alerts {
		add("alert", alertArguments(&d.Alerts[i]))
		add("selection", selectionArguments(&d.Alerts[i]))
		for j := range a.Recipients {
			add("recipient", recipientArguments(&a.Recipients[j]))
		}
	}
	for i, r := range d.Roles {
		add("role", roleArguments(&d.Roles[i]))
		for j := range r.Permissions {
			add("permission", permissionArguments(&r.Permissions[j]))
		}
	}
	for i := range d.Users {
		add("subject", subjectArguments(&d.Users[i]))
	}
	return rows
}

// rowsInSource finds all rows by reading the source, so that no table can be missing from boundRows.
func rowsInSource(t *testing.T) (names []string) {
	function := regexp.MustCompile(`(?ms)^func (\w+)Arguments\([^\n]*\) table \{.*?\}$\n(?:\n|\z)`)
	call := regexp.MustCompile(`[\s{(]arg\("([\w-]+)"`)
	files, _ := filepath.Glob("*.go")
	calls := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		calls += len(call.FindAll(text, -1))
		for _, f := range function.FindAllStringSubmatch(string(text), -1) {
			for _, c := range call.FindAllStringSubmatch(f[0], -1) {
				names = append(names, f[1]+"."+c[1])
			}
		}
	}
	if len(names) != calls || calls < 100 {
		t.Fatalf("found %d rows, of which %d are in a function named …Arguments", calls, len(names))
	}
	return names
}

// TestEveryTableRow checks that each argument survives writing and reading, and that Diff notices its removal.
func TestEveryTableRow(t *testing.T) {
	archive, err := txtar.ParseFile("testdata/arguments.txtar")
	if err != nil {
		t.Fatal(err)
	}
	decode := func(text []byte) *Decoded {
		d, found := decodeText(string(text), Options{NoLints: true, ACLsWork: true})
		if found.HasErrors() {
			t.Fatalf("%s\n%s", found, text)
		}
		return d
	}
	meaning := cmp.Options{cmpopts.IgnoreTypes(policy.Pos{}), cmpopts.IgnoreFields(Decoded{}, "Names")}
	isSet := map[string]bool{}
	for _, f := range archive.Files {
		original := decode(f.Data)
		if diff := cmp.Diff(original, decode(Encode(original, "").Text), meaning); diff != "" {
			t.Errorf("%s (-read +written and read again):\n%s", f.Name, diff)
		}
		rows := boundRows(original)
		for _, name := range slices.Sorted(maps.Keys(rows)) {
			for i := range rows[name] {
				// Reading an empty block resets the field to its default.
				changed := decode(f.Data)
				boundRows(changed)[name][i].read((&decoder{}).block(&hclsyntax.Block{Type: "empty", Body: &hclsyntax.Body{}}, nil))
				if cmp.Equal(original, changed, meaning) {
					continue
				}
				isSet[name] = true
				if len(Diff(original, changed)) == 0 {
					t.Errorf("Diff does not show that %s was removed", name)
				}
			}
		}
	}
	for _, name := range rowsInSource(t) {
		if !isSet[name] {
			t.Errorf("set %s in testdata/arguments.txtar; if its table is new, also add the table to boundRows", name)
		}
	}
}
