package plain

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
)

// OneLine is Line for a text of any length.
func OneLine(text string) string { return strings.TrimSpace(Part(text)) }

// Part is OneLine for a part of a line: blanks around it stay.
func Part(text string) string { return without(text, "") }

// Text makes a text of several lines safe to show: its line ends, tabs and
// indentation stay.
func Text(text string) string { return without(strings.ReplaceAll(text, "\r\n", "\n"), "\n\t") }

// without makes blanks of what cannot be printed, except of what is kept.
func without(text, kept string) string {
	if isPlain(text) {
		return text
	}
	text = strings.ToValidUTF8(text, "?")
	if strings.ContainsAny(text, "\x1b\u009b") {
		text = sequences().ReplaceAllString(text, "")
	}
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) && !strings.ContainsRune(kept, r) {
			return ' '
		}
		return r
	}, text)
}

// isPlain is the usual case: visible ASCII and blanks.
func isPlain(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			return false
		}
	}
	return true
}

// Values makes every text that a value holds one line, in place. value is a
// pointer, a slice or a map; values of the types in except stay as they are.
func Values(value any, except ...reflect.Type) {
	c := cleaner{except: except}
	c.clean(reflect.ValueOf(value))
}

type cleaner struct{ except []reflect.Type }

// clean changes v, if it can, and what it refers to.
func (c cleaner) clean(v reflect.Value) {
	if !v.IsValid() || slices.Contains(c.except, v.Type()) {
		return
	}
	switch v.Kind() {
	case reflect.String:
		if v.CanSet() {
			v.SetString(OneLine(v.String()))
		}
	case reflect.Pointer:
		c.clean(v.Elem())
	case reflect.Interface:
		if !v.IsNil() && v.CanSet() {
			inside := settable(v.Elem())
			c.clean(inside)
			v.Set(inside)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				c.clean(v.Field(i))
			}
		}
	case reflect.Slice, reflect.Array:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return
		}
		for i := range v.Len() {
			c.clean(v.Index(i))
		}
	case reflect.Map:
		c.entries(v)
	}
}

// entries cleans a map, whose keys and values cannot be changed in place.
func (c cleaner) entries(m reflect.Value) {
	for _, key := range m.MapKeys() {
		value := settable(m.MapIndex(key))
		c.clean(value)
		name := settable(key)
		c.clean(name)
		m.SetMapIndex(key, reflect.Value{})
		m.SetMapIndex(name, value)
	}
}

func settable(v reflect.Value) reflect.Value {
	out := reflect.New(v.Type()).Elem()
	out.Set(v)
	return out
}

// sequences are a terminal's control sequences (ECMA-48): strings with their
// end, such as a window's title; control sequences, such as colours; and those
// of two characters. Of a string without an end only the beginning goes: what
// follows may be meant to be read.
var sequences = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile("\x1b[\\]PX^_][^\x07\x1b\n]*(?:\x07|\x1b\\\\)" +
		"|(?:\x1b\\[|\u009b)[0-?]*[ -/]*[@-~]" +
		"|\x1b[ -/]*[0-~]")
})

// Line makes one printable line of at most so many bytes. Control sequences are
// left out, other characters that cannot be printed become blanks.
func Line(text string, most int) string {
	text = OneLine(text)
	if len(text) > most {
		const more = "…"
		text = strings.ToValidUTF8(text[:max(most-len(more), 0)], "") + more
	}
	return text
}
