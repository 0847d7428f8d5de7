package replicated

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// threeNodes is a cluster that keeps attributes by node and name.
type threeNodes map[string]string

func (threeNodes) Nodes() []Node { return []Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}} }

func (c threeNodes) Attribute(node, name string) string { return c[node+"/"+name] }

func (c threeNodes) SetAttribute(_ context.Context, node, name, value string) error {
	c[node+"/"+name] = value
	return nil
}

func TestWhoMayBeFirst(t *testing.T) {
	for _, x := range []struct {
		data        map[string]bool
		first, want string
	}{
		{map[string]bool{"n1": true, "n2": false, "n3": false}, "", ""},
		{map[string]bool{"n1": true, "n2": false}, "", "until it is known whether there is a database on n3"},
		{map[string]bool{"n1": true, "n2": true}, "", "also a database on n2"},
		{map[string]bool{"n1": true, "n2": true}, "n1", ""},
		{map[string]bool{"n1": true, "n2": false, "n3": false}, "n2", "will be n2"},
	} {
		c := threeNodes{}
		instance := func(node string) Instance {
			return Instance{
				Cluster: c, Node: node, Name: "db", Data: t.TempDir(), First: x.first,
				HasData: func(string) bool { return x.data[node] }, Primary: func() (string, error) { return "", nil },
			}
		}
		for node := range x.data {
			instance(node).TellData(t.Context())
		}
		if got := instance("n1").NotFirst(); !strings.Contains(got, x.want) || (got == "") != (x.want == "") {
			t.Errorf("data %v, first %q: %q, want %q", x.data, x.first, got, x.want)
		}
	}
}

func TestARebuiltClusterAsksForTheLastPrimary(t *testing.T) {
	i := Instance{Cluster: threeNodes{"n2/db-data": withoutData, "n3/db-data": withoutData}, Node: "n1", Name: "db", Data: t.TempDir(), Known: func(system string) string { return system }}
	if err := os.WriteFile(filepath.Join(i.Data, MemberFile), []byte("7\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := i.NotFirst(); !strings.Contains(got, "crm resource param db set first NODE") {
		t.Errorf("got %q", got)
	}
}
