// Package linediff formats the line-by-line differences between two texts.
package linediff

import (
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Unified has the hunks of a unified diff, fit for a terminal. It is "" for equal texts.
func Unified(old, next string) string {
	const heading = 3 // lines that name the two texts
	parts := strings.SplitN(string(diff.Diff("", []byte(old), "", []byte(next))), "\n", heading+1)
	return plain.Text(parts[len(parts)-1])
}
