package delivery

import (
	"bytes"
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// Bounds on the removed lines that a plan shows.
const (
	shownLines = 8
	shownWidth = 80
)

// Removed describes the lines of the existing file that a block would remove, or returns "".
//
// Invariant: plans end up in logs and reviews, so the lines of a file that may hold secrets are only counted.
func (n Node) Removed(ctx context.Context, spec file.Spec, facts file.Facts) string {
	d, err := n.disk(ctx, spec, facts)
	if err != nil {
		return ""
	}
	old, access, err := d.read()
	if err != nil || len(old) > file.MaxSize || bytes.Contains(old, []byte{0}) {
		return ""
	}
	before, after := activeLines(old), slices.Sorted(slices.Values(activeLines(d.content)))
	var removed []string
	for _, line := range before {
		if _, kept := slices.BinarySearch(after, line); !kept {
			removed = append(removed, strconv.Quote(plain.Line(line, shownWidth)))
		}
	}
	// Packages restrict pg_hba.conf, but any secret in it is a named option.
	public := access.Mode&0o004 != 0 || filepath.Base(spec.Path) == "pg_hba.conf"
	managed := n.record(spec.Path).Placed != "" // an earlier version may have used secret()
	switch count := plain.Count(len(removed), "line"); {
	case len(removed) == 0:
		return ""
	case !public || managed || len(spec.Secrets) > 0 || slices.ContainsFunc(before, mayHoldSecret):
		return count + " (not shown: the file may hold secrets)"
	default:
		return count + ": " + plain.Few(removed, shownLines)
	}
}

// activeLines returns the lines that are neither blank nor comments, with normalized spacing.
func activeLines(content []byte) (out []string) {
	for line := range strings.Lines(string(content)) {
		if words := strings.Fields(line); len(words) > 0 && words[0][0] != '#' {
			out = append(out, strings.Join(words, " "))
		}
	}
	return out
}

func mayHoldSecret(line string) bool {
	return secretive.Value(line) || slices.ContainsFunc(strings.Fields(strings.ToLower(line)), func(word string) bool {
		return secretive.Name(word) || strings.Contains(word, "key") || strings.Contains(word, "auth")
	})
}
