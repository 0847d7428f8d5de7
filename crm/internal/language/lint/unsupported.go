package lint

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// The language knows all that a Pacemaker cluster can have. These lints find what Holdfast does not carry out.

// InsteadOfBundles says what to do where a Pacemaker cluster has a bundle.
const InsteadOfBundles = "run the containers from systemd units, or with ocf:heartbeat:podman or ocf:heartbeat:docker"

// unsupported finds connections to remote nodes, guests and bundles.
func unsupported(c *config) (out finding.List) {
	remote := func(name string, at policy.Pos) {
		out = append(out, raise(finding.Refuse, warn(at, `guest nodes and connection resources are not supported: write node %q { kind = "remote" }, and join with --observer`, name), "node", name))
	}
	guests := func(meta []policy.NVSet) {
		for _, p := range static.Written(meta, "remote-node") {
			remote(p.Value, p.Pos)
		}
	}
	var walk func(list []policy.Resource)
	walk = func(list []policy.Resource) {
		for _, r := range list {
			if r.Kind == policy.Bundle {
				out = append(out, raise(finding.Refuse, warnOf(&r, "this version does not have bundles, such as %q: %s", r.ID, InsteadOfBundles)))
				continue
			}
			if p := c.byID[r.ID]; static.IsRemote(r) || p != nil && static.IsRemote(p.Resource) {
				remote(r.ID, r.Pos)
			}
			guests(r.Meta)
			walk(r.Children)
		}
	}
	for _, n := range c.Config.Nodes {
		if n.Type == "remote" {
			remote(n.Name, n.Pos)
		}
	}
	guests(c.Config.ResourceDefaults)
	walk(c.Config.Resources)
	walk(c.Config.Templates)
	return out
}

// idleOptions are Pacemaker's options that have no effect here, with what holds instead.
var idleOptions = []struct {
	instead string
	names   []string
}{
	{"use node-action-limit to limit the concurrent actions on each node", []string{"batch-limit", "load-threshold"}},
	{"only an operation's own timeout applies", []string{"cluster-delay"}},
	{"there is no such limit", []string{"cluster-ipc-limit"}},
	{"the cluster rechecks automatically when a rule or a time limit requires it", []string{"cluster-recheck-interval"}},
	{"failure-timeout in the cluster block determines when a node is considered lost", []string{"election-timeout"}},
	{"a node joins as soon as it has received the replicated log", []string{"join-finalization-timeout", "join-integration-timeout", "node-pending-timeout"}},
	{"a node that is still running after being fenced stops its resources", []string{"fence-reaction", "fencing-reaction"}},
	{"failed fencing is retried until the node is off or has rejoined", []string{"fencing-max-attempts", "stonith-max-attempts"}},
	{"a remote node is fenced like any other node", []string{"fence-remote-without-quorum"}},
	{"add a watchdog block to the cluster block, and define a fence \"watchdog\" or fence \"sbd\" device", []string{"fencing-watchdog-timeout", "stonith-watchdog-timeout"}},
	{"scheduling decisions are not saved to files", []string{"pe-error-series-max", "pe-input-series-max", "pe-warn-series-max"}},
	{"a node that shuts down has five minutes to hand over its resources", []string{"shutdown-escalation"}},
	{"the resources of a node that shuts down move to other nodes", []string{"shutdown-lock", "shutdown-lock-limit"}},
	{"the cluster remembers whether an unreachable node was powered off", []string{"startup-fencing"}},
	{"actions start as soon as they are ready", []string{"transition-delay"}},
}

// IdleOptions says of each option that has no effect here what holds instead.
func IdleOptions() map[string]string {
	out := map[string]string{}
	for _, idle := range idleOptions {
		for _, name := range idle.names {
			out[name] = idle.instead
		}
	}
	return out
}

// optionsWithoutEffect finds options that do nothing, or not what they say.
func optionsWithoutEffect(c *config) (out finding.List) {
	on, other := static.ACLSwitches(c.Config)
	for _, p := range slices.Concat(on, other) {
		if policy.IsTrue(p.Value) && len(other) > 0 {
			out = append(out, raise(finding.Refuse, warn(p.Pos, "enable-acl is treated as false, because it has a rule or two values; write it once: options { enable-acl = true }")))
			break
		}
	}
	for _, idle := range idleOptions {
		for _, p := range static.Written(c.Config.Options, idle.names...) {
			out = append(out, warn(p.Pos, "%s has no effect: %s", p.Name, idle.instead))
		}
	}
	for _, p := range static.Written(c.Config.Options, "no-quorum-policy") {
		if strings.EqualFold(p.Value, "fence") || strings.EqualFold(p.Value, "suicide") {
			out = append(out, warn(p.Pos, `no-quorum-policy = %q behaves like "stop": a node without quorum stops its resources, and the majority fences it`, p.Value))
		}
	}
	return out
}
