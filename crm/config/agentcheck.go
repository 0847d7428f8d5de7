package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// metadataOf asks the catalogue for an agent, once. It reports an unknown agent. nil means that nothing can be checked.
func (d *decoder) metadataOf(r policy.Resource, rng hcl.Range) *agents.Metadata {
	if d.opt.Agents == nil || r.Class == "" || static.IsRemote(r) {
		return nil
	}
	spec := agents.Spec{Class: r.Class, Provider: r.Provider, Type: r.Type}
	key := spec.String()
	if meta, ok := d.metadata[key]; ok {
		if meta == nil && !d.silent[key] {
			d.unknownAgent(spec, rng)
		}
		return meta
	}
	var meta *agents.Metadata
	var err error
	if r.Class == static.FenceClass {
		meta, err = d.opt.Agents.FenceMetadata(r.Type)
	} else {
		meta, err = d.opt.Agents.Lookup(spec)
	}
	if errors.Is(err, ErrUnknownAgent) {
		d.metadata[key] = nil
		d.unknownAgent(spec, rng)
		return nil
	}
	if err != nil {
		d.warnf(rng, syntax.AgentNotChecked, "Agent not checked", "%s did not return its metadata, so its parameters are not checked: %s", key, err)
	}
	if err != nil || meta == nil {
		meta, d.silent[key] = nil, true
	}
	d.metadata[key] = meta
	return meta
}

func (d *decoder) unknownAgent(spec agents.Spec, rng hcl.Range) {
	if d.inBundle {
		return // it would be in the container
	}
	label := spec.String()
	if spec.Class == static.FenceClass {
		label = spec.Type
	}
	hint := ""
	if near := nearest.Agent(label, d.opt.Agents.Agents()); near != "" {
		hint = " Did you mean " + strconv.Quote(near) + "?"
	}
	d.errorf(rng, syntax.UnknownAgent, "Unknown agent", "there is no agent %q on this node.%s", label, hint)
}

// checkAgent checks a resource against what its agent says of itself.
func (d *decoder) checkAgent(b *block, r *policy.Resource) {
	if strings.HasPrefix(b.label(0), literalPrefix) {
		return
	}
	described, sets := *r, r.Params
	if r.Template != "" {
		for _, in := range d.instances {
			if in.Type == "template" && in.name == r.Template {
				spec, ok := d.templateSpec(in)
				if !ok {
					return
				}
				described.Class, described.Provider, described.Type = spec.Class, spec.Provider, spec.Type
				sets = slices.Concat(sets, templateNames(in))
			}
		}
	}
	meta := d.metadataOf(described, b.LabelRanges[0])
	if meta == nil {
		return
	}
	var known []string // to suggest: an old name is taken, but not advised
	for _, p := range meta.Parameters {
		if !p.Deprecated {
			known = append(known, p.Name)
		}
	}
	d.checkParams(b.Block, described, meta, known)
	if r.Kind == policy.Template {
		return
	}
	for _, p := range meta.Parameters {
		if trait.Balancer.Of(r) && p.Name == "address" {
			continue // the group may have it: see addressVirtualServers
		}
		if p.Required && !p.Deprecated && p.Default == "" && !given(sets, p.Name) && !(p.Replaces != "" && given(sets, p.Replaces)) {
			if b.Body.Attributes[p.Name] != nil && d.found.HasErrors() { // it is there, and its value was refused
				continue
			}
			hint := ""
			if p.Short != "" {
				hint = " (" + strings.TrimSuffix(strings.TrimSpace(p.Short), ".") + ")"
			}
			d.errorOn(p.Name, b.head(), syntax.MissingParameter, "Missing parameter", "%s needs the parameter %q%s", static.AgentName(described), p.Name, hint)
		}
	}
}

// templateSpec reads a template's agent without reporting again what its own
// reading reports.
func (d *decoder) templateSpec(in instance) (agents.Spec, bool) {
	quiet := d.quiet()
	probe := policy.Resource{}
	ok := quiet.agentOf(quiet.block(in.Block, in.ctx), &probe)
	return agents.Spec{Class: probe.Class, Provider: probe.Provider, Type: probe.Type}, ok
}

// quiet returns a decoder whose diagnostics nobody sees.
func (d *decoder) quiet() *decoder {
	return &decoder{report: report{files: d.files}, opt: d.opt, names: d.names, masked: map[string]bool{}}
}

// templateNames are the parameters that a template gives, by name only.
func templateNames(in instance) []policy.NVSet {
	var set policy.NVSet
	add := func(body *hclsyntax.Body) {
		for name := range body.Attributes {
			set.Pairs = append(set.Pairs, policy.Pair{Name: name})
		}
	}
	add(in.Body)
	for _, inner := range innerOfType(in.Block, "params") {
		add(inner.Body)
	}
	return []policy.NVSet{set}
}

// given says whether any set has the name; one behind a rule counts.
func given(sets []policy.NVSet, name string) bool {
	return slices.ContainsFunc(sets, func(s policy.NVSet) bool {
		return s.IDRef != "" || slices.ContainsFunc(s.Pairs, func(p policy.Pair) bool { return p.Name == name || p.IDRef != "" })
	})
}

// alwaysParam reports whether the cluster itself reads a parameter, for any agent.
func alwaysParam(r policy.Resource, name string) bool {
	if r.Class == static.FenceClass {
		return strings.HasPrefix(name, "pcmk_") || fencing.SaysAction(name) || name == "stonith-timeout" || name == "priority" || name == "provides"
	}
	return strings.HasPrefix(name, "CRM_meta_") || name == "trace_ra" || name == "trace_file"
}

// checkParams looks at each written parameter.
func (d *decoder) checkParams(raw *hclsyntax.Block, r policy.Resource, meta *agents.Metadata, known []string) {
	at := paramRanges(raw)
	for _, set := range r.Params {
		for _, p := range set.Pairs {
			rng, ok := at[p.Name]
			if !ok || alwaysParam(r, p.Name) {
				continue
			}
			def := meta.Parameter(p.Name)
			if def == nil {
				d.errorOn(p.Name, rng, syntax.UnknownParameter, "Unknown parameter", "%s has no parameter %q.%s", static.AgentName(r), p.Name, orKnown(p.Name, known))
				continue
			}
			if def.Secret {
				d.masked[maskKey(r.ID, "params."+p.Name)] = true
			}
			d.checkParamType(rng, r, p, def)
		}
	}
}

// paramRanges finds where parameters were written: in the body and in params.
func paramRanges(raw *hclsyntax.Block) map[string]hcl.Range {
	at := map[string]hcl.Range{}
	add := func(body *hclsyntax.Body) {
		for name, a := range body.Attributes {
			at[name] = a.SrcRange
		}
	}
	for _, inner := range innerOfType(raw, "params") {
		add(inner.Body)
		for _, p := range inner.Body.Blocks {
			if a := p.Body.Attributes["name"]; p.Type == "nvpair" && a != nil {
				if v, diags := a.Expr.Value(nil); !diags.HasErrors() && v.Type().FriendlyName() == "string" && v.IsKnown() && !v.IsNull() {
					at[v.AsString()] = p.DefRange()
				}
			}
		}
	}
	add(raw.Body)
	return at
}

// checkParamValue compares a value with the type that the agent gives.
func (d *decoder) checkParamValue(rng hcl.Range, p policy.Pair, def *agents.Parameter, hint bool) {
	text, _, isRef := secretref.Parse(p.Value)
	if isRef || p.NoValue {
		return
	}
	s := scalar{text: text, rng: rng, literal: hint}
	switch def.Type {
	case "integer":
		if _, err := strconv.ParseInt(strings.TrimSpace(p.Value), 10, 64); err != nil {
			d.unfit(s, rng, syntax.WrongValue, "Wrong number", "%s = %q is not a whole number%s", p.Name, p.Value, widthOfMask(p.Value))
		}
	case "boolean":
		d.checkKind(s, p.Name, isBoolean)
	case "time", "second":
		d.checkKind(s, p.Name, isDuration)
	case "select":
		if len(def.Options) > 0 && !slices.Contains(def.Options, p.Value) {
			d.notOneOf(s, p.Name, def.Options)
		}
	}
}

// widthOfMask is a hint for a user who writes a network's width as a mask, "255.255.255.0"
// for 24.
func widthOfMask(text string) string {
	ip, err := netip.ParseAddr(text)
	if err != nil || !ip.Is4() {
		return ""
	}
	ones, bits := net.IPMask(ip.AsSlice()).Size()
	if bits == 0 {
		return ""
	}
	return fmt.Sprintf("; write %d", ones)
}

// checkParamType checks a value against the type that its agent declares. For a
// built-in agent a mismatch is an error. The types of installed agents are often
// wrong ("5s" as the default of an integer), so there it is a warning, and not even
// that if the agent's own default does not fit the type.
func (d *decoder) checkParamType(rng hcl.Range, r policy.Resource, p policy.Pair, def *agents.Parameter) {
	installed := r.Class == "ocf" || r.Class == static.FenceClass && strings.HasPrefix(r.Type, "fence_")
	usual := policy.Pair{Name: p.Name, Value: def.Default}
	if installed && def.Default != "" && !fits(func(d *decoder) { d.checkParamValue(hcl.Range{}, usual, def, false) }) {
		return
	}
	d.checkParamValue(rng, p, def, installed)
}
