package finding

import (
	"slices"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// List is the findings on one change or one cluster.
type List []Finding

// Weigh gives the findings on a change their final levels. A refusal becomes a warning if the cluster had
// the same finding before, so that a cluster with a fault still takes changes. Force lifts [NeedsForce].
func Weigh(before, after []Finding, force bool) List {
	had := make(map[Finding]bool, len(before))
	for _, f := range before {
		had[f.key()] = true
	}
	out := slices.Clone(after)
	for i, f := range out {
		if f.Level.Refuses() && had[f.key()] || f.Level == NeedsForce && force {
			out[i].Level = Warn
		}
	}
	return out
}

// key is equal for findings of the same code on the same subject.
func (f Finding) key() Finding {
	return Finding{Code: f.Code, Resource: f.Resource, Node: f.Node, Object: f.Object}
}

// Refusals are the findings that keep the change from being made.
func (l List) Refusals() List { return l.where(func(f Finding) bool { return f.Level.Refuses() }) }

// At are the findings of these levels.
func (l List) At(levels ...Level) List {
	return l.where(func(f Finding) bool { return slices.Contains(levels, f.Level) })
}

// Of are the findings with these codes.
func (l List) Of(codes ...Code) List {
	return l.where(func(f Finding) bool { return slices.Contains(codes, f.Code) })
}

// Has reports whether a finding has one of these codes.
func (l List) Has(codes ...Code) bool { return len(l.Of(codes...)) > 0 }

// Texts are the findings' sentences.
func (l List) Texts() []string {
	return lists.Map(l, func(f Finding) string { return f.Text })
}

func (l List) where(keep func(Finding) bool) List {
	return lists.Filter(l, keep)
}
