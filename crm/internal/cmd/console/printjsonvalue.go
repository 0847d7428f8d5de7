package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

func (p *jsonPrinter) value(v reflect.Value, t *jsonType) {
	switch kind := v.Kind(); {
	case t.foreign:
		p.foreign(v)
	case kind == reflect.String:
		p.quoted(v.String())
	case kind == reflect.Bool:
		p.text = strconv.AppendBool(p.text, v.Bool())
	case kind == reflect.Struct:
		p.fields(v, t)
	case v.CanInt():
		p.text = strconv.AppendInt(p.text, v.Int(), 10)
	case v.IsNil() && kind == reflect.Pointer:
		p.add("null")
	case kind == reflect.Pointer:
		p.value(v.Elem(), t.elem)
	case kind == reflect.Map:
		p.words(v.Interface().(map[string]string))
	default:
		p.list(v, t)
	}
}

func (p *jsonPrinter) fields(v reflect.Value, t *jsonType) {
	p.add("{")
	none := p.members(v, t, true)
	p.close('}', none)
}

// members writes the fields of a struct; none says that the object has none yet.
func (p *jsonPrinter) members(v reflect.Value, t *jsonType, none bool) bool {
	for i := range t.fields {
		f := &t.fields[i]
		x := v.Field(f.index)
		if f.embedded {
			if x = reflect.Indirect(x); x.IsValid() {
				none = p.members(x, f.jsonType, none)
			}
			continue
		}
		if f.omitEmpty && isEmpty(x) || f.omitZero && isZero(x, f.ownZero) {
			continue
		}
		p.next(none)
		none = false
		p.add(f.head)
		p.value(x, f.jsonType)
		if f.alias != "" {
			p.next(false)
			p.add(f.alias)
			p.value(x, f.jsonType)
		}
	}
	return none
}

func (p *jsonPrinter) list(v reflect.Value, t *jsonType) {
	p.add("[")
	for i := range v.Len() {
		p.next(i == 0)
		p.value(v.Index(i), t.elem)
	}
	p.close(']', v.Len() == 0)
}

func (p *jsonPrinter) words(m map[string]string) {
	p.add("{")
	p.keys = slices.AppendSeq(p.keys[:0], maps.Keys(m))
	slices.Sort(p.keys)
	for i, key := range p.keys {
		p.next(i == 0)
		p.quoted(key)
		p.add(": ")
		p.quoted(m[key])
	}
	p.close('}', len(m) == 0)
}

// next begins the line of one more part.
func (p *jsonPrinter) next(first bool) {
	if first {
		p.depth++
	} else {
		p.add(",")
	}
	p.line()
}

// close ends an object or a list, which stays on one line if it is empty.
func (p *jsonPrinter) close(bracket byte, empty bool) {
	if !empty {
		p.depth--
		p.line()
	}
	p.text = append(p.text, bracket)
}

// blanks is a line end with the indent of the deepest usual part.
const blanks = "\n                                "

func (p *jsonPrinter) line() {
	if len(p.text) >= jsonChunk {
		p.flush()
	}
	usual := min(1+2*p.depth, len(blanks))
	p.add(blanks[:usual])
	for range 1 + 2*p.depth - usual {
		p.add(" ")
	}
}

// quoted writes a string; package json knows how to escape what needs it.
func (p *jsonPrinter) quoted(s string) {
	if !plainText(s) {
		p.foreign(reflect.ValueOf(s))
		return
	}
	p.text = append(append(append(p.text, '"'), s...), '"')
}

// plainText says that nothing in a text needs an escape.
func plainText(s string) bool {
	for i := range len(s) {
		if c := s[i]; c-' ' > '~'-' ' || c == '"' || c == '\\' { // below a blank wraps around
			return false
		}
	}
	return true
}

// foreign leaves a value to package json.
func (p *jsonPrinter) foreign(v reflect.Value) {
	if v.CanAddr() {
		v = v.Addr() // for methods on pointers
	}
	var text, indented bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(v.Interface())
	if err == nil {
		err = json.Indent(&indented, bytes.TrimSuffix(text.Bytes(), []byte("\n")), strings.Repeat("  ", p.depth), "  ")
	}
	if err != nil && p.err == nil {
		p.err = err
	}
	p.text = appendEscaped(p.text, indented.Bytes())
}

// appendEscaped adds JSON, with escapes for what cannot be printed. Package json
// leaves marks as they are that turn the direction of writing round, and the
// control characters beyond ASCII.
func appendEscaped(text, add []byte) []byte {
	for _, r := range string(add) {
		switch {
		case r == '\n' || unicode.IsPrint(r):
			text = utf8.AppendRune(text, r)
		case r > 0xffff:
			high, low := utf16.EncodeRune(r)
			text = fmt.Appendf(text, `\u%04x\u%04x`, high, low)
		default:
			text = fmt.Appendf(text, `\u%04x`, r)
		}
	}
	return text
}

// isEmpty is what omitempty means.
func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice, reflect.Map, reflect.String, reflect.Array:
		return v.Len() == 0
	case reflect.Struct:
		return false
	}
	return v.IsZero()
}

// isZero is what omitzero means.
func isZero(v reflect.Value, own bool) bool {
	if own && (v.Kind() != reflect.Pointer || !v.IsNil()) {
		return v.Interface().(zeroer).IsZero()
	}
	return v.IsZero()
}
