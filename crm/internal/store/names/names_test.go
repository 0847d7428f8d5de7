package names

import (
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/lane"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

const configuration = `
options { fencing-enabled = false }
resource "postgres" "db" {
  data = "/srv/db"
  promotable {}
}
resource "systemd" "Cache.eu" {
  unit = "cache.service"
  check "tcp" { port = 6379 }
  clone {}
}
group "front" {
  resource "vip" "ip4" { ip = "192.0.2.100/24" }
  resource "vip" "ip6" { ip = "2001:db8::100/64" }
  resource "ocf:heartbeat:web" "web" { port = 8080 }
}
`

var links = map[string][]string{"n1": {"192.0.2.1:7413", "10.9.9.1:7413"}, "n2": {"[2001:db8::2]:7413"}}

func note(s *state.State, node, instance, id string, r policy.OpRecord) {
	h := s.Nodes[node].History
	if h[instance] == nil {
		h[instance] = &state.ResourceHistory{Records: map[string]policy.OpRecord{}}
	}
	h[instance].Records[instance+"_"+id] = r
}

func did(s *state.State, node, instance, task string) {
	note(s, node, instance, "last_0", policy.OpRecord{Operation: task})
}

func checked(s *state.State, node string, rc int64, reason string) {
	note(s, node, "Cache.eu", "monitor_10001", policy.OpRecord{Operation: policy.TaskMonitor, IntervalMS: 10001, RC: rc, ExitReason: reason})
}

// running is a cluster in which all is well, with the group and the primary on n1.
func running(t testing.TB) *state.State {
	decoded, found := config.Decode(config.NewSet(config.Document{Name: "test.hcl", Text: []byte(configuration)}), config.Options{})
	if found.HasErrors() {
		t.Fatal(found)
	}
	s := state.New()
	s.Config.Policy = decoded.Policy
	for node := range links {
		s.Nodes[node] = &state.Node{Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{}, Attributes: map[string]string{"db-serves": "yes"}}
		did(s, node, "db", policy.TaskStart)
		did(s, node, "Cache.eu", policy.TaskStart)
		checked(s, node, 0, "")
	}
	did(s, "n1", "db", policy.TaskPromote)
	for _, member := range []string{"ip4", "ip6", "web"} {
		did(s, "n1", member, policy.TaskStart)
	}
	return s
}

func shown(s Service, exists bool) string {
	if !exists {
		return "unknown"
	}
	var words []string
	for _, e := range s.Endpoints {
		words = append(words, fmt.Sprintf("%s#%d", e.Address, e.Port))
	}
	return strings.Join(words, " ")
}

func TestWhereAResourceAnswers(t *testing.T) {
	well := func(*state.State) {}
	unchecked := func(s *state.State) { delete(s.Nodes["n2"].History["Cache.eu"].Records, "Cache.eu_monitor_10001") }
	ordered := func(task string) func(*state.State) {
		return func(s *state.State) {
			s.Pending["1.1"] = &state.Operation{Node: "n1", Action: policy.Action{Task: task, HistoryID: "db"}}
		}
	}
	const oneCache, bothCaches = "192.0.2.1#6379", "192.0.2.1#6379 2001:db8::2#6379"
	for _, c := range []struct {
		story      string
		change     func(*state.State)
		name, want string
	}{
		{"any role", well, "db", "192.0.2.1#5432 2001:db8::2#5432"},
		{"the primary", well, "primary.db", "192.0.2.1#5432"},
		{"the replicas", well, "replica.db", "2001:db8::2#5432"},
		{"a role of what has none", well, "primary.web", "unknown"},
		{"the group's addresses win", well, "web", "192.0.2.100#8080 2001:db8::100#8080"},
		{"a group", well, "front", "192.0.2.100#8080 2001:db8::100#8080"},
		{"an address is only itself", well, "ip6", "2001:db8::100#0"},
		{"a clone with a check", well, "cache.eu", bothCaches},
		{"the parent of a name with a dot", well, "eu", ""},
		{"one address is down", func(s *state.State) { did(s, "n1", "ip4", policy.TaskStop) }, "web", "2001:db8::100#8080"},
		{"both are", func(s *state.State) { did(s, "n1", "ip4", policy.TaskStop); did(s, "n1", "ip6", policy.TaskStop) }, "web", ""},
		{"the service behind them is", func(s *state.State) { did(s, "n1", "web", policy.TaskStop) }, "front", ""},
		{"a failed start", func(s *state.State) {
			note(s, "n1", "web", "last_0", policy.OpRecord{Operation: policy.TaskStart, RC: 1})
		}, "web", ""},
		{"migrated away", func(s *state.State) { did(s, "n1", "web", policy.TaskMigrateTo) }, "web", ""},
		{"a lost node", func(s *state.State) { s.Nodes["n1"].Phase = state.PhaseLost }, "primary.db", ""},
		{"its addresses", func(s *state.State) { s.Nodes["n1"].Phase = state.PhaseLost }, "web", ""},
		{"a demotion under way", ordered(policy.TaskDemote), "primary.db", ""},
		{"a stop under way", ordered(policy.TaskStop), "db", "2001:db8::2#5432"},
		{"a monitor under way", ordered(policy.TaskMonitor), "primary.db", "192.0.2.1#5432"},
		{"a replica that waits for its data", func(s *state.State) { s.Nodes["n2"].Attributes = nil }, "replica.db", ""},
		{"a failed check", func(s *state.State) { checked(s, "n2", 1, "refused") }, "cache.eu", oneCache},
		{"a check in its grace", func(s *state.State) { checked(s, "n2", 190, policy.CheckNotPassed) }, "cache.eu", oneCache},
		{"degraded otherwise", func(s *state.State) { checked(s, "n2", 190, "slow") }, "cache.eu", bothCaches},
		{"not checked yet", unchecked, "cache.eu", oneCache},
		{"not checked in maintenance", func(s *state.State) { unchecked(s); s.Unwatched = map[string]bool{"Cache.eu": true} }, "cache.eu", bothCaches},
		{"a failure that is over", func(s *state.State) {
			note(s, "n2", "Cache.eu", "last_failure_0", policy.OpRecord{Operation: policy.TaskMonitor, IntervalMS: 10001, RC: 1})
		}, "cache.eu", bothCaches},
	} {
		s := running(t)
		c.change(s)
		if got := shown(NewTable(s, links).Lookup(c.name, kv.New())); got != c.want {
			t.Errorf("%s: %s is %q, want %q", c.story, c.name, got, c.want)
		}
	}
}

func put(key, value string, session int64) kv.Op {
	return kv.Op{Txn: kv.Single(&pb.PutRequest{Key: []byte(key), Value: []byte(value), Lease: session})}
}

// stored is a store with session 1, after some operations.
func stored(t testing.TB, s *state.State, ops ...kv.Op) *kv.Store {
	store, results := kv.New().Apply(kv.Batch{Ops: append([]kv.Op{{Grant: &kv.Session{ID: 1, TTL: 10}}}, ops...)}, lane.Cluster{State: s}, true)
	for _, r := range results {
		if r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	return store
}

func TestRegistrations(t *testing.T) {
	s := running(t)
	s.Nodes["n1"].Phase = state.PhaseLost
	const good = `{"address": "192.0.2.7", "port": 80, "weight": 5, "version": 2}`
	bad := []string{
		``, `null`, `[]`, `{}`, `192.0.2.7`, `{"address": "host.example"}`, `{"address": "0.0.0.0"}`, `{"address": "::ffff:0.0.0.0"}`, `{"address": "ff02::1"}`,
		`{"address": "fe80::1%eth0"}`, `{"address": "192.0.2.8", "port": 65536}`, `{"address": "192.0.2.8", "weight": -1}`, good + strings.Repeat(" ", maxValue),
		`{"address": "192.0.2.1"}`, `{"address": "10.9.9.1"}`, // those of the lost node
	}
	ops := []kv.Op{
		put("/names/shop/a", good, 1), put("/names/shop/b", `{"address": "::ffff:192.0.2.9"}`, 1), put("/names/shop/no-lease", good, 0),
		put("/names/shopping/a", good, 1), put("/names/web/a", good, 1), put("/names/primary.web/a", good, 1),
	}
	for i, value := range bad {
		ops = append(ops, put(fmt.Sprint("/names/shop/", i), value, 1))
	}
	table, store := NewTable(s, links), stored(t, s, ops...)
	for name, want := range map[string]string{"shop": "192.0.2.7#80 192.0.2.9#0", "web": "", "primary.web": "unknown", "sho": "unknown", "": "unknown"} {
		if got := shown(table.Lookup(name, store)); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	if shop, _ := table.Lookup("shop", store); len(shop.Skipped) != len(bad)+1 || shop.Endpoints[0].Weight != 5 || shop.Endpoints[1].Weight != 1 {
		t.Errorf("%+v", shop)
	}
	if got := shown(table.Lookup("shop", stored(t, s, append(ops, kv.Op{Revoke: 1})...))); got != "" {
		t.Errorf("after the session's end: %q", got)
	}
}

func TestALookupReadsABoundedNumberOfKeys(t *testing.T) {
	s, ops := running(t), []kv.Op{}
	for i := range 2 * maxRegistrations {
		ops = append(ops, put(fmt.Sprint("/names/shop/", i), `{"address": "192.0.2.7"}`, 1))
	}
	if shop, _ := NewTable(s, links).Lookup("shop", stored(t, s, ops...)); len(shop.Endpoints) != maxRegistrations || len(shop.Skipped) != 1 {
		t.Errorf("%d endpoints, skipped: %v", len(shop.Endpoints), shop.Skipped)
	}
}
