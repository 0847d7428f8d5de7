package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// minority is a cluster in which n1 is about to lose quorum. It runs the promoted instances of the
// cloned group of disk and db, an instance of the clone of lock under them, and app on top.
type minority struct {
	policy, notify, interleave string
	trouble                    string // what the state says when quorum is lost
	fails                      string // an action on n1, such as "stop app"
	all                        bool
}

func nvset(id string, words ...string) []policy.NVSet {
	set := policy.NVSet{ID: id}
	for pair := range slices.Chunk(words, 2) {
		set.Pairs = append(set.Pairs, policy.Pair{Name: pair[0], Value: pair[1]})
	}
	return []policy.NVSet{set}
}

func (m minority) config() *policy.Config {
	meta := []string{"notify", m.notify, "interleave", m.interleave}
	disk, db := primitive("disk"), primitive("db")
	disk.Class, disk.Provider, db.Class, db.Provider = "ocf", "test", "ocf", "test" // a class that can be promoted
	disk.Operations.List = append(disk.Operations.List, policy.Op{ID: "disk-promoted", Name: "monitor", Interval: "9s", Attributes: []policy.Pair{{Name: "role", Value: "Promoted"}}})
	return &policy.Config{
		Options: nvset("cib-bootstrap-options", "no-quorum-policy", m.policy, "stonith-enabled", "true", "stop-all-resources", "false"),
		Resources: []policy.Resource{
			{ID: "locks", Kind: policy.Clone, Meta: nvset("locks-meta", meta...), Children: []policy.Resource{primitive("lock")}},
			{ID: "store", Kind: policy.Clone, Meta: nvset("store-meta", append(meta, "promotable", "true")...), Children: []policy.Resource{
				{ID: "pair", Kind: policy.Group, Children: []policy.Resource{disk, db}},
			}},
			primitive("app"), primitive("other"),
		},
		Constraints: []policy.Constraint{
			{Order: &policy.Order{ID: "store-app", First: "store", FirstAction: "promote", Then: "app", ThenAction: "start"}},
		},
	}
}

func (m minority) state() *state.State {
	s := state.New()
	s.Config = state.Config{Version: 1, Policy: m.config()}
	s.Nodes["n1"] = &state.Node{Name: "n1", Phase: state.PhaseMember}
	first, _ := policy.Decide(s.Input(time.Unix(1, 0), "n1", true))
	digest := first.Actions[slices.IndexFunc(first.Actions, func(a policy.Action) bool { return a.Digest != "" })].Digest // of no parameters
	do := func(node, task string, ok bool, names ...string) {
		for _, name := range names {
			r := state.FindResource(s.Config.Policy, name)
			s = state.Ended(s, node, policy.Action{Resource: name, Task: task, HistoryID: name, Class: r.Class, Provider: r.Provider, Type: r.Type, Digest: digest}, ok, 1)
		}
	}
	for _, name := range []string{"n1", "n2", "n3"} {
		s.Nodes[name] = &state.Node{Name: name, Phase: state.PhaseMember, Attributes: map[string]string{"master-disk": "5", "master-db": "5"}}
		do(name, policy.TaskStart, true, "lock", "disk", "db")
	}
	do("n1", policy.TaskPromote, true, "disk", "db")
	do("n1", policy.TaskStart, true, "other")
	if m.trouble == "start in flight" {
		s.Pending = map[string]*state.Operation{"1.0": {Node: "n1", Key: "app_start_0", Class: "holdfast", Type: "fake", Action: policy.Action{Resource: "app", HistoryID: "app", Task: policy.TaskStart}}}
	} else {
		do("n1", policy.TaskStart, true, "app")
	}
	switch m.trouble {
	case "lost node":
		s.Nodes["n3"].Phase = state.PhaseLost
	case "failed stop elsewhere":
		do("n2", policy.TaskStop, false, "db")
	case "maintenance elsewhere":
		s.Settings.Nodes = map[string]state.NodeSetting{"n2": {Maintenance: true}}
	}
	return s
}

// run returns the actions that n1 takes, as "stop app" or "pre-demote db".
func (m minority) run(t *testing.T) (did []string, env map[string]map[string]string) {
	t.Helper()
	stops, now := NewLocalStops(m.state(), "n1", m.all), time.Unix(1000, 0)
	env = map[string]map[string]string{}
	var running []policy.Action
	for range 200 {
		next, err := stops.Next(now)
		if err != nil {
			t.Fatal(err)
		}
		if running = append(running, next...); len(running) == 0 {
			return did, env
		}
		a := running[len(running)-1] // the newest ends first, which shows a missing order
		running = running[:len(running)-1]
		what := strings.TrimPrefix(a.Task+a.Detail, "notify") + " " + a.HistoryID
		if a.Node != "n1" {
			t.Fatalf("%s on %s", what, a.Node)
		}
		did, env[what] = append(did, what), a.Meta
		stops.Ended(a, what != m.fails, now)
	}
	t.Fatalf("no end: %q", did)
	return nil, nil
}

// chains are all actions that are expected, each list in its order.
func (m minority) chains() [][]string {
	if !m.all && (m.policy == "freeze" || m.policy == "ignore") {
		return nil
	}
	chains := [][]string{{"stop other"}, {"stop lock"}, {"stop app", "demote db", "demote disk"}}
	stops := m.all || m.policy != "demote"
	if stops {
		chains = append(chains, []string{"demote disk", "stop db", "stop disk"})
	}
	if m.notify != "true" {
		return chains
	}
	chains = append(chains, []string{"pre-stop lock", "stop lock"})
	for _, name := range []string{"db", "disk"} {
		chains = append(chains, []string{"pre-demote " + name, "demote db", "demote disk", "post-demote " + name})
		if stops {
			chains = append(chains, []string{"post-demote " + name, "pre-stop " + name, "stop db"})
		}
	}
	return chains
}

func wantChains(t *testing.T, about any, did []string, chains [][]string) {
	t.Helper()
	want := slices.Compact(slices.Sorted(slices.Values(slices.Concat(chains...))))
	if !slices.Equal(slices.Sorted(slices.Values(did)), want) {
		t.Fatalf("%+v:\n did %q\nwant %q", about, did, want)
	}
	for _, chain := range chains {
		if !slices.IsSortedFunc(chain, func(a, b string) int { return slices.Index(did, a) - slices.Index(did, b) }) {
			t.Fatalf("%+v: did %q, not in the order %q", about, did, chain)
		}
	}
}

func TestANodeWithoutQuorumFollowsThePolicy(t *testing.T) {
	for _, word := range []string{"stop", "demote", "freeze", "ignore", "fence", "suicide"} {
		for _, trouble := range []string{"", "lost node", "failed stop elsewhere", "maintenance elsewhere", "start in flight"} {
			for bits := range 8 {
				m := minority{policy: word, trouble: trouble, notify: fmt.Sprint(bits&1 != 0), interleave: fmt.Sprint(bits&2 != 0), all: bits&4 != 0}
				did, _ := m.run(t)
				wantChains(t, m, did, m.chains())
			}
		}
	}
}

func TestAFailureWithoutQuorumHoldsBackOnlyWhatItMust(t *testing.T) {
	for _, c := range []struct {
		policy, fails string
		want          [][]string
	}{
		{"stop", "stop other", minority{policy: "stop"}.chains()},
		{"stop", "stop app", minority{policy: "stop"}.chains()}, // the promoted role must end all the same
		{"stop", "stop db", [][]string{{"stop other"}, {"stop lock"}, {"stop app", "demote db", "demote disk", "stop db"}}},
		{"stop", "demote db", minority{policy: "stop"}.chains()},
		{"demote", "demote disk", minority{policy: "stop"}.chains()}, // only a stop ends its role
	} {
		m := minority{policy: c.policy, notify: "false", interleave: "false", fails: c.fails}
		did, _ := m.run(t)
		wantChains(t, m, did, c.want)
	}
	m := minority{policy: "stop", notify: "true", interleave: "false", fails: "pre-demote db"}
	did, _ := m.run(t)
	wantChains(t, m, did, m.chains())
}

func TestNotificationsWithoutQuorumListTheOtherInstances(t *testing.T) {
	_, env := minority{policy: "stop", notify: "true", interleave: "false"}.run(t)
	for _, action := range []string{"pre-stop lock", "stop lock"} {
		for name, want := range map[string]string{"active_uname": "n1 n2 n3", "active_resource": "lock lock lock", "stop_uname": "n1", "inactive_resource": " "} {
			if got := env[action]["notify_"+name]; got != want {
				t.Errorf("%s: %s is %q, want %q", action, name, got, want)
			}
		}
	}
	if got := strings.Fields(env["stop disk"]["notify_slave_uname"]); !slices.Contains(got, "n2") {
		t.Errorf("the unpromoted instances are on %q", got)
	}
}
