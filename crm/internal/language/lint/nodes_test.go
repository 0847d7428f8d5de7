package lint_test

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
)

// TestOtherAddress: a node block that names an address which the node does not have
// changes nothing, and says so; other ways to write the same one do not matter.
func TestOtherAddress(t *testing.T) {
	has := map[string][]string{"n1": {"10.77.0.11:7413", "[2001:db8::11]:7414"}}
	for _, x := range []struct {
		written string
		wrong   bool
	}{
		{`["10.77.0.11"]`, false},
		{`["10.77.0.11", "2001:DB8:0::11"]`, false},
		{`["10.77.0.11:7413"]`, false},
		{`["10.77.0.33"]`, true},
		{`["10.77.0.11:7000"]`, true},
		{`["10.77.0.11", "2001:db8::12"]`, true},
	} {
		doc := config.Document{Name: "cluster.hcl", Text: []byte("node \"n1\" { address = " + x.written + " }\nnode \"n2\" { address = [\"10.77.0.12\"] }\n")}
		_, found := config.Decode(config.NewSet(doc), config.Options{KnownNodes: []string{"n1"}, NodeAddresses: has})
		said := ""
		for _, d := range found {
			if d.Title == "Other address" {
				said = d.Text
			}
		}
		if (said != "") != x.wrong || x.wrong && !strings.Contains(said, "crm cluster address n1=") {
			t.Errorf("%s: %q", x.written, said)
		}
	}
}

// TestAnotherCluster: the text of another cluster is refused. One that only has an old name, or a
// few wrong addresses, is not.
func TestAnotherCluster(t *testing.T) {
	has := map[string][]string{"n1": {"10.77.0.11:7413"}, "n2": {"10.77.0.12:7413"}}
	for _, x := range []struct {
		name, n1, n2 string
		force        bool
		refused      bool
	}{
		{"other", "192.0.2.1", "192.0.2.2", false, true},
		{"other", "192.0.2.1", "192.0.2.2", true, false},
		{"other", "192.0.2.1", "10.77.0.12", false, false},
		{"lab", "192.0.2.1", "192.0.2.2", false, false},
	} {
		doc := config.Document{Name: "cluster.hcl", Text: []byte("cluster \"" + x.name + "\" {}\nnode \"n1\" { address = [\"" + x.n1 + "\"] }\nnode \"n2\" { address = [\"" + x.n2 + "\"] }\n")}
		_, found := config.Decode(config.NewSet(doc), config.Options{KnownNodes: []string{"n1", "n2"}, NodeAddresses: has, ClusterNames: []string{"lab"}, ToRun: true, Force: x.force})
		if refused := found.HasErrors(); refused != x.refused {
			t.Errorf("%+v: %v", x, found)
		}
	}
}
