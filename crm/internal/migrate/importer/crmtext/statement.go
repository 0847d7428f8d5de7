package crmtext

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// Statement is one line that defines something. Which fields are set depends on
// its keyword.
type Statement struct {
	Keyword string
	ID      string // the name that it defines, if any

	Resource    *policy.Resource // primitive, rsc_template, group, clone, ms
	Members     []string         // group, clone, ms, tag; the resource of monitor
	Op          *policy.Op       // monitor
	Constraint  *policy.Constraint
	Node        *policy.Node
	Description string // of a node
	Section     string // property, rsc_defaults, op_defaults: a key of package hclindex
	Set         policy.NVSet
	Levels      []policy.FenceLevel
	Alert       *config.Alert
	Role        *config.ACLRole
	User        *config.ACLSubject

	Notes []string // on words that are not read as they seem
}

type parser struct {
	model.Words
	Statement

	kinds map[string]kind // the table below, which its own entries cannot name
	typed bool            // the line is meant for Holdfast, and has never been read by crmsh
}

// errIncomplete is replaced by the usage of the statement.
var errIncomplete = errors.New("incomplete")

// kind is one kind of statement.
type kind struct {
	usage string
	named bool
	parse func(*parser) error
}

var kinds = map[string]kind{
	"node":             {"NAME [attributes NAME=VALUE…] [utilization NAME=VALUE…]", false, (*parser).node},
	"property":         {"NAME=VALUE…", false, section(hclindex.Options)},
	"rsc_defaults":     {"NAME=VALUE…", false, section(hclindex.ResourceDefaults)},
	"op_defaults":      {"NAME=VALUE…", false, section(hclindex.OpDefaults)},
	"alert":            {"ID PATH [attributes NAME=VALUE…] [select KIND…] [to RECIPIENT]…", true, (*parser).alert},
	"rsc_template":     {"ID AGENT [NAME=VALUE]… [op …]", true, (*parser).primitive},
	"primitive":        {"ID AGENT [NAME=VALUE]… [meta NAME=VALUE…] [op NAME NAME=VALUE…]…", true, (*parser).primitive},
	"monitor":          {"RESOURCE[:ROLE] INTERVAL[:TIMEOUT]", false, (*parser).monitor},
	"group":            {"ID RESOURCE… [meta NAME=VALUE…]", true, (*parser).collective},
	"clone":            {"ID RESOURCE [meta NAME=VALUE…]", true, (*parser).collective},
	"ms":               {"ID RESOURCE [meta NAME=VALUE…]", true, (*parser).collective},
	"bundle":           {"ID podman|docker …", false, (*parser).bundle},
	"tag":              {"ID OBJECT…", true, (*parser).tag},
	"location":         {"ID RESOURCE SCORE: NODE | rule SCORE: EXPRESSION", true, (*parser).location},
	"colocation":       {"ID SCORE: RESOURCE[:ROLE] WITH[:ROLE]…", true, (*parser).colocation},
	"order":            {"ID [KIND:] FIRST[:ACTION] THEN[:ACTION]…", true, (*parser).order},
	"rsc_ticket":       {"ID TICKET: RESOURCE[:ROLE] [loss-policy=WORD]", true, (*parser).ticket},
	"fencing_topology": {"[NODE:] DEVICE[,DEVICE]…", false, (*parser).topology},
	"role":             {"ID read|write|deny xpath:PATH|ref:ID|type:ELEMENT…", true, (*parser).role},
	"acl_target":       {"NAME ROLE…", true, (*parser).subject},
	"acl_group":        {"NAME ROLE…", true, (*parser).subject},
}

var aliases = map[string]string{"master": "ms", "collocation": "colocation", "user": "acl_target"}

// Keyword returns the usual spelling of a statement's first word, and whether it is one.
func Keyword(word string) (string, bool) {
	word = strings.ToLower(word)
	word = cmp.Or(aliases[word], word)
	_, ok := kinds[word]
	return word, ok
}

// Usage describes the words after a keyword.
func Usage(keyword string) string { return kinds[keyword].usage }

// Parse reads one statement that is typed, keyword first.
func Parse(words []string) (*Statement, error) { return parse(words, true) }

func parse(words []string, typed bool) (*Statement, error) {
	p := &parser{Words: slices.Clone(words), kinds: kinds, typed: typed}
	keyword, ok := Keyword(p.Next())
	if !ok {
		return nil, unknown(keyword)
	}
	p.Keyword = keyword
	k := kinds[keyword]
	usage := fmt.Errorf("usage: %s %s", keyword, k.usage)
	if k.named {
		if p.Peek() == "" || p.AtPair() {
			return nil, usage
		}
		p.ID = strings.TrimSuffix(p.Next(), ":")
	}
	switch err := k.parse(p); {
	case errors.Is(err, errIncomplete):
		return nil, usage
	case err != nil:
		return nil, err
	case p.More():
		return nil, fmt.Errorf("%w; %w", p.Done(), usage)
	}
	if k := p.Constraint; k != nil && len(k.Sets()) == 0 && (k.Location == nil || len(k.Location.Rules) == 0) {
		options := model.Words(slices.DeleteFunc(slices.Clone(words), func(word string) bool { return strings.Index(word, "=") < 1 }))
		p.Notes = append(p.Notes, model.Twice(options.Pairs())...)
	}
	return &p.Statement, nil
}

func unknown(word string) error {
	hint := ""
	if near := nearest.Name(word, slices.Sorted(maps.Keys(kinds))); near != "" {
		hint = ": did you mean " + near + "?"
	}
	return fmt.Errorf("%q is not a crmsh statement that can be imported%s", secretive.Remark(word), hint)
}

// needs lists the objects that a statement refers to.
func (s *Statement) needs() []string {
	names := slices.Clone(s.Members)
	switch {
	case s.Resource != nil:
		names = append(names, s.Resource.Template)
	case s.Constraint != nil:
		names = model.Named(*s.Constraint)
		if l := s.Constraint.Location; l != nil {
			names = append(names, hclindex.NodeKey(l.Node))
		}
	case s.User != nil:
		names = s.User.Roles
	}
	for _, l := range s.Levels {
		names = append(append(names, l.Devices...), hclindex.NodeKey(l.Target))
	}
	return names
}

// Order returns the indices of statements so that each object is defined before it
// is used. Apart from that, the order stays.
func Order(list []*Statement) []int {
	defines := map[string]int{}
	for i, s := range slices.Backward(list) {
		if s.Node != nil {
			defines[hclindex.NodeKey(s.Node.Name)] = i
		} else if s.ID != "" {
			defines[s.ID] = i
		}
	}
	var order []int
	seen := make([]bool, len(list))
	var visit func(int)
	visit = func(i int) {
		if seen[i] {
			return
		}
		seen[i] = true
		for _, name := range list[i].needs() {
			if j, ok := defines[name]; ok {
				visit(j)
			}
		}
		order = append(order, i)
	}
	for i := range list {
		visit(i)
	}
	return order
}
