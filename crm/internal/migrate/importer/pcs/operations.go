package pcs

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// defaultInterval is what pcs gives a monitor when neither the command nor the
// agent names an interval.
const defaultInterval = "60s"

// ops reads "ACTION NAME=VALUE… [ACTION NAME=VALUE…]…".
func (c *call) ops() []policy.Op {
	var out []policy.Op
	for c.More() && !c.AtPair() && !c.At(clauses...) {
		if bare := len(c.Words) == 1 || !strings.Contains(c.Words[1], "="); bare && !c.At(advised...) {
			break // a stray word, which is reported as left over
		}
		op := model.Op(c.Next(), c.Pairs())
		if op.Name == "monitor" && op.Interval == "" {
			op.Interval = defaultInterval
		}
		out = append(out, op)
	}
	return out
}

// advised are the operations that are taken from an agent's metadata.
var advised = []string{"start", "stop", "monitor", "promote", "demote", "notify", "reload", "reload-agent", "migrate_to", "migrate_from"}

// defaultOps adds what pcs adds to a new resource: the operations that its agent
// advises and the command does not name, and in any case a monitor. Without them
// an imported resource would not be watched, and would have shorter timeouts.
func (c *call) defaultOps(r *model.Resource) {
	given := r.Operations.List
	monitorsOnly := c.has("no-default-ops") || r.Class == model.FenceClass
	actions, known := c.actions(r)
	if !known && !monitorsOnly && !(hasOp(given, "monitor") && hasOp(given, "start") && hasOp(given, "stop")) {
		c.Cluster.RemarkOnce(r.ID, "cannot query "+model.Spec(r.Resource).String()+
			" for the default operations that pcs would add; import as root on a node, or add them manually:", `op "start" { timeout = "TIME" }`)
	}
	intervals := map[time.Duration]bool{}
	for _, a := range actions {
		deep := a.Depth != "" && a.Depth != "0"
		if !slices.Contains(advised, a.Name) || hasOp(given, a.Name) || deep || monitorsOnly && a.Name != "monitor" {
			continue
		}
		if a.Name == "monitor" {
			for a.Interval = cmp.Or(a.Interval, time.Minute); intervals[a.Interval]; {
				a.Interval += time.Second // monitors are told apart by their intervals
			}
			intervals[a.Interval] = true
		}
		r.Operations.List = append(r.Operations.List, advisedOp(a))
	}
	if !hasOp(r.Operations.List, "monitor") {
		r.Operations.List = append(r.Operations.List, policy.Op{Name: "monitor", Interval: defaultInterval})
	}
}

// actions are the operations that an agent advises. For services, they are those
// that Pacemaker reports.
func (c *call) actions(r *model.Resource) (list []agents.ActionDef, known bool) {
	service := func(timeout, interval time.Duration) []agents.ActionDef {
		return []agents.ActionDef{{Name: "start", Timeout: timeout}, {Name: "stop", Timeout: timeout}, {Name: "monitor", Timeout: timeout, Interval: interval}}
	}
	switch {
	case r.Class == "systemd" || r.Class == "service":
		return service(100*time.Second, time.Minute), true
	case r.Class == "lsb":
		return service(15*time.Second, 15*time.Second), true
	case r.Class != "ocf" || c.Agents == nil:
		return nil, false
	}
	meta, err := c.Agents.Lookup(model.Spec(r.Resource))
	if err != nil || meta == nil {
		return nil, false
	}
	return meta.Actions, true
}

func advisedOp(a agents.ActionDef) policy.Op {
	seconds := func(d time.Duration) string { return strconv.Itoa(max(1, int(d.Seconds()))) }
	var pairs []policy.Pair
	if a.Name == "monitor" {
		pairs = append(pairs, policy.Pair{Name: "interval", Value: seconds(a.Interval)})
	}
	if a.Timeout > 0 {
		pairs = append(pairs, policy.Pair{Name: "timeout", Value: seconds(a.Timeout)})
	}
	if a.Role != "" {
		pairs = append(pairs, policy.Pair{Name: "role", Value: a.Role})
	}
	return model.Op(a.Name, pairs)
}

func hasOp(list []policy.Op, name string) bool {
	return slices.ContainsFunc(list, func(op policy.Op) bool { return op.Name == name })
}

// replaceOps puts each operation in the place of the first with its name and role.
func replaceOps(r *model.Resource, ops []policy.Op) error {
	for _, op := range ops {
		i := slices.IndexFunc(r.Operations.List, func(old policy.Op) bool {
			return old.Name == op.Name && model.Map(old.Attributes)["role"] == model.Map(op.Attributes)["role"]
		})
		if i >= 0 {
			r.Operations.List[i] = op
		} else if err := r.AddOps(op); err != nil {
			return err
		}
	}
	return nil
}

func (c *call) addOp() error {
	r, err := c.Cluster.Resource(c.Next())
	if err != nil {
		return err
	}
	ops := c.ops()
	for _, op := range ops {
		// The script may have been written for an agent that advised other operations.
		r.Operations.List = slices.DeleteFunc(r.Operations.List, func(old policy.Op) bool {
			return old.Name == op.Name && (op.Name != "monitor" || old.Interval == op.Interval)
		})
	}
	return r.AddOps(ops...)
}

func (c *call) deleteOp() error {
	if len(c.Words) < 2 {
		return usage("RESOURCE ACTION [NAME=VALUE]…")
	}
	r, err := c.Cluster.Resource(c.Next())
	if err != nil {
		return err
	}
	want := model.Op(c.Next(), c.Pairs())
	r.Operations.List = slices.DeleteFunc(r.Operations.List, func(op policy.Op) bool {
		has := model.Map(op.Attributes)
		differs := slices.ContainsFunc(want.Attributes, func(p policy.Pair) bool { return has[p.Name] != p.Value })
		return op.Name == want.Name && !differs && (want.Interval == "" || want.Interval == cmp.Or(op.Interval, "0s"))
	})
	return nil
}
