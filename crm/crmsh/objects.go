package crmsh

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// section sets cluster options or defaults. A set with a rule or score gets a block
// of its own.
func (l *line) section() (err error) {
	if model.Plain(l.Set) {
		l.set, err = model.SetInSection(l.set, l.Section, l.Set.Pairs)
		return err
	}
	b := newBlock("options")
	if of, ok := strings.CutPrefix(l.Section, "defaults "); ok {
		b = newBlock("defaults", of)
	}
	b.fill(l.Set)
	return l.add(b)
}

// node adds a node block. If the node has one, its other attributes and its address stay.
func (l *line) node() (err error) {
	n := l.Node
	if l.Description != "" {
		return fmt.Errorf("nodes do not support a description; to store it as an attribute, write: node %s attributes description=%q", n.Name, l.Description)
	}
	if n.Type == "remote" {
		n.Type, n.Kind = "", policy.KindRemote
	}
	if !l.exists(n.Name) {
		b := newBlock("node", n.Name)
		b.optional("type", n.Type)
		b.optional("kind", n.Kind)
		b.sets("attributes", n.Attributes)
		b.sets("utilization", n.Utilization)
		return l.add(b)
	}
	if n.Type != "" {
		if l.set, err = config.SetArgument(l.set, n.Name, "type", n.Type); err != nil {
			return err
		}
	}
	l.set, err = model.SetInNode(l.set, *n)
	return err
}

func (l *line) tag() error {
	b := newBlock("tag", l.ID)
	b.raw("members", references(l.Members))
	return l.add(b)
}

func (l *line) alert() error { return l.encode(&config.Decoded{Alerts: []config.Alert{*l.Alert}}) }

func (l *line) role() error { return l.encode(&config.Decoded{Roles: []config.ACLRole{*l.Role}}) }

func (l *line) encode(d *config.Decoded) (err error) {
	l.set, err = config.AddBlock(l.set, "", string(config.Encode(d, "").Text))
	return err
}

func (l *line) subject() error {
	b := newBlock("acl_user", l.ID)
	if l.User.Group {
		b = newBlock("acl_group", l.ID)
	}
	b.raw("roles", references(l.User.Roles))
	return l.add(b)
}

// topology adds one block for each target.
func (l *line) topology() error {
	var blocks []*block
	for _, level := range l.Levels {
		if level.Index == 1 {
			b := newBlock("fence_topology", topologyName(level))
			b.name("target", level.Target, "")
			b.optional("target-pattern", level.TargetPattern, "target-attribute", level.TargetAttribute, "target-value", level.TargetValue)
			blocks = append(blocks, b)
		}
		inner := newBlock("level", strconv.Itoa(level.Index))
		inner.raw("devices", references(level.Devices))
		blocks[len(blocks)-1].inner(inner)
	}
	for _, b := range blocks {
		if err := l.add(b); err != nil {
			return err
		}
	}
	return nil
}

func topologyName(l policy.FenceLevel) string {
	target := l.Target
	if l.TargetAttribute != "" {
		target = "attr" + l.TargetAttribute + l.TargetValue
	} else if l.TargetPattern != "" && l.TargetPattern != ".*" {
		target = "pattern" + l.TargetPattern
	}
	var b strings.Builder
	for _, c := range target {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' {
			b.WriteRune(c)
		}
	}
	if b.Len() == 0 {
		return "topology-all"
	}
	return "topology-" + b.String()
}
