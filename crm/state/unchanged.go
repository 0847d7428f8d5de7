package state

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"
)

// AsksForState reports whether a command asks that something be so, and not for an act such as a restart.
// Only then can [State.Unchanged] be true.
func (c *Command) AsksForState() bool {
	for k := range c.parts {
		return k.asksForState() && (c.Cleanup == nil || !c.Cleanup.Forget)
	}
	return false
}

// Unchanged reports whether a command would leave the state as it is, but for authors and times.
func (s *State) Unchanged(c Command, now time.Time) bool {
	c.At = now.UnixMilli()
	after := func() *State {
		data, err := c.Encode()
		if err != nil {
			return nil
		}
		next, out := Apply(s, Entry{Index: s.Index + 1, Term: s.Term, Data: data})
		if out.Refused != nil {
			return nil
		}
		return next
	}
	saved := func(from *State) *State {
		out := &State{}
		for part := range backupParts {
			part.save(from, out)
		}
		return out
	}
	for k, v := range c.parts {
		return k.isSo(v.Interface(), comparison{s, now, after, saved})
	}
	return false
}

// comparison is what a row's unchanged may look at.
type comparison struct {
	before *State
	now    time.Time
	after  func() *State       // nil if the command would be refused
	saved  func(*State) *State // only the objects of rows with a backup
}

// configInForce ignores base and comment. The same text may mean more after an upgrade, so its decoded form counts too.
func configInForce(c *SetConfig, x comparison) bool {
	byName := func(docs []Document) []Document {
		return slices.SortedStableFunc(slices.Values(docs), func(a, b Document) int { return strings.Compare(a.Name, b.Name) })
	}
	is := &x.before.Config
	return len(c.Secrets) == 0 && slices.Equal(byName(is.Documents), byName(c.Documents)) && (is.Version == 0 || sameJSON(is.Policy, c.Policy) && sameJSON(is.Cluster, c.Cluster) && sameJobs(c, x.before) && sameFiles(c, x.before))
}

func sameAsBackup(r *RestoreBackup, x comparison) bool {
	return configInForce(&r.Config, x) && sameSettings(r, x)
}

func sameDraft(d *SetDraft, x comparison) bool {
	is, exists := x.before.Drafts[d.Name]
	return exists && d.Seen != 0 && !d.Delete && slices.Equal(is.Base, d.Base) && slices.Equal(is.Documents, d.Documents)
}

// sameRule is false for a rule with a lifetime, which gets a later end each time.
func sameRule(r *ManualRule, x comparison) bool {
	return r.Expires == 0 && slices.ContainsFunc(x.before.Settings.Rules, func(is ManualRule) bool {
		return is.ID == r.ID && is.Resource == r.Resource && is.Node == r.Node && is.Score == r.Score && is.Expires == 0
	})
}

func sameMove(m *Move, x comparison) bool {
	is := x.before.Settings.Moves[m.Resource]
	return is.Node == m.Node && !is.Returns && is.Until > x.now.Unix()
}

// sameSettings compares what operators and agents have set, and what backups keep of other objects.
func sameSettings[T any](_ *T, x comparison) bool {
	a, b := x.before, x.after()
	sameNode := func(m, n *Node) bool {
		return m == n || maps.Equal(m.Attributes, n.Attributes) && maps.Equal(m.Lasting, n.Lasting) && maps.Equal(m.Provides, n.Provides)
	}
	return b != nil && sameJSON(a.Settings, b.Settings) && maps.Equal(a.Attributes, b.Attributes) && sameJSON(a.Needs, b.Needs) &&
		len(a.FenceLog) == len(b.FenceLog) && maps.EqualFunc(a.Nodes, b.Nodes, sameNode) && sameJSON(x.saved(a), x.saved(b))
}

// nothingToClean compares the pointers of histories: a cleanup replaces each one that it changes.
func nothingToClean(c *Cleanup, x comparison) bool {
	a, b := x.before, x.after()
	sameNode := func(m, n *Node) bool {
		return maps.Equal(m.History, n.History) && maps.Equal(m.Failures, n.Failures) && maps.Equal(m.Flaps, n.Flaps)
	}
	return !c.Forget && b != nil && sameJSON(a.FencedFor, b.FencedFor) && maps.EqualFunc(a.Nodes, b.Nodes, sameNode)
}

// sameJSON compares values as the log carries them, where nil and empty are the same.
func sameJSON(a, b any) bool {
	first, errFirst := json.Marshal(a)
	second, errSecond := json.Marshal(b)
	return errFirst == nil && errSecond == nil && bytes.Equal(first, second)
}
