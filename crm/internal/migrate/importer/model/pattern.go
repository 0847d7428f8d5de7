package model

import (
	"regexp"
	"sync"
)

// Pattern returns a regular expression that is compiled on first use. The importer
// is linked into every crm command, and must not slow down their start.
func Pattern(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}
