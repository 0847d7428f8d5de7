package agent

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/program"
)

// Hide replaces secret values in a text that is shown: as they are, as part of an
// address, line by line, and where the text was cut in the middle of one.
func Hide(values []string, text string) string { return secrets(values).hide(text) }

// secrets are values to hide.
type secrets []string

// hide replaces every secret in text. A secret of one or two characters would
// tear the text to pieces, so the whole text goes instead.
func (s secrets) hide(text string) string {
	const hidden = "***"
	cut, isCut := strings.CutSuffix(text, "…")
	for _, value := range s.forms() {
		if len(value) < 3 && strings.Contains(text, value) {
			return "(not shown: it holds a secret)"
		}
		cut = strings.ReplaceAll(cut, value, hidden)
		for n := len(value) - 1; isCut && n >= 3; n-- {
			if head, ok := strings.CutSuffix(cut, value[:n]); ok {
				cut = head + hidden
				break
			}
		}
	}
	if isCut {
		cut += "…"
	}
	return cut
}

// forms are the ways in which a program may print the secrets, longest first, so
// that one that holds another is hidden whole.
func (s secrets) forms() []string {
	var all []string
	for _, value := range s {
		all = append(all, value, url.QueryEscape(value), url.PathEscape(value))
		all = append(all, innerValues(value)...)
		if lines := strings.Split(value, "\n"); len(lines) > 1 { // a key: programs show its lines
			for _, line := range lines {
				if line = strings.TrimSpace(line); len(line) >= 8 {
					all = append(all, line)
				}
			}
		}
	}
	all = slices.DeleteFunc(all, func(v string) bool { return v == "" })
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	return slices.Compact(all)
}

// innerValues are the words of a secret, and the passwords in one that is a list of settings or an
// address, such as "PW=abc" or "postgres://app:abc@db/". A program prints those on their own. Very
// short values are passed over: hiding each "1" or "on" would hide the whole text.
func innerValues(secret string) []string {
	var values []string
	words, err := program.Words(secret)
	if err != nil {
		words = strings.Fields(secret)
	}
	for _, word := range words {
		if u, err := url.Parse(word); err == nil {
			password, _ := u.User.Password()
			values = append(values, password)
		}
		for _, setting := range append(strings.FieldsFunc(word, func(r rune) bool { return strings.ContainsRune(",;&", r) }), word) {
			_, value, _ := strings.Cut(setting, "=")
			values = append(values, setting, value)
		}
	}
	return slices.DeleteFunc(values, func(v string) bool { return len(v) < 4 })
}
