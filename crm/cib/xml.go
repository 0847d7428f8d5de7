package cib

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// Limits of what is read, far above any real cluster's document.
const (
	// MaxSize is the largest accepted document in bytes: 256 MiB.
	MaxSize = 256 << 20

	// MaxDepth is the deepest accepted nesting of elements. A CIB needs about
	// ten; only nested rules go deeper.
	MaxDepth = 100

	// MaxValue is the longest accepted attribute in bytes, and MaxID the longest
	// accepted name of an object: names are shown again and again.
	MaxValue = 256 << 10
	MaxID    = 4 << 10
)

func longest(attribute string) int {
	if attribute == "id" || attribute == "uname" {
		return MaxID
	}
	return MaxValue
}

// element is one XML element. Text is dropped: a CIB keeps everything in
// attributes.
type element struct {
	name     string
	attrs    []attribute
	children []*element
	line     int
}

type attribute struct{ name, value string }

// attr is the value of an attribute, or "".
func (e *element) attr(name string) string {
	value, _ := e.lookup(name)
	return value
}

// lookup is the value of an attribute and whether it exists.
func (e *element) lookup(name string) (string, bool) {
	for i := range e.attrs {
		if e.attrs[i].name == name {
			return e.attrs[i].value, true
		}
	}
	return "", false
}

// optional is nil for an absent attribute.
func (e *element) optional(name string) *string {
	if value, ok := e.lookup(name); ok {
		return &value
	}
	return nil
}

// pairs are the attributes in document order, without those named.
func (e *element) pairs(without ...string) []policy.Pair {
	var out []policy.Pair
	for _, a := range e.attrs {
		if !slices.Contains(without, a.name) {
			out = append(out, policy.Pair{Name: a.name, Value: a.value})
		}
	}
	return out
}

// all lists the children of that name.
func (e *element) all(name string) []*element {
	return lists.Filter(e.children, func(c *element) bool { return c.name == name })
}

// child is the first child of that name, or nil.
func (e *element) child(name string) *element {
	for _, c := range e.children {
		if c.name == name {
			return c
		}
	}
	return nil
}

// parse reads one document of at most limit bytes, not counting compression, and
// returns its root element.
func parse(r io.Reader, file string, limit int64) (*element, error) {
	r, err := plain(r, file)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(r, limit+1))
	switch {
	case int64(len(text)) > limit:
		return nil, fmt.Errorf("%s: larger than %d MiB: the file is too large to be a CIB", file, limit>>20)
	case err != nil:
		return nil, fmt.Errorf("%s:%d: %w", file, 1+bytes.Count(text, []byte("\n")), err)
	}
	return decode(bytes.TrimPrefix(text, []byte("\ufeff")), file)
}
