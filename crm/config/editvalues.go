package config

import (
	"fmt"
	"slices"

	"github.com/hashicorp/hcl/v2/ext/typeexpr"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// locatePair finds a name in the sets of one kind that an object has: where it is
// written as an nvpair, and where it has to be, because it is no word of the
// language ("#health-disk"). ok is false when it is an ordinary argument.
func (s *source) locatePair(at place, id, path, kind, name string, create bool) (found *source, where place, arg string, err error, ok bool) {
	for _, set := range at.block.Body.Blocks {
		if set.Type != kind || hasRule(set) {
			continue
		}
		for _, pair := range set.Body.Blocks {
			if a := pair.Body.Attributes["name"]; pair.Type == "nvpair" && a != nil && literal(a.Expr) == name {
				return s, at.into(set).into(pair), "value", nil, true
			}
		}
	}
	if hclsyntax.ValidIdentifier(name) {
		return nil, place{}, "", nil, false
	}
	if !create {
		return s, at.into(nil), name, nil, true
	}
	text := "nvpair {\nname = " + quoted(name) + "\n}"
	next := Set{}
	if set := plainInner(at.block, kind, name); set != nil {
		next = s.putInside(at.doc, set, text)
	} else {
		next = s.putInside(at.doc, at.block, kind+" {\n"+text+"\n}")
	}
	found, where, arg, err = locate(next, id, path, true)
	return found, where, arg, err, true
}

// holdsParams says whether the values of a block are parameters, where a secret
// can stand.
func holdsParams(at place) bool {
	if b := at.block; b.Type != "nvpair" {
		return slices.Contains([]string{"resource", "template", "fence", "alert", "params"}, b.Type)
	}
	return at.outer[len(at.outer)-1].Type == "params"
}

// deletePair removes an nvpair, and the set that it empties.
func (s *source) deletePair(at place) Set {
	b := at.block
	if set := at.outer[len(at.outer)-1]; len(set.Body.Attributes) == 0 && len(set.Body.Blocks) == 1 {
		b = set
	}
	from, to := wholeLines(at.doc.text, b.Range())
	return s.splice(at.doc, from, to, "")
}

// FixVariables writes values into the documents, as the defaults of their variable blocks.
// A set that is stored must read the same for everyone later, so a caller that commits with
// values commits the result of this.
func FixVariables(set Set, values map[string]string) (Set, error) {
	for _, name := range mapkeys.Sorted(values) {
		s, err := open(set)
		if err != nil {
			return set, err
		}
		var at place
		s.walk(func(p place) bool {
			if len(p.outer) == 0 && p.block.Type == "variable" && len(p.block.Labels) == 1 && p.block.Labels[0] == name {
				at = p
			}
			return at.block == nil
		})
		if at.block == nil {
			return set, fmt.Errorf("a value was given for the variable %q, but no document has: variable %q {}", name, name)
		}
		expr := quoted(values[name])
		if a := at.block.Body.Attributes["type"]; a != nil {
			typ, diags := typeexpr.TypeConstraint(a.Expr)
			if !diags.HasErrors() && !isText(typ) {
				expr = values[name]
			}
		}
		if _, err := parseText("value", []byte("x = "+expr+"\n")); err != nil {
			return set, fmt.Errorf("the value of the variable %q: %w", name, err)
		}
		set = s.setAttribute(at.doc, at.block, "default", expr)
	}
	return set, nil
}

// isText says whether a given value is taken as it is.
func isText(t cty.Type) bool { return t == cty.String || t == cty.DynamicPseudoType }
