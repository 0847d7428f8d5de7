// Package secretref tells a reference to a secret from text, in the values of a
// decoded configuration.
//
// A parameter's value is one string: in the replicated configuration, in the
// orders that executors and fence devices get, in a Pacemaker CIB and in crmsh's
// lines. secret("db") is there as
//
//	secret:db
//
// which every released version reads as a reference. A user's text that happens
// to look the same is written with a mark that no name of a secret can contain:
//
//	secret:text=secret:db
//
// All other text stands as it is. A member that runs an older version looks for
// a secret with the marked text as its name, finds none and refuses: it never
// puts a secret where text belongs.
package secretref

import "strings"

const (
	prefix = "secret:"
	marked = prefix + "text="
)

// Ref is the value that stands for the secret of that name.
func Ref(name string) string { return prefix + name }

// Text is the value that stands for a text: Parse gives back that very text.
func Text(s string) string {
	if text, _, isRef := Parse(s); isRef || text != s {
		return marked + s
	}
	return s
}

// Parse reads a value: it is either a reference to the secret called name, or
// text.
func Parse(value string) (text, name string, isRef bool) {
	if text, ok := strings.CutPrefix(value, marked); ok {
		return text, "", false
	}
	if name, ok := strings.CutPrefix(value, prefix); ok && isName(name) {
		return "", name, true
	}
	return value, "", false
}

// isName says whether a secret can have that name. The configuration language
// allows no others, so a reference of any released version passes.
func isName(s string) bool {
	for i, c := range []byte(s) {
		letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_'
		other := c >= '0' && c <= '9' || c == '-' || c == '.'
		if !letter && (i == 0 || !other) {
			return false
		}
	}
	return s != ""
}
