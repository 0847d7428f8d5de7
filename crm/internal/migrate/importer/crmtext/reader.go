package crmtext

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// Reader adds crmsh text to a cluster. Call [Reader.Resolve] after the last text.
type Reader struct {
	Cluster *model.Cluster

	// XML reads the element of an "xml" statement.
	XML func(text string, at policy.Pos) error

	// Changes counts the commands that have changed the cluster.
	Changes int

	level   string      // "resource" or "node" after a line with only that word
	waiting []reference // statements whose members may be defined later
}

type reference struct {
	*Statement
	at policy.Pos
}

// Read reads a text that begins at the given position.
func (r *Reader) Read(text string, start policy.Pos) error {
	c := r.Cluster
	all, complete := lines(text)
	defer func() { r.level = "" }()
	for i, l := range all {
		at := policy.Pos{File: start.File, Line: start.Line + l.number}
		c.At = at
		if i == len(all)-1 && !complete { // crmsh accepts this too
			c.Remark("", "this statement ends with a backslash, and no line follows: is the file truncated?", "")
		}
		if l.repair != "" {
			c.Remark("", l.repair, "")
		}
		if err := cmp.Or(r.line(strings.TrimSpace(l.text)), c.TooLarge()); err != nil {
			return model.ErrorAt(at, err)
		}
	}
	return nil
}

func (r *Reader) line(text string) error {
	c := r.Cluster
	if comment, ok := strings.CutPrefix(text, "#"); ok {
		c.Pending = append(c.Pending, comment)
		return nil
	}
	if element, ok := strings.CutPrefix(text, "xml "); ok {
		r.Changes++
		return r.XML(element, c.At)
	}
	words, comment, err := Split(text)
	if err != nil || len(words) == 0 {
		return err
	}
	if comment != "" {
		c.Pending = append(c.Pending, comment)
	}
	switch w := model.Words(words); {
	case len(w) == 1 && w.At("resource", "node"):
		r.level = words[0]
		return nil
	case w.At("configure", "up", "end", "cd", "back"):
		r.level = ""
	case r.level != "":
		words = slices.Insert(words, 0, r.level)
	}
	return r.Command(words)
}

// define adds the object of a statement.
func (r *Reader) define(s *Statement) error {
	c := r.Cluster
	defer func() {
		for _, note := range s.Notes {
			c.Remark(s.ID, note, "")
		}
	}()
	switch {
	case s.Resource != nil:
		return r.resource(s)
	case s.Op != nil:
		r.waiting = append(r.waiting, reference{s, c.At})
	case s.Constraint != nil:
		return r.constraint(*s.Constraint)
	case s.Node != nil:
		r.node(s)
	case s.Section != "":
		s.Notes = append(s.Notes, c.Set(s.Section, s.Set)...)
	case s.Alert != nil:
		c.Alerts = append(c.Alerts, *s.Alert)
	case s.Role != nil:
		c.Roles = append(c.Roles, *s.Role)
	case s.User != nil:
		c.Users = append(c.Users, *s.User)
	case s.Keyword == "tag":
		c.Config.Tags = append(c.Config.Tags, policy.Tag{ID: s.ID, Members: s.Members})
	}
	for _, l := range s.Levels {
		c.AddLevel(l)
	}
	if s.ID == "" {
		return nil
	}
	return c.Define(s.ID)
}

func (r *Reader) resource(s *Statement) error {
	c := r.Cluster
	for i, op := range s.Resource.Operations.List {
		if op.Name == "monitor" && op.Interval == "" {
			s.Resource.Operations.List[i].Interval = "0s"
			c.Remark(s.ID, "a monitor without an interval runs only once, as a probe; to monitor the resource regularly, write:", `op "monitor" { interval = "10s" }`)
		}
	}
	for _, name := range s.Valueless() {
		c.Remark(s.ID, "the parameter "+name+" has no value and therefore has no effect; remove it, or write:", name+` = "VALUE"`)
	}
	if len(s.Members) > 0 {
		r.waiting = append(r.waiting, reference{s, c.At})
	}
	_, err := c.AddResource(*s.Resource)
	return err
}

// Valueless lists the parameters of a resource that were given without a value.
func (s *Statement) Valueless() []string {
	var names []string
	for _, set := range s.Resource.Params {
		for _, p := range set.Pairs {
			if p.NoValue && p.IDRef == "" {
				names = append(names, p.Name)
			}
		}
	}
	return names
}

// constraint adds a constraint. A location with several rules becomes one location
// for each, as it does when it comes from a CIB.
func (r *Reader) constraint(k policy.Constraint) error {
	if k.Location == nil || len(k.Location.Rules) < 2 {
		return r.Cluster.AddConstraint(k)
	}
	for i, rule := range k.Location.Rules {
		l := *k.Location
		l.Rules = []policy.Rule{rule}
		if i > 0 {
			l.ID = r.Cluster.FreeID(l.ID, "rule", strconv.Itoa(i+1))
		}
		if err := r.Cluster.AddConstraint(policy.Constraint{Location: &l}); err != nil {
			return err
		}
	}
	return nil
}

func (r *Reader) node(s *Statement) {
	if s.Description != "" {
		r.Cluster.Pending = append(r.Cluster.Pending, " "+s.Description)
	}
	n := r.Cluster.Node(s.Node.Name)
	n.Type = cmp.Or(s.Node.Type, n.Type)
	merge := func(to *[]policy.NVSet, sets []policy.NVSet) {
		first := len(*to) == 0 // a later statement updates the node
		for _, set := range sets {
			if first || !model.Plain(set) || set.ID != "" {
				*to = append(*to, set)
				continue
			}
			for _, p := range set.Pairs {
				if old, ok := model.Value(*to, p.Name); ok && old != p.Value {
					s.Notes = append(s.Notes, model.Overruled(p.Name, p.Value, old))
				}
				model.Update(to, p)
			}
		}
	}
	merge(&n.Attributes, s.Node.Attributes)
	merge(&n.Utilization, s.Node.Utilization)
}

// Resolve puts members into the groups and clones that have been read so far.
func (r *Reader) Resolve() error {
	waiting, comments := r.waiting, r.Cluster.Pending
	r.waiting, r.Cluster.Pending = nil, nil
	for _, s := range waiting {
		for _, id := range s.Members {
			if err := r.attach(s.Statement, id); err != nil {
				return model.ErrorAt(s.at, fmt.Errorf("%s: %w", s.Keyword, err))
			}
		}
	}
	r.Cluster.Pending = comments
	return nil
}

func (r *Reader) attach(s *Statement, id string) error {
	member, err := r.Cluster.Resource(id)
	if err != nil {
		return err
	}
	if s.Op != nil {
		return member.AddOps(*s.Op)
	}
	parent, err := r.Cluster.Resource(s.ID)
	if err != nil {
		return err
	}
	return parent.Insert(len(parent.Members), member)
}
