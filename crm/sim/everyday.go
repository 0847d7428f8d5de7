package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/policy"
)

// everydayFault is an everyday action or mistake, and how it is undone. It never justifies fencing a
// node.
type everydayFault struct {
	text    string
	weight  int
	longest time.Duration
	whats   []string // chance draws one of them: Fault.What
	do      func(w *world, f Fault, h *host) (undo func())
}

// everydayFaults are configuration changes, and minor faults of agents and links (agentfaults.go).
var everydayFaults = map[string]everydayFault{
	"typo":          {"an operator adds a resource with a mistyped parameter", 2, 30 * time.Second, nil, add("refuse", "6")},
	"typo-here":     {"an operator adds a resource with parameters that are invalid on NODE", 1, 30 * time.Second, nil, add("refuse", "6@NODE")},
	"no-agent":      {"an operator adds a resource whose program is not installed on any node", 1, 30 * time.Second, nil, add("refuse", "5")},
	"no-agent-here": {"an operator adds a resource whose program is missing on NODE", 1, 30 * time.Second, nil, add("refuse", "5@NODE")},
	"no-secret":     {"an operator adds a resource but forgets to set its secret", 2, 30 * time.Second, nil, add("password", secretref.Ref("forgotten"))},
	"unfit":         {"the secret that resource WHAT needs is deleted from NODE", 3, 60 * time.Second, []string{"disk", "db", "web", "quiet"}, loseSecret},
	"unfit-others":  {"the secret that resource WHAT needs is deleted from all nodes except NODE, and an operator stops the resource", 2, 30 * time.Second, []string{"disk", "db", "web"}, failOverAmongUnfit},
	"mistype":       {"an operator mistypes a parameter of the resource web", 2, 20 * time.Second, nil, mistype},
	"misfit":        {"an operator configures the resource web with parameters that are invalid on NODE", 2, 80 * time.Second, nil, misfit},
	"delete":        {"an operator deletes WHAT", 3, 20 * time.Second, []string{"disk", "db", "address", "service", "web"}, deleteOne},
	"half":          {"an operator applies only half of the configuration file", 1, 20 * time.Second, nil, applyHalf},
	"rename":        {"an operator renames the group", 1, 20 * time.Second, nil, rename},
	"rename-db":     {"an operator gives the database another name", 2, 20 * time.Second, nil, renameDB},
	"clone":         {"an operator adds a clone and deletes it again", 1, 20 * time.Second, nil, addClone},
	"no-device":     {"an operator deletes the fence device", 1, 20 * time.Second, nil, deleteDevice},
	"bad-device":    {"an operator mistypes a parameter of the fence device, and reconfigures the resource web", 1, 20 * time.Second, nil, mistypeDevice},
	"stop-device":   {"an operator stops the fence device", 1, 20 * time.Second, nil, stopDevice},
	"stuck":         {"an operator reconfigures the resource web twice, and its stop operation fails on every node", 1, 40 * time.Second, nil, stick},
	"twin":          {"an operator adds a duplicate of the resource web, then deletes the duplicate", 1, 20 * time.Second, nil, addTwin},
	"by-hand":       {"an operator stops WHAT manually", 2, time.Second, []string{"disk", "db", "address", "web"}, stopByHand},
	"lazy":          {"somebody unmounts the disk of the database while it is in use", 1, 20 * time.Second, nil, unmountLazily},
	"maintenance":   {"an operator applies a configuration file during maintenance", 2, 20 * time.Second, nil, maintain},
	"update":        {"an operator updates NODE, whose services keep running", 2, 25 * time.Second, nil, update},
	"dark":          {"NODE loses power during an update, and the operator then fences it", 1, 40 * time.Second, nil, crashInUpdate},
	"answer":        {"an agent on NODE returns an injected result: WHAT", 5, 12 * time.Second, answers(), answer},
	"hang":          {"the monitor operations of resource WHAT hang on NODE", 1, 25 * time.Second, []string{"disk", "db", "address", "web"}, hang},
	"flap":          {"the network links of NODE go down and up repeatedly", 1, 20 * time.Second, nil, flap},
}

// add adds a resource with one parameter, in which NODE stands for a node's name. The resource
// is deleted again later.
func add(name, value string) func(*world, Fault, *host) func() {
	return func(w *world, f Fault, h *host) func() {
		r := primitive(fmt.Sprintf("new%d", f.At.Milliseconds()))
		r.Params = params(r.ID, name, strings.ReplaceAll(value, "NODE", h.name))
		w.truth.single = append(w.truth.single, r.ID)
		return w.edit(func(c *policy.Config) { c.Resources = append(c.Resources, r) })
	}
}

func mistype(w *world, f Fault, _ *host) func() {
	return w.changeResource("web", f, func(c *policy.Config) { find(c, "web").Params = params("web", "refuse", "6") })
}

// misfit makes web fail on one node only, as if a file were missing there. It stays healthy
// where it runs.
func misfit(w *world, f Fault, h *host) func() {
	return w.changeResource("web", Fault{}, func(c *policy.Config) { find(c, "web").Params = params("web", "refuse", "6@"+h.name) })
}

// changeResource makes a change that may interrupt a resource, both when it is made and when it is
// undone.
func (w *world) changeResource(rsc string, f Fault, change func(*policy.Config)) func() {
	w.concern(rsc, f.For)
	undo := w.edit(func(c *policy.Config) {
		if find(c, rsc) != nil {
			change(c)
		}
	})
	return func() {
		w.concern(rsc, 0)
		undo()
		w.after(3*time.Second, func() {
			for _, p := range partners(rsc) { // what stood on it has failed everywhere
				w.insist("cleanup "+p, state.Command{Cleanup: &state.Cleanup{Resource: p, Look: true}})
			}
		})
	}
}

func deleteOne(w *world, f Fault, _ *host) func() {
	return w.changeResource(f.What, f, func(c *policy.Config) { c.Resources = without(c.Resources, f.What) })
}

// without are resources without one, wherever it stands. A group that is empty then
// goes with it.
func without(list []policy.Resource, id string) []policy.Resource {
	list = slices.Clone(list)
	for i := range list {
		list[i].Children = without(list[i].Children, id)
	}
	return slices.DeleteFunc(list, func(r policy.Resource) bool {
		return r.ID == id || r.Kind == policy.Group && len(r.Children) == 0
	})
}

// applyHalf is a file that was cut off in the middle of the group. The quiet service is
// in another file.
func applyHalf(w *world, f Fault, _ *host) func() {
	w.concern("web", f.For)
	undo := w.changeResource("service", f, func(c *policy.Config) {
		c.Resources = without(without(without(c.Resources, "address"), "db"), "web")
	})
	return func() {
		w.concern("web", 0)
		undo()
	}
}

func rename(w *world, f Fault, _ *host) func() {
	return w.changeResource("service", f, func(c *policy.Config) { find(c, "service").ID = "services" })
}

// renameDB leaves the database what it is: the one of the new name must not start while the
// other one runs, nor be taken for stopped.
func renameDB(w *world, f Fault, _ *host) func() {
	return w.changeResource("db", f, func(c *policy.Config) { *find(c, "db") = primitive("database") })
}

// clone is a resource that runs on every node for a while.
const clone = "clone"

func addClone(w *world, _ Fault, _ *host) func() {
	return w.edit(func(c *policy.Config) {
		if find(c, clone) == nil {
			c.Resources = append(c.Resources, policy.Resource{ID: "everywhere", Kind: policy.Clone, Children: []policy.Resource{primitive(clone)}})
		}
	})
}

// twin is a second resource for what web is: the same address, or the same unit.
const twin = "twin"

// thing returns the real object behind a resource. Two resources can share one.
func thing(rsc string) string {
	switch rsc {
	case twin:
		return "web"
	case "database":
		return "db"
	}
	return rsc
}

// addTwin adds a second resource for web's object. The object may then run twice, and stopping
// one resource also stops the other.
func addTwin(w *world, f Fault, _ *host) func() {
	w.truth.twice = times.Later(w.truth.twice, w.now.Add(f.For+w.grace()))
	return w.changeResource("web", f, func(c *policy.Config) {
		if find(c, twin) == nil {
			c.Resources = append(c.Resources, primitive(twin))
		}
	})
}

func deleteDevice(w *world, f Fault, _ *host) func() {
	w.concernDevice(f.For)
	undo := w.edit(func(c *policy.Config) { c.Resources = without(c.Resources, "power") })
	return func() {
		w.concernDevice(0)
		undo()
	}
}

// mistypeDevice breaks the device that everything relies on. What has to start now waits
// until it is mended.
func mistypeDevice(w *world, f Fault, _ *host) func() {
	w.concernDevice(f.For)
	undo := w.edit(func(c *policy.Config) {
		if r := find(c, "power"); r != nil {
			r.Params = append(r.Params, params("mistyped", "refuse", "6")...)
		}
	})
	w.after(f.For/2, func() { reconfigure(w, Fault{At: f.At, For: f.For, With: f.With}, nil, nil) })
	return func() {
		w.concernDevice(0)
		w.concern("web", 0)
		undo()
	}
}

func stopDevice(w *world, _ Fault, _ *host) func() {
	stop := func(role string) state.Command {
		return state.Command{SetResource: &state.SetResource{Resource: "power", TargetRole: &role}}
	}
	w.words["role"]++ // supersedes earlier requests to start it
	w.operate(stop("Stopped"))
	return func() { w.insist("role", stop("")) }
}

// drawEveryday adds everyday faults to the others. Every third run has only these, because
// frequent crashes would justify almost any fencing.
func drawEveryday(rng *rand.Rand, nodes int, during time.Duration, faults []Fault) []Fault {
	var bag []string
	for _, name := range mapkeys.Sorted(everydayFaults) {
		for range everydayFaults[name].weight {
			bag = append(bag, name)
		}
	}
	pause := int64(60 * time.Second)
	if rng.IntN(3) == 0 {
		faults, pause = []Fault{}, int64(15*time.Second)
	}
	for at := time.Duration(rng.Int64N(pause)); at < during; at += time.Duration(rng.Int64N(pause)) {
		f := Fault{At: at, Kind: bag[rng.IntN(len(bag))], Node: 1 + rng.IntN(nodes), With: 1}
		d := everydayFaults[f.Kind]
		if len(d.whats) > 0 {
			f.What = d.whats[rng.IntN(len(d.whats))]
		}
		f.For = min(time.Second+time.Duration(rng.Int64N(int64(d.longest))), during-at)
		faults = append(faults, f)
	}
	return faults
}
