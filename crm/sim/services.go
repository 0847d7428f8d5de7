package sim

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/policy"
)

// single are the resources that may run once, and run when all is well: a database on
// a file system with an address on top, a web server that people move and change, and
// a quiet service that nobody ever touches.
var single = []string{"disk", "db", "address", "web", "quiet"}

// stack lists the dependencies between resources: a database that loses its file system is
// killed.
var stack = []string{"disk", "db", "address"}

// configuration is what the administrators mean: a fence device and the services.
func configuration(nodes []*host) *policy.Config {
	names := ""
	for _, h := range nodes {
		names += h.name + " "
	}
	return &policy.Config{
		Options:          []policy.NVSet{{ID: "options", Pairs: []policy.Pair{{Name: "fencing-timeout", Value: "20s"}, {Name: "dc-deadtime", Value: coldStartWait.String()}}}},
		ResourceDefaults: []policy.NVSet{{ID: "defaults", Pairs: []policy.Pair{{Name: "resource-stickiness", Value: "100"}}}},
		Resources: []policy.Resource{
			{ID: "power", Kind: policy.Primitive, Class: "stonith", Type: "fence_sim", Params: params("power", "pcmk_host_list", names)},
			{ID: "service", Kind: policy.Group, Children: []policy.Resource{primitive("disk"), primitive("db"), primitive("address")}},
			primitive("web"), primitive("quiet"),
		},
	}
}

func primitive(id string) policy.Resource {
	r := policy.Resource{ID: id, Kind: policy.Primitive, Class: "holdfast", Type: "fake"}
	r.Operations.List = []policy.Op{{ID: id + "-monitor", Name: "monitor", Interval: "10s"}}
	return r
}

func params(id, name, value string) []policy.NVSet {
	return []policy.NVSet{{ID: id + "-params", Pairs: []policy.Pair{{Name: name, Value: value}}}}
}

// partners are a resource and all that starts, stops and moves with it.
func partners(rsc string) []string {
	if rsc == "service" || slices.Contains(stack, rsc) {
		return stack
	}
	return []string{rsc}
}

// nameIn is what a configuration calls a resource. Operators rename the database.
func nameIn(c *policy.Config, rsc string) string {
	if rsc == "db" && find(c, "database") != nil {
		return "database"
	}
	return rsc
}

// mayStart makes a start fail if a dependency is not running.
func (h *host) mayStart(rsc string) {
	if i := slices.Index(stack, rsc); i > 0 && h.agent.State(stack[i-1]) != fake.Started {
		h.agent.Script(rsc, agents.Start, fake.Answer{Delay: 300 * time.Millisecond, Code: agents.ErrGeneric, Reason: stack[i-1] + " is missing"})
	}
}

// collapse breaks resources whose dependency has stopped, and names the one that broke.
func (h *host) collapse() (lost string) {
	for i := 1; i < len(stack); i++ {
		if s := h.agent.State(stack[i]); s != fake.Started || h.agent.State(stack[i-1]) == fake.Started {
			continue
		}
		h.fails(stack[i], stack[i-1]+" is gone")
		lost = stack[i]
	}
	return lost
}

// fails breaks a resource, which its agent notices.
func (h *host) fails(rsc, why string) bool {
	if _, ok := h.agent.Break(rsc, why, h.w.now); !ok {
		return false
	}
	h.w.log(h.name, "%s breaks: %s", rsc, why)
	h.w.concern(rsc, 0)
	if d := h.daemon; d != nil {
		d.after(0, func() { d.notice(rsc) })
	}
	return true
}
