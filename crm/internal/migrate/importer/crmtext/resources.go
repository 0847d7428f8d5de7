package crmtext

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// clauses are the words that begin a part of a resource or node.
var clauses = []string{"params", "meta", "utilization", "attributes", "operations", "op", "op_params", "op_meta"}

func (p *parser) primitive() error {
	if p.Peek() == "" || p.AtPair() || p.At(clauses...) {
		return errIncomplete
	}
	agent := p.Next()
	r := model.Primitive(p.ID, agent)
	switch {
	case agent == "systemd":
		r.Class, r.Provider, r.Type = agent, "", ""
	case config.IsAgentWord(agent) && !model.MeansOCF(agent):
		r.Class, r.Provider = agents.BuiltIn, ""
	}
	if p.Keyword == "rsc_template" {
		r.Kind = policy.Template
	}
	p.Resource = &r
	err := p.body(&r.Params)
	if agent == "systemd" {
		r.Type, _ = model.Value(r.Params, "unit")
		model.Update(&r.Params, policy.Pair{Name: "unit"})
	}
	return err
}

// collective reads a group, a clone or a promotable clone.
func (p *parser) collective() error {
	r := &policy.Resource{ID: p.ID, Kind: policy.Clone}
	if p.Keyword == "group" {
		r.Kind = policy.Group
	}
	p.Resource, p.Members = r, p.Names(clauses...)
	if len(p.Members) == 0 || r.Kind == policy.Clone && len(p.Members) > 1 {
		return errIncomplete
	}
	implicit := &r.Params // as in crmsh, where such pairs have no effect
	if p.typed {
		implicit = &r.Meta
	}
	if err := p.body(implicit); err != nil {
		return err
	}
	if value, _ := model.Value(r.Meta, "promotable"); r.Kind == policy.Clone && (p.Keyword == "ms" || policy.IsTrue(value)) {
		// As the first pair, it is written as a "promotable" block.
		model.Update(&r.Meta, policy.Pair{Name: "promotable"})
		if len(r.Meta) == 0 || !model.Plain(r.Meta[0]) {
			r.Meta = slices.Insert(r.Meta, 0, policy.NVSet{})
		}
		r.Meta[0].Pairs = slices.Insert(r.Meta[0].Pairs, 0, model.Promotable())
	}
	return nil
}

// body reads the clauses of a resource, in any order. Pairs without a clause go
// to implicit.
func (p *parser) body(implicit *[]policy.NVSet) (err error) {
	r := p.Resource
	hasAgent := len(p.Members) == 0
	for err == nil {
		p.Fill(model.Fields{"description": &r.Description})
		switch {
		case p.Take("params"):
			err = p.addSet(&r.Params, true)
		case p.Take("meta"):
			err = p.addSet(&r.Meta, false)
		case hasAgent && p.Take("utilization"):
			err = p.addSet(&r.Utilization, false)
		case hasAgent && p.Take("operations"):
			p.Fill(model.Fields{"$id": &r.Operations.ID, "$id-ref": &r.Operations.IDRef})
		case hasAgent && p.Take("op"):
			err = p.op()
		case p.AtPair():
			err = p.addSet(implicit, false)
		default:
			return nil
		}
	}
	return err
}

func (p *parser) op() (err error) {
	if p.Peek() == "" || p.AtPair() {
		return errIncomplete
	}
	name, pairs := p.Next(), p.Pairs()
	var own []policy.Pair
	for i, pair := range pairs {
		if p.typed && (pair.Name == "on_fail" || pair.Name == "start_delay") {
			pairs[i].Name = strings.ReplaceAll(pair.Name, "_", "-")
			p.Notes = append(p.Notes, pair.Name+" is read as "+pairs[i].Name+"; crmsh would treat this spelling as an agent parameter")
		}
		if model.IsOpAttribute(pairs[i].Name) {
			own = append(own, pairs[i])
		}
	}
	p.Notes = append(p.Notes, model.Twice(own)...)
	op := model.Op(name, pairs)
	for err == nil && p.At("op_params", "op_meta") {
		sets := &op.Params
		if strings.EqualFold(p.Next(), "op_meta") {
			sets = &op.Meta
		}
		err = p.addSet(sets, false)
	}
	p.Resource.Operations.List = append(p.Resource.Operations.List, op)
	return err
}

// addSet reads a set and appends it. Consecutive plain sets become one unless they share a name: of two
// sets the later one counts, and within a set the first pair.
func (p *parser) addSet(sets *[]policy.NVSet, valueless bool) error {
	s, err := p.set(valueless)
	last := len(*sets) - 1
	switch {
	case len(s.Pairs) == 0 && s.IDRef == "":
	case last >= 0 && model.Plain(s) && model.Plain((*sets)[last]) && s.ID+(*sets)[last].ID == "" && !shareName(s, (*sets)[last]):
		(*sets)[last].Pairs = append((*sets)[last].Pairs, s.Pairs...)
	default:
		*sets = append(*sets, s)
	}
	return err
}

func shareName(a, b policy.NVSet) bool {
	names := model.Map(a.Pairs)
	return slices.ContainsFunc(b.Pairs, func(p policy.Pair) bool { _, ok := names[p.Name]; return ok })
}

// set reads "[$id=ID | ID:] [SCORE:] [rule …] NAME=VALUE…" or "$id-ref=ID".
func (p *parser) set(valueless bool) (s policy.NVSet, err error) {
	p.Fill(model.Fields{"$id": &s.ID, "$id-ref": &s.IDRef})
	for label, ok := p.label(); ok; label, ok = p.label() {
		if score, ok := model.Score(label); ok {
			s.Score = score
		} else {
			s.ID = label
		}
	}
	if s.Rules, err = p.rules(); err != nil {
		return s, err
	}
	for i := range s.Rules {
		s.Rules[i].Score = "" // means nothing outside a location
	}
	for pair, ok := p.pair(valueless); ok; pair, ok = p.pair(valueless) {
		s.Pairs = append(s.Pairs, pair)
	}
	return s, nil
}

var parameterName = model.Pattern(`^[A-Za-z_][\w.-]*$`)

// pair reads "[$ID:]NAME=VALUE", "@ID[:NAME]" or, if allowed, a name without a value.
func (p *parser) pair(valueless bool) (pair policy.Pair, ok bool) {
	_, keyword := p.kinds[p.Peek()]
	switch {
	case p.AtPair():
		pair.Name, pair.Value, _ = strings.Cut(p.Next(), "=")
		if id, name, ok := strings.Cut(pair.Name, ":"); ok && strings.HasPrefix(id, "$") {
			pair.ID, pair.Name = id[1:], name
		}
	case strings.HasPrefix(p.Peek(), "@"):
		pair.IDRef, pair.Name, _ = strings.Cut(p.Next()[1:], ":")
		pair.NoValue = true
	case valueless && !keyword && !p.At(clauses...) && parameterName().MatchString(p.Peek()):
		pair.Name, pair.NoValue = p.Next(), true
	default:
		return pair, false
	}
	return pair, true
}

// label consumes a word that ends with a colon.
func (p *parser) label() (string, bool) {
	if p.AtPair() || !strings.HasSuffix(p.Peek(), ":") {
		return "", false
	}
	return strings.TrimSuffix(p.Next(), ":"), true
}

// monitor reads "web:Promoted 10s:20s".
func (p *parser) monitor() error {
	name, role, _ := strings.Cut(p.Next(), ":")
	interval, timeout, _ := strings.Cut(p.Next(), ":")
	if interval == "" {
		return errIncomplete
	}
	pairs := []policy.Pair{{Name: "interval", Value: interval}, {Name: "timeout", Value: timeout}, {Name: "role", Value: role}}
	op := model.Op("monitor", slices.DeleteFunc(pairs, func(p policy.Pair) bool { return p.Value == "" }))
	p.Members, p.Op = []string{name}, &op
	return nil
}

func (p *parser) bundle() error {
	return fmt.Errorf("this version does not have bundles: %s", config.InsteadOfBundles)
}
