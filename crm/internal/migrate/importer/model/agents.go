package model

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

// FenceClass is the class of fence devices.
const FenceClass = "stonith"

// providers lists well-known OCF agents whose provider is not "heartbeat". crmsh
// and pcs look for the provider on disk, which an offline import cannot rely on.
var providers = map[string]string{
	"ping": "pacemaker", "controld": "pacemaker", "remote": "pacemaker", "attribute": "pacemaker", "ifspeed": "pacemaker",
	"HealthCPU": "pacemaker", "HealthIOWait": "pacemaker", "HealthSMART": "pacemaker", "SystemHealth": "pacemaker",
	"drbd": "linbit",
}

var classes = []string{"systemd", "lsb", "service", "upstart", "nagios", agents.BuiltIn, FenceClass}

// MeansOCF reports whether a name that HCL reserves for a built-in agent means the OCF agent in crmsh text.
func MeansOCF(name string) bool {
	return slices.Contains([]string{"exportfs", "mysql", "ping", "redis"}, name)
}

// Primitive makes a primitive from [[CLASS:]PROVIDER:]TYPE or @TEMPLATE.
func Primitive(id, agent string) policy.Resource {
	r := policy.Resource{ID: id, Kind: policy.Primitive}
	class, rest, qualified := strings.Cut(strings.Replace(agent, "::", ":", 1), ":")
	switch {
	case strings.HasPrefix(agent, "@"):
		r.Template = agent[1:]
	case qualified && slices.Contains(classes, class):
		r.Class, r.Type = class, rest
	case class == "ocf" && strings.Contains(rest, ":"):
		r.Class = class
		r.Provider, r.Type, _ = strings.Cut(rest, ":")
	case qualified && class != "ocf":
		r.Class, r.Provider, r.Type = "ocf", class, rest
	default:
		r.Class, r.Type = "ocf", cmp.Or(rest, class)
		r.Provider = cmp.Or(providers[r.Type], "heartbeat")
	}
	return r
}

// Spec is the agent of a primitive.
func Spec(r policy.Resource) agents.Spec {
	return agents.Spec{Class: r.Class, Provider: r.Provider, Type: r.Type}
}

// opAttributes belong to an operation itself; other names are agent parameters.
var opAttributes = []string{"timeout", "on-fail", "role", "enabled", "start-delay", "record-pending", "interval-origin", "requires", "description"}

// IsOpAttribute reports whether a name belongs to an operation itself.
func IsOpAttribute(name string) bool {
	return name == "interval" || slices.Contains(opAttributes, name)
}

// CloneOptions are the meta-attributes that have an effect only on a clone.
var CloneOptions = []string{
	"clone-max", "clone-min", "clone-node-max", "master-max", "master-node-max", "promoted-max", "promoted-node-max",
	"promotable", "globally-unique", "interleave", "notify", "ordered",
}

// Op makes an operation from the pairs that follow its name. Of two equal attributes the last one stays.
func Op(name string, pairs []policy.Pair) policy.Op {
	op := policy.Op{Name: name}
	for _, p := range pairs {
		p.Value = withUnit(p)
		switch {
		case p.Name == "interval":
			op.Interval = p.Value
		case p.Name == "id" || p.Name == "$id":
			op.ID = p.Value
		case slices.Contains(opAttributes, p.Name):
			if p.Name == "role" {
				p.Value = Role(p.Value)
			}
			op.Attributes = append(slices.DeleteFunc(op.Attributes, func(o policy.Pair) bool { return o.Name == p.Name }), p)
		case p.Value == "":
		case op.Params == nil:
			op.Params = []policy.NVSet{{Pairs: []policy.Pair{p}}}
		default:
			op.Params[0].Pairs = append(op.Params[0].Pairs, p)
		}
	}
	return op
}

// withUnit adds the unit to a duration that is a bare number of seconds.
func withUnit(p policy.Pair) string {
	timed := p.Name == "interval" || p.Name == "timeout" || p.Name == "start-delay"
	if timed && p.Value != "" && strings.Trim(p.Value, "0123456789") == "" {
		return p.Value + "s"
	}
	return p.Value
}

// Promotable is the meta-attribute that makes a clone promotable.
func Promotable() policy.Pair { return policy.Pair{Name: "promotable", Value: "true"} }
