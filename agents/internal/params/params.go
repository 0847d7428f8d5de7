// Package params parses a resource agent's parameters and collects all validation errors. Each error names
// the parameter, its value and the expected form. An invalid parameter takes its default value so that
// parsing can continue.
package params

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/nearest"
)

// Reader reads one set of parameters.
type Reader struct {
	Values   map[string]string
	Problems []agents.Problem
}

// Wrong notes a problem: "parameter NAME: " and the text.
func (r *Reader) Wrong(name, format string, args ...any) {
	r.Problems = append(r.Problems, agents.Problem{Parameter: name, Text: "parameter " + name + ": " + fmt.Sprintf(format, args...)})
}

// Missing notes that a required parameter is not there.
func (r *Reader) Missing(name, hint string) {
	r.Problems = append(r.Problems, agents.Problem{Parameter: name, Text: "parameter " + name + " is missing: " + hint})
}

// Bool reads a truth value, in the words that a configuration takes.
func (r *Reader) Bool(name string, fallback bool) bool {
	text := r.Values[name]
	switch strings.ToLower(text) {
	case "":
		return fallback
	case "true", "yes", "on", "y", "1":
		return true
	case "false", "no", "off", "n", "0":
		return false
	}
	r.Wrong(name, "%q is neither true nor false", text)
	return fallback
}

// Word reads one of a few words; the first is the default.
func (r *Reader) Word(name string, words ...string) string {
	text := r.Values[name]
	if text == "" {
		return words[0]
	}
	for _, w := range words {
		if text == w {
			return w
		}
	}
	r.Wrong(name, "%q must be one of %s%s", text, strings.Join(words, ", "), Meant(text, words))
	return words[0]
}

// Path reads an absolute path that can stand between single quotes on one line.
func (r *Reader) Path(name, fallback string) string {
	text := r.Values[name]
	if text == "" {
		return fallback
	}
	if !filepath.IsAbs(text) || strings.ContainsAny(text, "\x00\n\r'") {
		r.Wrong(name, "%q is not an absolute path", text)
		return fallback
	}
	return filepath.Clean(text)
}

// PortNumber reads the number of a port.
func (r *Reader) PortNumber(name, fallback string) string {
	text := r.Values[name]
	if n, err := strconv.ParseUint(text, 10, 16); err == nil && n > 0 {
		return text
	}
	if text != "" {
		r.Wrong(name, "%q is not a port from 1 to 65535", text)
	}
	return fallback
}

// Duration reads a length of time that is not negative, as a configuration
// takes it: "10" (seconds), "1.5s", "500ms", "5min", "1h30m", "PT10S".
func (r *Reader) Duration(name string, fallback time.Duration) time.Duration {
	text := r.Values[name]
	if text == "" {
		return fallback
	}
	d, err := duration(text)
	if err != nil || d < 0 {
		r.Wrong(name, "%q is not a duration such as 10s", text)
		return fallback
	}
	return d
}

// units are those that a configuration has beside Go's.
var units = strings.NewReplacer("msec", "ms", "usec", "us", "sec", "s", "min", "m", "hr", "h")

func duration(text string) (time.Duration, error) {
	text, _ = strings.CutPrefix(strings.TrimSpace(text), "PT")
	number := strings.TrimRight(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ ")
	unit := units.Replace(strings.ToLower(strings.TrimSpace(text[len(number):])))
	unit = cmp.Or(unit, "s")
	return time.ParseDuration(strings.ToLower(number) + unit)
}

// Meant is "; did you mean X?" when one of the words is close, else "".
func Meant(text string, words []string) string {
	if near := nearest.Name(text, words); near != "" {
		return fmt.Sprintf("; did you mean %q?", near)
	}
	return ""
}
