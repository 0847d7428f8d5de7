package replicated

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// trio is three nodes with their attributes.
type trio struct {
	lost   string
	values map[string]string
}

func (c *trio) Nodes() (all []Node) {
	for _, name := range []string{"n1", "n2", "n3"} {
		all = append(all, Node{Name: name, Address: name, Online: name != c.lost})
	}
	return all
}

func (c *trio) Attribute(node, name string) string { return c.values[node+"/"+name] }

func (c *trio) SetAttribute(_ context.Context, node, name, value string) error {
	c.values[node+"/"+name] = value
	return nil
}

func TestOnlyALivePrimaryDetachesAReplica(t *testing.T) {
	c := &trio{values: map[string]string{"n1/master-db": PrimaryScore, "n2/master-db": PrimaryScore, "n1/db-serves": "yes", "n2/db-serves": "yes"}}
	i, link := Instance{Cluster: c, Node: "n3", Name: "db", Resource: "db"}, Link{}
	for _, x := range []struct {
		story         string
		second        int64
		primary, lost string
		follows, want bool
	}{
		{"it follows", 0, "n1", "", true, false},
		{"the primary falls silent", 1, "n1", "", false, false},
		{"its node is lost", 3, "n1", "n1", false, false},
		{"fencing takes long", 60, "n1", "n1", false, false},
		{"another one is promoted", 61, "n2", "n1", false, false},
		{"and one more", 65, "n1", "", false, false},
		{"whose time counts anew", 69, "n1", "", false, false},
		{"it does not follow that one", 70, "n1", "", false, true},
		{"a failover makes its rows no fresher", 71, "n1", "n1", false, true},
		{"it follows again", 72, "n2", "n1", true, false},
	} {
		c.lost = x.lost
		if err := link.Tell(t.Context(), i, x.primary, x.follows, time.Unix(x.second, 0)); err != nil || i.Detached() != x.want {
			t.Errorf("%s: detached %t, %v", x.story, i.Detached(), err)
		}
	}
}

func TestAPrimaryThatHangsDetachesNoReplica(t *testing.T) {
	c := &trio{values: map[string]string{"n1/master-db": PrimaryScore, "n1/db-serves": "yes"}}
	primary, replica, link := Instance{Cluster: c, Node: "n1", Name: "db"}, Instance{Cluster: c, Node: "n3", Name: "db", Resource: "db"}, Link{}
	primary.Primary = func() (string, error) { return "n1", nil }
	if primary.NoteHang(t.Context()); !primary.Flagged("n1", "serves") {
		t.Error("a server that answers counts as hung")
	}
	late, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	primary.NoteHang(late)
	for _, second := range []int64{1, 60} {
		if err := link.Tell(t.Context(), replica, "n1", false, time.Unix(second, 0)); err != nil || replica.Detached() {
			t.Errorf("after %d s: detached %t, %v", second, replica.Detached(), err)
		}
	}
}

// ailing is a server with a trouble.
type ailing struct {
	Server
	why string
}

func (s *ailing) Trouble() string { return s.why }

func TestAMonitorIsAskedForWhenATroubleBeginsOrEnds(t *testing.T) {
	s, events := &ailing{}, 0
	w := Watch{Resource: "db", Server: s, Emit: func(agents.Event) { events++ }}
	for _, x := range []struct {
		why    string
		events int
	}{{"", 0}, {"refused at port 1", 1}, {"refused at port 2", 1}, {"", 2}, {"", 2}} {
		s.why = x.why
		if w.tellTrouble(); events != x.events {
			t.Errorf("after %q: %d events, want %d", x.why, events, x.events)
		}
	}
}
