package importer

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// makeNative switches a resource to the built-in agent, if that agent can do
// everything that the resource's parameters ask for.
func makeNative(c *model.Cluster, r *model.Resource) {
	old := model.Spec(r.Resource).String()
	var agent, note string
	var convert func(policy.Pair, map[string]string) (policy.Pair, bool)
	var added []policy.Pair
	switch {
	case r.Class == "service":
		r.Class = "systemd"
		return
	case old == "ocf:heartbeat:IPaddr2", old == "ocf:heartbeat:IPaddr", old == "ocf:heartbeat:IPv6addr":
		agent, convert = "vip", addressParameter
	case old == "ocf:heartbeat:Filesystem":
		agent, convert, note = "filesystem", mountParameter, ", which never runs fsck"
		added = []policy.Pair{{Name: "create-directory", Value: "true"}}
	case old == "ocf:pacemaker:ping":
		agent, convert, note = "ping", pingParameter, ", which pings every second"
	default:
		return
	}
	pairs, obstacle := convertAll(r, convert)
	if agent == "vip" && r.Clone() != nil {
		obstacle = "a cloned address"
	}
	if obstacle != "" {
		c.Remark(r.ID, fmt.Sprintf("stays %s: the built-in %s has no equivalent of %s", old, agent, obstacle), "")
		return
	}
	r.Class, r.Provider, r.Type = agents.BuiltIn, "", agent
	r.Params[0].Pairs = append(pairs, added...)
	c.Remark(r.ID, old+" becomes "+agent+note, "")
}

// convertAll translates the parameters of a resource, or names what prevents that.
func convertAll(r *model.Resource, convert func(policy.Pair, map[string]string) (policy.Pair, bool)) (pairs []policy.Pair, obstacle string) {
	if len(r.Params) != 1 || !model.Plain(r.Params[0]) || r.Parent != nil && len(r.Parent.Params) > 0 {
		return nil, "its shared or conditional parameters"
	}
	all := model.Map(r.Params[0].Pairs)
	for _, p := range r.Params[0].Pairs {
		next, ok := convert(p, all)
		if !ok {
			return nil, cmp.Or(p.Name, "a shared parameter")
		}
		if next.Value != "" {
			pairs = append(pairs, next)
		}
	}
	return pairs, ""
}

// addressParameter translates a parameter of IPaddr2. An empty value drops it.
func addressParameter(p policy.Pair, all map[string]string) (policy.Pair, bool) {
	switch p.Name {
	case "ip", "ipv6addr":
		p.Name = "ip"
	case "nic":
		p.Name = "interface"
		return p, !strings.Contains(p.Value, ":")
	case "cidr_netmask":
		p.Name = "prefix"
		if mask := net.ParseIP(p.Value).To4(); mask != nil {
			ones, bits := net.IPMask(mask).Size()
			p.Value = strconv.Itoa(ones)
			return p, bits > 0
		}
	case "iflabel":
		p.Name, p.Value = "label", all["nic"]+":"+p.Value
		return p, all["nic"] != ""
	case "lvs_support", "flush_routes", "unique_clone_address":
		return policy.Pair{}, !policy.IsTrue(p.Value)
	default:
		return p, false
	}
	return p, true
}

// mountParameter translates a parameter of Filesystem. An empty value drops it.
func mountParameter(p policy.Pair, _ map[string]string) (policy.Pair, bool) {
	switch p.Name {
	case "directory", "options":
	case "fstype":
		if p.Value == "none" || p.Value == "auto" {
			p.Value = ""
		}
	case "device":
		for flag, tag := range map[string]string{"-U": "UUID=", "-L": "LABEL="} {
			if name, ok := strings.CutPrefix(p.Value, flag); ok {
				p.Value = tag + strings.TrimSpace(name)
			}
		}
	case "force_unmount":
		if p.Value == "safe" || policy.IsTrue(p.Value) {
			return policy.Pair{}, true
		}
		return policy.Pair{Name: "kill", Value: "none"}, p.Value != "move"
	case "run_fsck", "fast_stop":
		return policy.Pair{}, p.Value != "force"
	default:
		return p, false
	}
	return p, true
}

// pingParameter translates a parameter of ocf:pacemaker:ping. An empty value drops it.
func pingParameter(p policy.Pair, _ map[string]string) (policy.Pair, bool) {
	if slices.Contains([]string{"pidfile", "use_fping", "debug"}, p.Name) {
		return policy.Pair{}, true
	}
	return p, p.Value == "" || slices.Contains([]string{"host_list", "name", "multiplier", "dampen", "attempts", "timeout", "failure_score"}, p.Name)
}
