package crmtext

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// passive are the commands that leave the configuration as it is, by level.
var passive = map[string][]string{
	"": {
		"commit", "verify", "show", "status", "end", "up", "cd", "back", "quit", "exit", "bye", "help", "save", "ptest", "simulate", "refresh", "ls",
		"cib", "ra", "options", "history", "report", "cluster", "corosync", "get_property", "schema", "upgrade", "graph",
	},
	"resource": {"status", "show", "list", "locate", "cleanup", "refresh", "reprobe", "restart", "failcount", "scores", "constraints", "trace", "untrace"},
	"node":     {"status", "show", "list", "fence", "clearstate"},
}

// changing are the commands that act on objects which are already defined.
var changing = []string{"resource", "delete", "modgroup", "erase", "load", "edit", "maintenance"}

// Begins reports whether a crmsh text can begin with the word.
func Begins(word string) bool {
	_, ok := Keyword(word)
	return ok || slices.Contains([]string{"configure", "cib", "xml", "erase"}, word)
}

func isPassive(w model.Words) bool {
	return !w.More() || w.At(passive[""]...) || len(w) > 1 && slices.Contains(passive[w[0]], w[1])
}

// Changes reports whether the words after "crm" may change a configuration.
func Changes(w model.Words) bool {
	for strings.HasPrefix(w.Peek(), "-") {
		if w.Next() == "-f" {
			return true
		}
	}
	if w.Take("configure", "config", "conf") {
		return !w.More() || !isPassive(w)
	}
	return len(w) > 1 && w.At("resource", "node", "maintenance") && !isPassive(w)
}

// Command reads the words of one command, with or without "configure" before them.
func (r *Reader) Command(w model.Words) error {
	w.Take("configure", "config", "conf")
	if isPassive(w) {
		return nil
	}
	r.Changes++
	first := w.Peek()
	operates := first == "node" && len(w) > 1 && slices.Contains([]string{"standby", "online", "maintenance", "ready", "attribute", "utilization"}, w[1])
	if operates || w.At(changing...) {
		if err := r.Resolve(); err != nil {
			return err
		}
		return r.change(w)
	}
	s, err := parse(w, false)
	if _, known := Keyword(first); err != nil && known {
		return fmt.Errorf("%s: %w", first, err)
	} else if err != nil {
		return err
	}
	return r.define(s)
}

// change carries out a command that changes objects which are defined already.
func (r *Reader) change(w model.Words) error {
	c := r.Cluster
	typed := secretive.Command(w)
	switch verb := strings.ToLower(w.Next()); {
	case verb == "delete":
		w.Take("--force")
		for _, id := range w {
			c.Delete(id)
		}
	case verb == "erase":
		if len(c.Resources()) > 0 {
			return errors.New("erase discards the lines before it: remove either those lines or the erase command")
		}
	case verb == "modgroup":
		return r.modgroup(w)
	case verb == "load" || verb == "edit":
		c.Remark("", "'"+typed+"' is left out, because its text is not in this file; import that text too:", "crm import "+c.At.File+" FILE")
	case verb == "resource" && w.Take("start"):
		return c.Enable(w)
	case verb == "resource" && w.Take("stop"):
		return c.SetMeta(w, "target-role", "Stopped")
	case verb == "resource" && w.Take("manage"):
		return c.SetMeta(w, "is-managed", "")
	case verb == "resource" && w.Take("unmanage"):
		return c.SetMeta(w, "is-managed", "false")
	case w.At("param", "meta", "utilization", "attribute"):
		return r.setValue(verb, w)
	default:
		c.Remark("", "this command acts on a running cluster, and is left out; if you still need its effect, run:", "crm "+typed)
	}
	return nil
}

func (r *Reader) modgroup(w model.Words) error {
	group, err := r.Cluster.Resource(w.Next())
	switch {
	case err != nil:
		return err
	case len(w) == 2 && w.Take("remove"):
		return r.Cluster.Release(group, w.Next())
	case (len(w) == 2 || len(w) == 4 && (w[2] == "before" || w[2] == "after")) && w.Take("add"):
		return r.Cluster.Place(group, w.Next(), w.Next(), w.Next())
	}
	return errors.New("usage: modgroup ID add RESOURCE [before|after RESOURCE] | remove RESOURCE")
}

// setValue reads "param web set port 80" and its like, for a resource or node.
func (r *Reader) setValue(level string, w model.Words) error {
	kind, id, verb := w.Next(), w.Next(), w.Next()
	if verb == "show" {
		return nil
	}
	var sets map[string]*[]policy.NVSet
	if level == "node" {
		n := r.Cluster.Node(id)
		sets = map[string]*[]policy.NVSet{"attribute": &n.Attributes, "utilization": &n.Utilization}
	} else {
		found, err := r.Cluster.Resource(id)
		if err != nil {
			return err
		}
		sets = map[string]*[]policy.NVSet{"param": &found.Params, "meta": &found.Meta, "utilization": &found.Utilization}
	}
	if complete := verb == "set" && len(w) == 2 || verb == "delete" && len(w) == 1; !complete || sets[kind] == nil {
		return fmt.Errorf("usage: %s %s ID set NAME VALUE | delete NAME", level, kind)
	}
	model.Update(sets[kind], policy.Pair{Name: w.Next(), Value: w.Next()})
	return nil
}
