package lint

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// monitorOf is the first monitor of a primitive, or an operation that refers to one elsewhere.
func (c *config) monitorOf(p *primitive) (op policy.Op, found bool) {
	for _, op := range p.Operations.List {
		if op.Name == "monitor" || op.IDRef != "" {
			return op, true
		}
	}
	return op, p.Operations.IDRef != ""
}

func noMonitor(c *config) (out finding.List) {
	for _, p := range c.primitives {
		if _, found := c.monitorOf(p); !found {
			out = append(out, p.warn(`a failure of %q would not be detected; add op "monitor" { interval = "10s" }`, p.ID))
		}
	}
	return out
}

func busyMonitor(c *config) (out finding.List) {
	for _, p := range c.primitives {
		op, _ := c.monitorOf(p)
		if v, err := static.Duration(op.Interval); err == nil && v > 0 && v < time.Second && op.Check() == "" {
			out = append(out, p.warn("%q is monitored every %s, which keeps a CPU busy; 10s is typical, and the built-in agents detect most failures immediately anyway", p.ID, static.Spell(v)))
		}
	}
	return out
}

// hopeless reports whether a timeout is below a second. Agents start other programs, and a busy machine is slow.
func hopeless(timeout time.Duration) bool { return timeout > 0 && timeout < time.Second }

// shortTimeouts compares the timeouts of start and stop with the agent's advice.
func shortTimeouts(c *config) (out finding.List) {
	for _, p := range c.primitives {
		meta := c.Metadata[p.spec().String()]
		if meta == nil {
			continue
		}
		for _, name := range []string{"start", "stop"} {
			have := static.Timeout(c.Config, p.Resource, name)
			for _, def := range meta.Actions {
				if def.Name != name || have >= def.Timeout || hopeless(have) {
					continue
				}
				harm, other := "", ""
				if name == "stop" {
					harm = ", after which the node is fenced"
				}
				if name == "stop" && p.Class == "systemd" && def.Timeout >= 10*time.Minute {
					other = ", or shorten the unit's TimeoutStopSec on every node and run 'systemctl daemon-reload', so that a hung stop is detected sooner"
				}
				out = append(out, p.warn("%s recommends a timeout of %s for %s, but %q has %s%s; write op %[3]q { timeout = %[2]q }%[7]s",
					static.AgentName(p.Resource), static.Spell(def.Timeout), name, p.ID, static.Spell(have), harm, other))
			}
		}
	}
	return out
}

// hopelessTimeouts finds the first timeout of each resource that no agent can keep. In a running cluster that needs -F
// if it replaces one that works. It also does if a new resource could not be stopped, for deleting that would cost the node.
func hopelessTimeouts(c *config) (out finding.List) {
	refused, told := false, map[policy.Pos]bool{}
	for _, p := range c.primitives {
		names := []string{"start", "stop", "promote", "demote", "monitor"}
		i := slices.IndexFunc(names, func(name string) bool { return hopeless(static.Timeout(c.Config, p.Resource, name)) })
		if i < 0 {
			continue
		}
		name, have := names[i], static.Spell(static.Timeout(c.Config, p.Resource, names[i]))
		f := p.warn("no agent can reliably %s %s within %s: every attempt would fail", name, p.ID, have)
		at, byDefault := c.defaultTimeoutOf(p, name)
		if byDefault {
			f.At, f.Text = at, fmt.Sprintf("no agent can reliably finish within %s: any stop could fail, and its node would be fenced", have)
		} else if name == "stop" {
			f.Text += ", and its node would be fenced"
		}
		var had time.Duration
		if c.old != nil && c.old.byID[p.ID] != nil {
			had = static.Timeout(c.old.Config, c.old.byID[p.ID].Resource, name)
		}
		switch unstoppable := c.old != nil && had == 0 && hopeless(static.Timeout(c.Config, p.Resource, "stop")); {
		case !refused && (unstoppable || had >= time.Second): // one refusal is enough: mostly one default is to blame for all
			if refused, f = true, raise(finding.NeedsForce, f, name); had > 0 {
				f.Text += fmt.Sprintf("; %s has %s now", p.ID, static.Spell(had))
			}
		case byDefault && told[at]:
			continue
		}
		told[f.At], out = true, append(out, f)
	}
	return out
}

// defaultTimeoutOf is the line of the default that an operation's timeout comes from, if it has none of its own.
func (c *config) defaultTimeoutOf(p *primitive, name string) (at policy.Pos, found bool) {
	isTimeout := func(a policy.Pair) bool { return a.Name == "timeout" }
	for _, op := range p.Operations.List {
		if op.Name == name && slices.ContainsFunc(op.Attributes, isTimeout) {
			return at, false
		}
	}
	if defaults := static.Written(c.Config.OpDefaults, "timeout"); len(defaults) > 0 {
		return defaults[0].Pos, true
	}
	return at, false
}

func hopelessFencing(c *config) (out finding.List) {
	for _, p := range static.Written(c.Config.Options, "stonith-timeout", "fencing-timeout") {
		if have, err := fencing.ParseDuration(p.Value); err == nil && hopeless(have) {
			f := warn(p.Pos, "no fence device can reliably respond within %s: fencing would fail, and no service would fail over", static.Spell(have))
			out = append(out, raiseIf(c.old != nil, f, p.Name, p.Value))
		}
	}
	return out
}

// cloneChecks finds a clone's check that asks a floating address. Only one instance answers there.
func cloneChecks(c *config) (out finding.List) {
	floating := map[netip.Addr]string{}
	for _, p := range c.primitives {
		text, _, _ := strings.Cut(p.params["ip"], "/")
		if ip, err := netip.ParseAddr(text); err == nil && !p.cloned && (p.is(trait.Address) || likeOurs[p.spec().String()].params["ip"] != "") {
			floating[ip] = p.ID
		}
	}
	for _, p := range c.primitives {
		for _, op := range p.Operations.List {
			if !p.cloned || op.Check() == "" || op.Role() == string(policy.RolePromoted) {
				continue
			}
			checks, _ := check.Parse(op.Check()) // the decoder reports a wrong one
			for _, k := range checks {
				if address := floating[static.IP(k.Host)]; address != "" && k.Kind != check.Exec {
					out = append(out, raise(finding.NeedsForce, p.warn("each instance of %q would check %s, which %q assigns to only one node; omit address, so that each instance checks its own node", p.ID, k.Host, address), k.Host))
				}
			}
		}
	}
	return out
}

// readyPort finds the port in the parameter ready: tcp:HOST:PORT or a URL.
var readyPort = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:tcp:|https?://)[^/]*:(\d+)(?:/|$)`) })

// checkPorts finds a check that asks its protocol's port although the resource names another.
func checkPorts(c *config) (out finding.List) {
	for _, p := range c.primitives {
		own, _ := strconv.Atoi(p.params["port"])
		if found := readyPort().FindStringSubmatch(p.params["ready"]); found != nil {
			own, _ = strconv.Atoi(found[1])
		}
		if own <= 0 {
			continue
		}
		if asked := p.defaultPortBesides(own); asked > 0 {
			out = append(out, p.warn("a check of %q tests port %d, which may belong to another service; set port = %d in the check, or port = %[2]d to confirm the current port", p.ID, asked, own))
		}
	}
	return out
}

// defaultPortBesides is another port that one of the checks asks by default, or 0.
func (p *primitive) defaultPortBesides(port int) int {
	for _, op := range p.Operations.List {
		checks, _ := check.Parse(op.Check()) // the decoder reports a wrong one
		for _, k := range checks {
			if asked := k.Resolve(check.Target{}).Port; k.Port == 0 && asked != 0 && asked != port {
				return asked
			}
		}
	}
	return 0
}
