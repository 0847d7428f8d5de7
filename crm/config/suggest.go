package config

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// didYouMean is the sentence of a suggestion with its leading blank, or "".
func didYouMean(given string, known []string) string {
	if s := nearest.Name(given, known); s != "" {
		return fmt.Sprintf(" Did you mean %q?", s)
	}
	return ""
}

// listed writes names as "a, b, c", cut when there are many.
func listed(names []string) string { return plain.Few(names, 12) }
