// Package secretref distinguishes references to secrets from literal text in decoded configuration values.
//
// A parameter's value is a plain string everywhere: in the replicated configuration, in requests to agents
// and fence devices, and in Pacemaker's formats. The expression secret("db") is encoded as
//
//	secret:db
//
// which every released version reads as a reference. Literal text that looks like a reference is escaped with
// a marker that is invalid in secret names:
//
//	secret:text=secret:db
//
// All other text is unchanged. An older member treats escaped text as the name of a missing secret and
// reports an error, so it never substitutes a secret for literal text.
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
	if name, ok := strings.CutPrefix(value, prefix); ok && IsName(name) {
		return "", name, true
	}
	return value, "", false
}

// IsName reports whether a secret or another configured object can have a name. The configuration language
// allows no others, so a reference of any released version passes.
func IsName(s string) bool {
	for i, c := range []byte(s) {
		letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_'
		other := c >= '0' && c <= '9' || c == '-' || c == '.'
		if !letter && (i == 0 || !other) {
			return false
		}
	}
	return s != ""
}
