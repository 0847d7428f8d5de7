package crmtext

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// location reads "web 100: n1" or "web rule -inf: not_defined ping".
func (p *parser) location() (err error) {
	l := &policy.Location{ID: p.ID}
	p.Constraint = &policy.Constraint{Location: l}
	if err := p.locationSubject(l); err != nil {
		return err
	}
	options := model.Fields{"role": &l.Role, "$role": &l.Role, "resource-discovery": &l.Discovery}
	p.Fill(options)
	switch {
	case p.AtPair():
		return nil // reported as left over
	case p.At("rule"):
		l.Rules, err = p.rules()
	default:
		if l.Score, err = p.score(); err == nil && p.Peek() == "" {
			err = errIncomplete
		}
		l.Node = p.Next()
	}
	p.Fill(options)
	l.Role = model.Role(l.Role)
	return err
}

func (p *parser) locationSubject(l *policy.Location) (err error) {
	switch target := p.Next(); {
	case len(target) > 2 && target[0] == '/' && strings.HasSuffix(target, "/"):
		l.Pattern = target[1 : len(target)-1]
	case target == "{":
		end := slices.Index(p.Words, "}")
		if end < 0 {
			return errors.New(`a "}" is missing`)
		}
		l.Sets, err = resourceSets(spaced(p.Words[:end]), false)
		p.Words = p.Words[end+1:]
	default:
		l.Resource, l.Role, _ = strings.Cut(target, ":")
	}
	return err
}

// score reads "inf:". The colon may be missing, or touch the next word.
func (p *parser) score() (string, error) {
	word, rest, _ := strings.Cut(p.Next(), ":")
	if rest != "" {
		p.Words = slices.Insert(p.Words, 0, rest)
	}
	score, ok := model.Score(word)
	switch {
	case word == "":
		return "", errIncomplete
	case !ok:
		return "", fmt.Errorf("%q is not a score: write a whole number, inf or -inf, and a colon", word)
	}
	return score, nil
}

// rules reads any number of "rule [$id=ID] [$role=ROLE] [SCORE:] EXPRESSION".
func (p *parser) rules() ([]policy.Rule, error) {
	var out []policy.Rule
	for p.Take("rule") {
		var r policy.Rule
		p.Fill(model.Fields{"$id": &r.ID, "$id-ref": &r.IDRef, "$role": &r.Role, "role": &r.Role})
		if r.IDRef == "" {
			r.Role, r.Score = model.Role(r.Role), "INFINITY"
			if score, ok := model.Score(strings.TrimSuffix(p.Peek(), ":")); ok {
				r.Score = score
				p.Next()
			} else if attribute, ok := p.label(); ok {
				r.Score, r.ScoreAttribute = "", attribute
			}
			if err := p.Expression(&r); err != nil {
				return nil, err
			}
		}
		out = append(out, r)
	}
	return out, nil
}

// colocation reads "inf: web db:Promoted". More than two names, or brackets, make sets.
func (p *parser) colocation() (err error) {
	c := &policy.Colocation{ID: p.ID}
	p.Constraint = &policy.Constraint{Colocation: c}
	if c.Score, err = p.score(); err != nil {
		return err
	}
	words := p.members(model.Fields{"node-attribute": &c.NodeAttribute, "influence": &c.Influence})
	if !justNames(words, 2) {
		c.Sets, err = resourceSets(words, false)
		return err
	}
	c.Resource, c.ResourceRole = qualified(words[0])
	c.With, c.WithRole = qualified(words[1])
	return nil
}

// order reads "Mandatory: db:promote web:start".
func (p *parser) order() (err error) {
	o := &policy.Order{ID: p.ID}
	p.Constraint = &policy.Constraint{Order: o}
	_, isKind := model.OrderKind(p.Peek())
	if _, isScore := model.Score(p.Peek()); (isKind || isScore) && len(p.Words) > 2 { // its colon is missing
		p.Words[0] += ":"
	}
	if word, ok := p.label(); ok && word != "" {
		score, isScore := model.Score(word)
		switch kind, isKind := model.OrderKind(word); {
		case isKind:
			o.Kind = kind
		case score == "INFINITY":
			o.Kind = "Mandatory"
		case score == "0":
			o.Kind = "Optional"
		case isScore:
			o.Score = score
		default:
			return fmt.Errorf("%q is not a kind of order: write Mandatory, Optional or Serialize", word)
		}
	}
	words := p.members(model.Fields{"symmetrical": &o.Symmetrical, "require-all": &o.RequireAll, "kind": &o.Kind})
	if !justNames(words, 2) {
		o.Sets, err = resourceSets(words, true)
		return err
	}
	o.First, o.FirstAction = qualified(words[0])
	o.Then, o.ThenAction = qualified(words[1])
	return nil
}

// ticket reads "paris: web:Promoted loss-policy=stop".
func (p *parser) ticket() (err error) {
	t := &policy.Ticket{ID: p.ID, Ticket: strings.TrimSuffix(p.Next(), ":")}
	p.Constraint = &policy.Constraint{Ticket: t}
	words := p.members(model.Fields{"loss-policy": &t.LossPolicy})
	if !justNames(words, 1) {
		t.Sets, err = resourceSets(words, false)
		return err
	}
	t.Resource, t.ResourceRole = qualified(words[0])
	return nil
}

// members consumes the rest of a constraint. It stores the constraint's own
// options, and returns the other words.
func (p *parser) members(options model.Fields) []string {
	var out []string
	inside := false
	for _, word := range spaced(p.Rest()) {
		if name, value, ok := strings.Cut(word, "="); ok && !inside && options[name] != nil {
			*options[name] = value
			continue
		}
		inside = word == "(" || word == "[" || inside && word != ")" && word != "]"
		out = append(out, word)
	}
	return out
}

var brackets = strings.NewReplacer("(", " ( ", ")", " ) ", "[", " [ ", "]", " ] ")

// spaced separates brackets from the words that they touch.
func spaced(words []string) []string {
	return strings.Fields(brackets.Replace(strings.Join(words, " ")))
}

func justNames(words []string, n int) bool {
	return len(words) == n && !strings.ContainsAny(strings.Join(words, ""), "()[]=")
}

// qualified splits "db:Master" or "db:promote".
func qualified(word string) (name, roleOrAction string) {
	name, suffix, _ := strings.Cut(word, ":")
	return name, model.Role(suffix)
}

// resourceSets reads "a ( b c ) [ d e ]". Members in round brackets have no order
// among themselves; of those in square brackets, one is enough.
func resourceSets(w model.Words, actions bool) ([]policy.ResourceSet, error) {
	var sets []policy.ResourceSet
	for w.More() {
		var base policy.ResourceSet
		opening, closing := w.Peek(), ""
		switch {
		case w.Take("("):
			base.Sequential, closing = "false", ")"
		case w.Take("["):
			base.Sequential, base.RequireAll, closing = "false", "false", "]"
		case w.At(")", "]"):
			return nil, fmt.Errorf("the bracket %q was not opened", opening)
		}
		names := w.Names("(", ")", "[", "]")
		if w.Fill(model.SetFields(&base)); w.AtPair() {
			return nil, w.Done()
		}
		if closing != "" && !w.Take(closing) {
			return nil, fmt.Errorf("the bracket %q is not closed", opening)
		}
		sets = append(sets, splitSet(base, names, actions)...)
	}
	if len(sets) == 0 {
		return nil, errIncomplete
	}
	return sets, nil
}

// splitSet begins a new set wherever the role or action changes, as crmsh does.
func splitSet(base policy.ResourceSet, words []string, actions bool) []policy.ResourceSet {
	var sets []policy.ResourceSet
	previous := ""
	for i, word := range words {
		name, suffix := qualified(word)
		if i == 0 || suffix != previous {
			s := base
			if actions {
				s.Action = cmp.Or(suffix, s.Action)
			} else {
				s.Role = cmp.Or(suffix, s.Role)
			}
			sets, previous = append(sets, s), suffix
		}
		last := &sets[len(sets)-1]
		last.Resources = append(last.Resources, name)
	}
	return sets
}
