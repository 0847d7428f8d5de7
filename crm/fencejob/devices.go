package fencejob

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// Devices converts the configured fence devices for package fencing. The caller adds the
// agents' abilities. Sets that depend on a rule are skipped, so the result is the same on all
// nodes. A node that calls a device uses [DevicesOn].
func Devices(c *policy.Config) []fencing.Device { return devices(c, policy.NewEvaluator(c)) }

// DevicesOn returns the devices with the values that they have on a node at a given time.
//
// Invariant: a node fences and tests with the parameters with which it would monitor the device.
func DevicesOn(s *state.State, node string, now time.Time) []fencing.Device {
	c := s.Config.Policy
	if !slices.ContainsFunc(c.Resources, mayHaveRules) { // the input for rules is costly in a large cluster
		return Devices(c)
	}
	return devices(c, policy.NewEvaluatorOn(s.InputWithoutHistories(now), node))
}

func mayHaveRules(r policy.Resource) bool {
	conditional := func(set policy.NVSet) bool { return len(set.Rules) > 0 || set.IDRef != "" }
	return r.Class == "stonith" && (r.Template != "" || slices.ContainsFunc(r.Params, conditional) || slices.ContainsFunc(r.Meta, conditional))
}

func devices(c *policy.Config, values policy.Evaluator) []fencing.Device {
	timeout := fenceTimeout(c)
	var out []fencing.Device
	for i := range c.Resources {
		r := &c.Resources[i]
		if r.Class != "stonith" {
			continue
		}
		d := fencing.Device{Name: r.ID, Agent: r.Type, Timeout: timeout}
		d.Params, d.Meta = values.Primitive(r)
		d.Disabled = strings.EqualFold(d.Meta["target-role"], "Stopped")
		if list := d.Params["pcmk_host_list"]; list != "" {
			d.Targets = strings.FieldsFunc(list, func(c rune) bool { return strings.ContainsRune(" ,;\t\n", c) })
		}
		out = append(out, d)
	}
	return out
}

func fenceTimeout(c *policy.Config) time.Duration {
	for _, name := range []string{"fencing-timeout", "stonith-timeout"} {
		if v := state.Option(c, name); v != "" {
			if d, err := fencing.ParseDuration(v); err == nil && d > 0 {
				return d
			}
		}
	}
	return fencing.DefaultTimeout
}

// Topologies gathers the configured levels by target.
func Topologies(c *policy.Config) []fencing.Topology { return static.Topologies(c) }

// Attributes are a node's attributes, as fence topologies match them.
func Attributes(s *state.State, node string) map[string]string {
	out := map[string]string{}
	c := s.Config.Policy
	if i := slices.IndexFunc(c.Nodes, func(n policy.Node) bool { return n.Name == node }); i >= 0 {
		out = policy.NewEvaluator(c).Attributes(&c.Nodes[i])
	}
	if n := s.Nodes[node]; n != nil {
		maps.Copy(out, n.Lasting)
		maps.Copy(out, n.Attributes)
	}
	return out
}
