package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Edits give a new set and leave the old one as it was. They look at the text
// alone: whether the result makes sense is for Decode to say.

// SetMeta sets a meta-attribute of a resource, group, clone or bundle.
func SetMeta(set Set, resource, name, value string) (Set, error) {
	return SetArgument(set, resource, "meta."+name, value)
}

// DeleteMeta removes a meta-attribute; it is no error when there is none.
func DeleteMeta(set Set, resource, name string) (Set, error) {
	return DeleteArgument(set, resource, "meta."+name)
}

// optionPairs are options with two names. If both are set, the first counts.
var optionPairs = [][2]string{
	{"fencing-enabled", "stonith-enabled"},
	{"fencing-action", "stonith-action"},
	{"fencing-timeout", "stonith-timeout"},
	{"stop-removed-resources", "stop-orphan-resources"},
	{"cancel-removed-actions", "stop-orphan-actions"},
}

// SetOption sets a cluster option. It removes the option's other name, whose old value could win.
func SetOption(set Set, name, value string) (Set, error) {
	set, err := setLoose(set, "options", nil, name, value)
	for _, pair := range optionPairs {
		if i := slices.Index(pair[:], name); i >= 0 && err == nil {
			set, err = DeleteOption(set, pair[1-i])
		}
	}
	return set, err
}

// DeleteOption removes a cluster option; it is no error when there is none.
func DeleteOption(set Set, name string) (Set, error) {
	return deleteLoose(set, "options", nil, name)
}

// SetDefault sets a default of resources (of "resource") or operations ("op").
func SetDefault(set Set, of, name, value string) (Set, error) {
	return setLoose(set, "defaults", []string{of}, name, value)
}

// DeleteDefault removes a default; it is no error when there is none.
func DeleteDefault(set Set, of, name string) (Set, error) {
	return deleteLoose(set, "defaults", []string{of}, name)
}

// SetArgument sets one argument of an object. The path is a plain name for a
// parameter or an argument ("ip", "score"), or leads into inner blocks:
// "meta.priority", "params.ip", "utilization.cpu", "attributes.rack",
// "op.monitor.timeout", and "op.monitor.10s.timeout" where several monitors
// exist. Missing inner blocks are made. The value is text; it is written as a
// number or boolean where that is the same. A parameter takes "secret:NAME" for
// secret("NAME"), and "secret:text=secret:NAME" for the text that looks like it.
func SetArgument(set Set, id, path, value string) (Set, error) {
	s, at, arg, err := locate(withoutCopies(set, id, path), id, path, true)
	if err != nil {
		return set, err
	}
	text := plainText(value)
	if holdsParams(at) {
		text = valueText(value)
	}
	return s.setAttribute(at.doc, at.block, arg, text), nil
}

// SetExpression is SetArgument for an HCL expression, such as the list of
// references "[nginx, db.Promoted]".
func SetExpression(set Set, id, path, expression string) (Set, error) {
	if _, err := parseText("expression", []byte("x = "+expression+"\n")); err != nil {
		return set, fmt.Errorf("the new value of %s: %w", path, err)
	}
	s, at, arg, err := locate(withoutCopies(set, id, path), id, path, true)
	if err != nil {
		return set, err
	}
	return s.setAttribute(at.doc, at.block, arg, expression), nil
}

// DeleteArgument removes one argument of an object, by the same paths. An
// inner block that is empty then goes too. It is no error when there is none.
func DeleteArgument(set Set, id, path string) (Set, error) {
	next, _, err := deleteFirst(withoutCopies(set, id, path), id, path)
	return next, err
}

// deleteFirst removes the first argument that a path leads to, and reports whether there was one.
func deleteFirst(set Set, id, path string) (_ Set, found bool, err error) {
	s, at, arg, err := locate(set, id, path, false)
	if err != nil || at.block == nil || at.block.Body.Attributes[arg] == nil {
		return set, false, err
	}
	return s.deleteAttribute(at, arg), true, nil
}

// withoutCopies keeps only the last of the values that an object's sets without rules have for one name. Another
// value could hide the edited one. The edit itself reports any error.
func withoutCopies(set Set, id, path string) Set {
	for next, found, _ := deleteFirst(set, id, path); found; {
		var rest Set
		if rest, found, _ = deleteFirst(next, id, path); found {
			set, next = next, rest
		}
	}
	return set
}

// setAttribute replaces the expression of an argument, or adds it.
func (s *source) setAttribute(doc *file, b *hclsyntax.Block, name, expr string) Set {
	if a := b.Body.Attributes[name]; a != nil {
		rng := a.Expr.Range()
		return s.splice(doc, rng.Start.Byte, rng.End.Byte, expr)
	}
	return s.putInside(doc, b, name+" = "+expr)
}

// deleteAttribute removes an argument, and the inner block that it empties.
func (s *source) deleteAttribute(at place, name string) Set {
	b := at.block
	if b.Type == "nvpair" {
		return s.deletePair(at)
	}
	if len(at.outer) > 0 && len(b.Body.Attributes) == 1 && len(b.Body.Blocks) == 0 && disposable[b.Type] {
		from, to := wholeLines(at.doc.text, b.Range())
		return s.splice(at.doc, from, to, "")
	}
	from, to := wholeLines(at.doc.text, b.Body.Attributes[name].SrcRange)
	return s.splice(at.doc, from, to, "")
}

// disposable blocks mean nothing when they are empty.
var disposable = map[string]bool{"meta": true, "params": true, "utilization": true, "attributes": true}

// locate finds the block that a path leads to, and the argument's name in it.
// With create, missing inner blocks are made; otherwise the block may be nil.
func locate(set Set, id, path string, create bool) (*source, place, string, error) {
	s, at, err := openAt(set, id)
	if err != nil {
		return nil, place{}, "", err
	}
	if at.wrapper != nil { // the clone's own arguments are its meta-attributes
		arg, ok := strings.CutPrefix(path, "meta.")
		if !ok || !hclsyntax.ValidIdentifier(arg) {
			return nil, place{}, "", fmt.Errorf("the clone %q has only meta-attributes: use the path meta.NAME", id)
		}
		return s, place{doc: at.doc, block: at.wrapper}, arg, nil
	}
	kind, rest, deep := strings.Cut(path, ".")
	switch {
	case !deep:
		params := plainInner(at.block, "params", path)
		isParam := holdsParams(at) && !slices.Contains(reservedInResource, path) && params != nil && params.Body.Attributes[path] != nil
		if isParam && at.block.Body.Attributes[path] == nil {
			at = at.into(params)
		}
		return s, at, path, checkArgument(path)
	case kind == "op":
		return s.locateOp(at, id, rest, create)
	case disposable[kind]:
		if s, at, arg, err, ok := s.locatePair(at, id, path, kind, rest, create); ok {
			return s, at, arg, err
		}
		inBody := kind == "params" && at.block.Type != "group" && at.block.Type != "alert" && !slices.Contains(reservedInResource, rest)
		unit := kind == "params" && rest == "unit"                            // it names the agent, and is described as a parameter
		short := kind == "meta" && (rest == reach.Meta || rest == "requires") // it may be an argument
		if (inBody || unit || short) && at.block.Body.Attributes[rest] != nil {
			return s, at, rest, nil
		}
		if inner := plainInner(at.block, kind, rest); inner != nil || !create {
			return s, at.into(inner), rest, nil
		}
		if inBody {
			return s, at, rest, nil
		}
		return locate(s.putInside(at.doc, at.block, kind+" {\n}"), id, path, true)
	}
	return nil, place{}, "", fmt.Errorf("%q is not a valid path: write NAME, meta.NAME, params.NAME, utilization.NAME, attributes.NAME or op.OPERATION.NAME", path)
}

func checkArgument(name string) error {
	if !hclsyntax.ValidIdentifier(name) {
		return fmt.Errorf("%q cannot be the name of an argument", name)
	}
	return nil
}

func (p place) into(inner *hclsyntax.Block) place {
	return place{doc: p.doc, block: inner, outer: append(p.outer[:len(p.outer):len(p.outer)], p.block)}
}

// plainInner is the inner set that an edit means: the one that has the name, or
// the first one without rule, id-ref and score.
func plainInner(b *hclsyntax.Block, kind, name string) *hclsyntax.Block {
	var first *hclsyntax.Block
	for _, inner := range b.Body.Blocks {
		if inner.Type != kind || hasRule(inner) {
			continue
		}
		if inner.Body.Attributes[name] != nil {
			return inner
		}
		if first == nil && inner.Body.Attributes["score"] == nil && inner.Body.Attributes["id-ref"] == nil {
			first = inner
		}
	}
	return first
}

func hasRule(b *hclsyntax.Block) bool { return len(innerOfType(b, "rule")) > 0 }

// locateOp finds "monitor.timeout" or "monitor.10s.timeout" in a resource.
func (s *source) locateOp(at place, id, path string, create bool) (*source, place, string, error) {
	parts := strings.Split(path, ".")
	arg := parts[len(parts)-1]
	interval := ""
	if len(parts) == 3 {
		interval = parts[1]
	}
	if len(parts) < 2 || len(parts) > 3 || !hclsyntax.ValidIdentifier(arg) || !validName(parts[0]) {
		return nil, place{}, "", fmt.Errorf("write op.OPERATION.NAME or op.OPERATION.INTERVAL.NAME, not op.%s", path)
	}
	fits := lists.Filter(innerOfType(at.block, "op"), func(op *hclsyntax.Block) bool {
		return slices.Equal(op.Labels, parts[:1]) && (interval == "" || sameInterval(op, interval))
	})
	switch {
	case len(fits) == 1:
		return s, at.into(fits[0]), arg, nil
	case len(fits) > 1:
		return nil, place{}, "", fmt.Errorf("%q has %d %s operations: select one by its interval, op.%s.INTERVAL.%s", id, len(fits), parts[0], parts[0], arg)
	case !create:
		return s, at.into(nil), arg, nil
	case interval != "":
		return nil, place{}, "", fmt.Errorf("%q has no %s with interval %s", id, parts[0], interval)
	}
	return locate(s.putInside(at.doc, at.block, fmt.Sprintf("op %s {\n}", quoted(parts[0]))), id, "op."+path, true)
}

func sameInterval(op *hclsyntax.Block, want string) bool {
	a := op.Body.Attributes["interval"]
	if a == nil {
		return false
	}
	x, err1 := static.Duration(literal(a.Expr))
	y, err2 := static.Duration(want)
	return err1 == nil && err2 == nil && x == y
}

// setLoose sets a name in a block without a name of its own: options, defaults.
func setLoose(set Set, typ string, labels []string, name, value string) (Set, error) {
	if err := checkArgument(name); err != nil {
		return set, err
	}
	s, err := open(set)
	if err != nil {
		return set, err
	}
	if at := s.loose(typ, labels, name); at.block != nil {
		return s.setAttribute(at.doc, at.block, name, plainText(value)), nil
	}
	head := typ
	for _, l := range labels {
		head += " " + quoted(l)
	}
	return AddBlock(set, "", fmt.Sprintf("%s {\n  %s = %s\n}\n", head, name, plainText(value)))
}

func deleteLoose(set Set, typ string, labels []string, name string) (Set, error) {
	s, err := open(set)
	if err != nil {
		return set, err
	}
	at := s.loose(typ, labels, name)
	if at.block == nil || at.block.Body.Attributes[name] == nil {
		return set, nil
	}
	if len(at.block.Body.Attributes) == 1 && len(at.block.Body.Blocks) == 0 {
		from, to := wholeLines(at.doc.text, at.block.Range())
		return s.splice(at.doc, from, to, ""), nil
	}
	return s.deleteAttribute(at, name), nil
}

// setScore is the score of a block of values, as it is written.
func setScore(p place) int {
	a := p.block.Body.Attributes["score"]
	if a == nil {
		return 0
	}
	return static.Score(strings.Trim(string(a.Expr.Range().SliceBytes(p.doc.text)), `"`))
}

// loose finds the block of a type that has the name with the highest score, or else the last one
// that is plain: among equals the last one counts.
func (s *source) loose(typ string, labels []string, name string) place {
	var has, plain place
	s.walk(func(p place) bool {
		if len(p.outer) > 0 || p.block.Type != typ || strings.Join(p.block.Labels, " ") != strings.Join(labels, " ") || hasRule(p.block) {
			return true
		}
		if p.block.Body.Attributes[name] != nil && (has.block == nil || setScore(p) >= setScore(has)) {
			has = p
		}
		if p.block.Body.Attributes["score"] == nil && p.block.Body.Attributes["id-ref"] == nil {
			plain = p
		}
		return true
	})
	if has.block != nil {
		return has
	}
	return plain
}
