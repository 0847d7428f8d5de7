// Package limits defines the size limits of a whole configuration, which the validate, import and apply
// commands share.
//
// Package config enforces the limits of individual documents and blocks.
package limits

import (
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// What a cluster may be asked to bear: docs/reference/limits.md and docs/dev/scale.md have the figures behind it.
const (
	maxDocuments = 1000
	maxResources = 10000

	// MaxRequest is the size of one request of the API, which carries all documents.
	MaxRequest = 8 << 20
)

// Title heads the findings of this package.
const Title = "Configuration too large"

// Size is what the limits count.
type Size struct {
	Documents int
	Bytes     int // of the documents in a request
	Nodes     int
	Resources int // groups, clones and what is in them included
}

// Of counts a configuration that has so many documents. It accepts nil.
func Of(c *policy.Config, documents int) Size {
	if c == nil {
		return Size{Documents: documents}
	}
	return Size{Documents: documents, Nodes: len(c.Nodes), Resources: count(c.Resources)}
}

func count(list []policy.Resource) int {
	n := len(list)
	for i := range list {
		n += count(list[i].Children)
	}
	return n
}

// Excess refuses what passes a limit. The configuration in force may be larger: then it may be
// changed as long as it does not grow.
func (s Size) Excess(inForce Size) (out finding.List) {
	for _, l := range []struct {
		has, had, most int
		what, remedy   string
	}{
		{s.Documents, inForce.Documents, maxDocuments, "documents", "merge some of the documents"},
		{s.Bytes, inForce.Bytes, MaxRequest, "bytes in a request", "shorten the configuration with for_each or templates"},
		{s.Nodes, inForce.Nodes, core.MemberLimit, "nodes", "divide them among several clusters"},
		{s.Resources, inForce.Resources, maxResources, "resources", "divide them among several clusters"},
	} {
		if l.has > max(l.most, l.had) {
			out = append(out, finding.New(syntax.TooLarge, finding.Refuse, "the configuration has %d %s; at most %d are allowed: %s", l.has, l.what, l.most, l.remedy))
		}
	}
	return out
}
