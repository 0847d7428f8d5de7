package config

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Document is one configuration file: a name such as "nginx.hcl" and the text
// as its author wrote it. The cluster stores documents as they are, comments
// included.
type Document struct {
	Name string `json:"name"`
	Text []byte `json:"text"`
}

// Set is the whole configuration of a cluster: its documents. The order of the
// names is the order of reading, which decides ties between constraints.
type Set struct {
	Documents []Document `json:"documents"`
}

// NewSet makes a set of the documents, sorted by name. It normalizes line endings;
// texts that need no change are shared, not copied.
func NewSet(docs ...Document) Set {
	s := Set{Documents: slices.Clone(docs)}
	for i, doc := range docs {
		s.Documents[i].Text = normalizeLines(doc.Text)
	}
	slices.SortStableFunc(s.Documents, func(a, b Document) int { return cmp.Compare(a.Name, b.Name) })
	return s
}

// Document finds a document by name.
func (s Set) Document(name string) (Document, bool) {
	return lists.Find(s.Documents, func(d Document) bool { return d.Name == name })
}

// With is the set with one document added or replaced. The receiver stays as
// it was.
func (s Set) With(doc Document) Set { return NewSet(append(s.Without(doc.Name).Documents, doc)...) }

// Without is the set less the named document.
func (s Set) Without(name string) Set {
	return NewSet(lists.Filter(s.Documents, func(d Document) bool { return d.Name != name })...)
}
