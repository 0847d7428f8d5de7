package config

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// The argument reaches is short for the meta-attribute of that name, which is what a CIB and crmsh's lines can hold.

// withReaches reads the argument, and puts it in front of a resource's meta-attributes.
func (d *decoder) withReaches(b *block, id string, meta []policy.NVSet) []policy.NVSet {
	a := b.attr("reaches")
	if a == nil {
		return meta
	}
	var words []string
	for _, e := range d.elements(a.Expr, b.ctx) {
		if s, ok := d.scalar(e, b.ctx); ok && s.masked {
			d.errorf(s.rng, syntax.SecretInTheOpen, "Exposed secret", "%q cannot contain a secret: it is shown in plans and in the status", reach.Meta)
		} else if ok {
			words = append(words, s.text)
		}
	}
	addresses, err := reach.Parse(strings.Join(words, " "))
	if err != nil {
		d.errorf(a.Expr.Range(), syntax.WrongValue, "Wrong address", "reaches: %v", err)
	}
	return d.withMeta(a, id, meta, strings.Join(addresses, " "))
}

// withMeta adds the meta-attribute for which an argument is short.
func (d *decoder) withMeta(a *hclsyntax.Attribute, id string, meta []policy.NVSet, value string) []policy.NVSet {
	if _, twice := static.Value(meta, a.Name); twice {
		d.errorf(a.NameRange, syntax.WrittenTwice, "Duplicate argument", "'%s' is also set in a meta block of %q; remove one of the two settings", a.Name, id)
	}
	if len(meta) == 0 {
		meta = []policy.NVSet{{ID: id + "-meta", Pos: posOf(a.SrcRange)}}
	} else if !unconditional(meta[0]) {
		meta = slices.Insert(meta, 0, policy.NVSet{ID: id + "-" + a.Name, Pos: posOf(a.SrcRange)})
	}
	pair := policy.Pair{ID: meta[0].ID + "-" + a.Name, Name: a.Name, Value: value, Pos: posOf(a.SrcRange)}
	meta[0].Pairs = slices.Insert(meta[0].Pairs, 0, pair)
	return meta
}

func unconditional(s policy.NVSet) bool { return s.IDRef == "" && s.Score == "" && len(s.Rules) == 0 }

// reaches writes the argument if the reader would make the same sets of it, and returns the other meta-attributes.
func (w *writer) reaches(meta []policy.NVSet) []policy.NVSet {
	if len(meta) != 1 || !unconditional(meta[0]) || w.referenced[meta[0].ID] || len(meta[0].Pairs) == 0 {
		return meta
	}
	if p := meta[0].Pairs[0]; p.Name != reach.Meta || p.NoValue || w.referenced[p.ID] {
		return meta
	}
	rest, text := meta[0], meta[0].Pairs[0].Value
	addresses, err := reach.Parse(text)
	if err != nil || strings.Join(addresses, " ") != text {
		return meta
	}
	w.raw(reach.Meta, listOf(lists.Map(addresses, quoted)))
	if rest.Pairs = rest.Pairs[1:]; len(rest.Pairs) == 0 {
		return nil
	}
	return []policy.NVSet{rest}
}

// plainInClone is plainSet for a clone sub-block, which reads reaches before all its arguments but promotable.
func (w *writer) plainInClone(s policy.NVSet) bool {
	s.Pairs = slices.Clone(s.Pairs)
	for i, p := range s.Pairs {
		if _, err := reach.Parse(p.Value); p.Name == reach.Meta && err == nil && (i == 0 || i == 1 && s.Pairs[0].Name == "promotable") {
			s.Pairs[i].Name = "not-reserved"
		}
	}
	return w.plainSet(s)
}
