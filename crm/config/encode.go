package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// FromPolicy writes a configuration as one document of canonical HCL. Decode
// reads back the same configuration: its Canonical form is the same. What the
// reader would refuse is written literally. A constraint is folded into the
// resource (with, after, prefers, avoids) when that makes the very same
// constraint in the same place of their order. An id is written only where
// something refers to it.
func FromPolicy(cfg *policy.Config, name string) Document { return Encode(&Decoded{Policy: cfg}, name) }

// Encode is FromPolicy for all that a configuration holds: cluster, alerts and
// permissions too.
func Encode(d *Decoded, name string) Document {
	cfg := cmp.Or(d.Policy, &policy.Config{})
	return Document{Name: name, Text: newWriter(d, cfg).document(d)}
}

// EncodeWithIDs is Encode with every id of sets, pairs, operations and rules,
// whether something refers to it or not.
func EncodeWithIDs(d *Decoded, name string) Document {
	cfg := cmp.Or(d.Policy, &policy.Config{})
	w := newWriter(d, cfg)
	maps.Copy(w.referenced, innerIDs(cfg))
	return Document{Name: name, Text: w.document(d)}
}

func newWriter(d *Decoded, cfg *policy.Config) *writer {
	w := &writer{cfg: cfg, referenced: references(cfg), names: namesOf(d, cfg), rest: cfg.Constraints, literal: map[string]bool{}}
	for _, r := range d.Roles {
		for _, p := range r.Permissions {
			if p.Reference != "" {
				w.referenced[p.Reference] = true
			}
		}
	}
	return w
}

// document writes everything, objects before the constraints on them.
func (w *writer) document(d *Decoded) []byte {
	cfg := w.cfg
	w.cluster(d.Cluster)
	w.coordination(d.Cluster.Coordination)
	for _, n := range cfg.Nodes {
		w.node(n, d.Cluster.Members)
	}
	w.sets("options", cfg.Options, setOptions)
	w.sets(`defaults "resource"`, cfg.ResourceDefaults, setResourceDefaults)
	w.sets(`defaults "op"`, cfg.OpDefaults, setOpDefaults)
	for _, t := range cfg.Templates {
		w.resource(t, nil, true)
	}
	for _, r := range cfg.Resources {
		w.resource(r, nil, true)
	}
	w.levels(cfg.FencingLevels)
	for len(w.rest) > 0 {
		if !w.spread() {
			w.constraint(w.rest[0])
			w.rest = w.rest[1:]
		}
	}
	for _, t := range cfg.Tags {
		w.open("tag", t.ID)
		w.raw("members", w.targets(t.Members, taggable))
		w.close()
	}
	for _, j := range d.Jobs {
		w.job(j.Spec)
	}
	w.fleet(d)
	if p := d.Cluster.Site; p != nil {
		w.block(siteArguments(p), "site", p.Name)
	}
	w.alerts(d)
	return Format([]byte(w.b.String()))
}

// writer writes blocks; Format makes the result pretty.
type writer struct {
	b          strings.Builder
	depth      int
	cfg        *policy.Config
	referenced map[string]bool // ids that an id-ref names
	names      namespace
	rest       []policy.Constraint // those not yet folded into a resource
	literal    map[string]bool     // primitives whose agents are to be taken as they stand
}

func (w *writer) line(format string, args ...any) {
	w.b.WriteString(strings.Repeat("  ", w.depth))
	fmt.Fprintf(&w.b, format, args...)
	w.b.WriteByte('\n')
}

func (w *writer) open(typ string, labels ...string) {
	for _, l := range labels {
		typ += " " + quoted(l)
	}
	if w.depth == 0 {
		w.b.WriteByte('\n')
	}
	w.line("%s {", typ)
	w.depth++
}

func (w *writer) close() {
	w.depth--
	w.line("}")
}

// arg writes an argument with a value, unless it is empty.
func (w *writer) arg(name, value string) {
	if value != "" {
		w.line("%s = %s", name, plainText(value))
	}
}

// raw writes an argument with an expression.
func (w *writer) raw(name, expr string) { w.line("%s = %s", name, expr) }

// id writes an id that something refers to.
func (w *writer) id(id string) {
	if w.referenced[id] {
		w.raw("id", quoted(id))
	}
}

func (w *writer) cluster(c Cluster) {
	if c.Name == "" {
		return
	}
	w.open("cluster", c.Name)
	if c.NamesTimeout || c.FailureTimeout != 0 && c.FailureTimeout != DefaultCluster().FailureTimeout {
		w.raw("failure-timeout", quoted(durationText(c.FailureTimeout)))
	}
	clusterArguments(&c).write(w)
	for _, n := range c.Networks {
		w.block(networkArguments(&n), "network", n.Name)
	}
	if quorum := quorumArguments(&c); len(quorum.listed()) > 0 {
		w.block(quorum, "quorum")
	}
	if c.Watchdog != nil {
		w.block(watchdogArguments(c.Watchdog), "watchdog")
	}
	w.close()
}

// durationText writes a duration in the largest unit that keeps it whole.
func durationText(v time.Duration) string {
	if v%time.Second == 0 {
		return static.Spell(v)
	}
	if v%time.Millisecond != 0 {
		return strconv.FormatInt(v.Microseconds(), 10) + "us"
	}
	return strconv.FormatInt(int64(v/time.Millisecond), 10) + "ms"
}

func (w *writer) node(n policy.Node, members []Member) {
	w.open("node", n.Name)
	for _, m := range members {
		if m.Name == n.Name {
			w.list("address", m.Addresses)
		}
	}
	if n.ID != n.Name {
		w.raw("id", quoted(n.ID))
	}
	nodeArguments(&n).write(w)
	w.sets("attributes", n.Attributes, setAny)
	w.sets("utilization", n.Utilization, setInteger)
	w.close()
}

func textList(texts []string) string { return listOf(lists.Map(texts, quoted)) }

func listOf(parts []string) string { return "[" + strings.Join(parts, ", ") + "]" }

// sets writes each set of names and values as a block.
func (w *writer) sets(typ string, sets []policy.NVSet, kind setKind) {
	for _, s := range sets {
		w.open(typ)
		w.set(s, kind)
		w.close()
	}
}

// set writes the inside of one set.
func (w *writer) set(s policy.NVSet, kind setKind) {
	if s.IDRef != "" {
		w.raw("id-ref", quoted(s.IDRef))
	}
	w.id(s.ID)
	asScore.write(w, "score", s.Score)
	w.rules(s.Rules, kind.scope)
	w.pairs(s.Pairs, []string{"id", "id-ref", "score"}, kind)
}

// pairs writes names and values; those that cannot be arguments become nvpair
// blocks.
func (w *writer) pairs(pairs []policy.Pair, reserved []string, kind setKind) {
	for i, p := range pairs {
		if w.direct(pairs[:i], p, reserved) {
			w.raw(p.Name, pairText(p, kind))
			continue
		}
		w.open("nvpair")
		w.arg("id-ref", p.IDRef)
		w.id(p.ID)
		if p.Name != "" {
			w.raw("name", quoted(p.Name))
		}
		if !p.NoValue {
			w.raw("value", pairText(p, kind))
		}
		w.close()
	}
}

// pairText is the value of a pair.
func pairText(p policy.Pair, kind setKind) string {
	if kind.secrets {
		return valueText(p.Value)
	}
	return judgedText(p.Value, func(d *decoder, s scalar) { d.checkPair(s, p.Name, kind) })
}

// direct says whether a pair can be an argument.
func (w *writer) direct(before []policy.Pair, p policy.Pair, reserved []string) bool {
	if p.NoValue || p.IDRef != "" || w.referenced[p.ID] || !hclsyntax.ValidIdentifier(p.Name) {
		return false
	}
	return !slices.Contains(reserved, p.Name) && !slices.ContainsFunc(before, func(b policy.Pair) bool { return b.Name == p.Name })
}

// levels writes a topology for each run of levels of one target.
func (w *writer) levels(levels []policy.FenceLevel) {
	type target struct{ target, pattern, attribute, value string }
	var open *target
	used, seen := map[string]bool{}, map[int]bool{}
	for i, l := range levels {
		t := target{l.Target, l.TargetPattern, l.TargetAttribute, l.TargetValue}
		if open == nil || *open != t || seen[l.Index] {
			if open != nil {
				w.close()
			}
			open, seen = &t, map[int]bool{}
			name := w.topologyName(l, i)
			for n := 1; used[name]; n++ {
				name = numbered(w.topologyName(l, i), n)
			}
			used[name] = true
			w.open("fence_topology", name)
			w.topologyTarget(l)
		}
		seen[l.Index] = true
		w.open("level", strconv.Itoa(l.Index))
		w.raw("devices", w.targets(l.Devices, []string{"fence"}))
		w.close()
	}
	if open != nil {
		w.close()
	}
}

func (w *writer) topologyTarget(l policy.FenceLevel) {
	if l.Target != "" {
		w.raw("target", w.nodeRef(l.Target))
	}
	w.optional("target-pattern", l.TargetPattern, patternCheck)
	w.arg("target-attribute", l.TargetAttribute)
	w.arg("target-value", l.TargetValue)
}

func (w *writer) topologyName(l policy.FenceLevel, i int) string {
	if name, ok := strings.CutSuffix(l.ID, "-level-"+strconv.Itoa(l.Index)); ok && name != "" {
		return name
	}
	return cmp.Or(l.Target, "topology-"+strconv.Itoa(i+1))
}
