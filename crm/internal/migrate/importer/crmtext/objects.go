package crmtext

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// section reads cluster options or defaults.
func section(key string) func(*parser) error {
	return func(p *parser) (err error) {
		p.Section = key
		if len(p.Words) > 1 && !p.typed && !p.At("rule") && parameterName().MatchString(p.Peek()) && (strings.Contains(p.Words[1], "=") || p.Words[1] == "rule") {
			p.Notes = append(p.Notes, fmt.Sprintf("%s is read as the name of the set, although no colon follows it", p.Peek()))
			p.Words[0] += ":"
		}
		p.Set, err = p.set(false)
		if err == nil && len(p.Set.Pairs) == 0 && p.Set.ID+p.Set.IDRef == "" {
			return errIncomplete
		}
		return err
	}
}

// node reads "1: n1 attributes rack=a utilization cpu=4". Corosync's node ID is ignored.
func (p *parser) node() (err error) {
	p.Pairs("$id")
	p.label()
	if p.Peek() == "" || p.AtPair() {
		return errIncomplete
	}
	name, kind, _ := strings.Cut(p.Next(), ":")
	p.Node = &policy.Node{ID: name, Name: name}
	if kind != "member" && kind != "normal" {
		p.Node.Type = kind
	}
	p.Fill(model.Fields{"description": &p.Description})
	for err == nil {
		switch {
		case p.Take("utilization"):
			err = p.addSet(&p.Node.Utilization, false)
		case p.Take("attributes"), p.AtPair():
			err = p.addSet(&p.Node.Attributes, false)
		default:
			return nil
		}
	}
	return err
}

func (p *parser) tag() error {
	if p.Members = p.Names(); len(p.Members) == 0 {
		return errIncomplete
	}
	return nil
}

// topology reads "n1: ipmi-n1 sbd" or, for all nodes, "ipmi sbd". Commas join the
// devices of one level.
func (p *parser) topology() error {
	level := policy.FenceLevel{TargetPattern: ".*"}
	for _, word := range p.Rest() {
		target, labelled := strings.CutSuffix(word, ":")
		if pattern, ok := strings.CutPrefix(target, "pattern:"); ok {
			level = policy.FenceLevel{TargetPattern: pattern}
		} else if attribute, ok := strings.CutPrefix(target, "attr:"); ok {
			name, value, _ := strings.Cut(attribute, "=")
			level = policy.FenceLevel{TargetAttribute: name, TargetValue: value}
		} else if labelled {
			level = policy.FenceLevel{Target: target}
		} else {
			level.Index++
			level.Devices = model.List(word)
			p.Levels = append(p.Levels, level)
		}
	}
	if level.Index == 0 {
		return errIncomplete
	}
	return nil
}

// alert reads "PATH attributes … meta … select nodes to { VALUE meta … }".
func (p *parser) alert() error {
	a := &config.Alert{Name: p.ID, Kind: "script", Path: p.Next()}
	if p.Alert = a; a.Path == "" {
		return errIncomplete
	}
	for {
		p.alertSets(&a.Description, &a.Params, &a.Meta)
		switch {
		case p.Take("select"):
			p.selection(a)
		case p.Take("to"):
			braced := p.Take("{")
			r := config.Recipient{Value: p.Next()}
			p.alertSets(&r.Description, &r.Params, &r.Meta)
			if r.Value == "" || braced && !p.Take("}") {
				return errIncomplete
			}
			a.Recipients = append(a.Recipients, r)
		default:
			return nil
		}
	}
}

func (p *parser) alertSets(description *string, params, meta *map[string]string) {
	p.Fill(model.Fields{"description": description})
	for p.At("attributes", "meta") {
		to := params
		if strings.EqualFold(p.Next(), "meta") {
			to = meta
		}
		if *to == nil {
			*to = map[string]string{}
		}
		pairs := p.Pairs()
		slices.Reverse(pairs) // within a set the first one counts
		for _, name := range mapkeys.Sorted(*to) {
			pairs = slices.Insert(pairs, 0, policy.Pair{Name: name, Value: (*to)[name]})
		}
		p.Notes = append(p.Notes, model.Twice(pairs)...)
		maps.Copy(*to, model.Map(pairs))
	}
}

func (p *parser) selection(a *config.Alert) {
	for p.At("nodes", "fencing", "resources", "attributes") {
		if len(p.Words) > 1 && strings.Contains(p.Words[1], "=") {
			return // the alert's own attributes
		}
		a.Select = append(a.Select, strings.ToLower(p.Next()))
		if p.Take("{") {
			a.SelectAttributes = append(a.SelectAttributes, p.Names("}")...)
			p.Take("}")
		}
	}
}

// role reads "read xpath:/cib write meta:web:target-role".
func (p *parser) role() error {
	p.Role = &config.ACLRole{Name: p.ID}
	p.Fill(model.Fields{"description": &p.Role.Description})
	for p.At("read", "write", "deny") {
		right := config.Permission{Kind: strings.ToLower(p.Next())}
		p.Fill(model.Fields{"description": &right.Description})
		for p.More() && !p.At("read", "write", "deny") {
			if err := narrow(&right, p.Next()); err != nil {
				return err
			}
		}
		p.Role.Permissions = append(p.Role.Permissions, right)
	}
	return nil
}

// shortcuts are crmsh's abbreviations in permissions, as steps of an XPath. The
// arguments of a shortcut fill in the predicates, and those left over are omitted.
var shortcuts = map[string]string{
	"meta":        "//primitive[@id=?]/meta_attributes/nvpair[@name=?]",
	"params":      "//primitive[@id=?]/instance_attributes/nvpair[@name=?]",
	"utilization": "//primitive[@id=?]/utilization",
	"location":    "//rsc_location[@rsc=?]",
	"property":    "//crm_config//nvpair[@name=?]",
	"node":        "//nodes/node[@uname=?]",
	"nodeattr":    "//nodes/node/instance_attributes/nvpair[@name=?]",
	"nodeutil":    "//nodes/node[@uname=?]/utilization",
	"status":      "/cib/status",
	"cib":         "/cib",
}

var openPredicate = model.Pattern(`\[@\w+=\?\]`)

// narrow adds one word to the description of what a permission covers.
func narrow(right *config.Permission, word string) error {
	kind, value, _ := strings.Cut(word, ":")
	fields := model.Fields{
		"xpath": &right.XPath, "ref": &right.Reference, "reference": &right.Reference, "attr": &right.Attribute, "attribute": &right.Attribute,
		"tag": &right.ObjectType, "type": &right.ObjectType, "object-type": &right.ObjectType,
	}
	if field := fields[kind]; field != nil {
		*field = value
		return nil
	}
	steps, ok := shortcuts[kind]
	if !ok {
		return fmt.Errorf("%q does not select any part of the configuration: write xpath:PATH, ref:ID or type:ELEMENT", word)
	}
	for _, argument := range strings.Split(word, ":")[1:] {
		steps = strings.Replace(steps, "?", "'"+argument+"'", 1)
	}
	right.XPath = openPredicate().ReplaceAllString(steps, "")
	return nil
}

func (p *parser) subject() error {
	p.User = &config.ACLSubject{Name: p.ID, Group: p.Keyword == "acl_group"}
	for _, role := range p.Names("read", "write", "deny") {
		p.User.Roles = append(p.User.Roles, strings.TrimPrefix(role, "role:"))
	}
	return nil
}
