package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// jsonStyle is a layout of JSON.
type jsonStyle int

const (
	oneLine  jsonStyle = iota
	indented           // by two blanks
	aliased            // indented, and a field such as "history-id" is there as "history_id" too
)

// writeJSON writes what package json writes, with two differences. Lists are never null, and every
// unprintable character is escaped, because people see JSON on terminals too.
func writeJSON(w io.Writer, value any, style jsonStyle) error {
	mapFields := map[string]bool{}
	if value != nil {
		own := reflect.New(reflect.TypeOf(value))
		own.Elem().Set(reflect.ValueOf(value))
		fillLists(own, mapFields)
		value = own.Interface()
	}
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if style != oneLine {
		encoder.SetIndent("", "  ")
	}
	if err := encoder.Encode(value); err != nil {
		return err
	}
	text := escapeUnprintable(b.Bytes())
	if style == aliased {
		text = appendAliased(make([]byte, 0, len(text)+len(text)/4), text, mapFields)
	}
	_, err := w.Write(text)
	return err
}

// fillLists replaces nil lists and nil maps of strings by empty ones, in place. It notes the JSON names
// of the fields that are maps.
func fillLists(v reflect.Value, mapFields map[string]bool) {
	switch v.Kind() {
	case reflect.Pointer:
		fillLists(v.Elem(), mapFields)
	case reflect.Struct:
		for i := range v.NumField() {
			part := v.Field(i)
			if k := part.Kind(); k != reflect.Struct && k != reflect.Pointer && k != reflect.Slice && k != reflect.Map {
				continue // it holds no list
			}
			field := v.Type().Field(i)
			name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
			if name == "-" || !field.IsExported() && !field.Anonymous || strings.Contains(options, "omit") && part.IsZero() {
				continue
			}
			if part.Kind() == reflect.Map {
				mapFields[name] = true
			}
			fillLists(part, mapFields)
		}
	case reflect.Slice:
		if v.IsNil() && v.CanSet() && v.Type().Elem().Kind() != reflect.Uint8 {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		}
		for i := range v.Len() {
			fillLists(v.Index(i), mapFields)
		}
	case reflect.Map:
		if v.IsNil() && v.Type() == reflect.TypeFor[map[string]string]() {
			v.Set(reflect.MakeMap(v.Type()))
		}
	}
}

// escapeUnprintable escapes what package json leaves as it is: control characters beyond ASCII, marks
// that reverse the direction of writing, and the replacement for invalid UTF-8.
func escapeUnprintable(text []byte) []byte {
	var out []byte
	for {
		i := bytes.IndexFunc(text, func(r rune) bool { return r > '~' && !unicode.IsPrint(r) || r == utf8.RuneError })
		if i < 0 {
			return append(out, text...)
		}
		r, size := utf8.DecodeRune(text[i:])
		out, text = append(out, text[:i]...), text[i+size:]
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
}

// appendAliased copies indented JSON, and repeats each member with hyphens in its name under that name
// with underscores. The keys of maps are data, so the members in mapFields are copied as they are.
func appendAliased(out, text []byte, mapFields map[string]bool) []byte {
	for len(text) > 0 {
		end := bytes.IndexByte(text, '\n') + 1
		if end == 0 {
			break
		}
		head, value, isMember := bytes.Cut(text[:end], []byte(`": `))
		indent, name, _ := bytes.Cut(head, []byte(`"`))
		isMember = isMember && !bytes.Contains(name, []byte(`\`)) // else it is a text in a list
		isMap := isMember && value[0] == '{' && mapFields[string(name)]
		if !isMap && (!isMember || !bytes.Contains(name, []byte("-"))) {
			out, text = append(out, text[:end]...), text[end:]
			continue
		}
		from := len(head) + len(`": `)
		var raw json.RawMessage
		_ = json.NewDecoder(bytes.NewReader(text[from:])).Decode(&raw) // package json wrote it
		whole := []byte(raw)
		if !isMap {
			whole = appendAliased(nil, raw, mapFields)
		}
		out = append(append(out, text[:from]...), whole...)
		if bytes.Contains(name, []byte("-")) {
			out = fmt.Appendf(out, ",\n%s\"%s\": %s", indent, bytes.ReplaceAll(name, []byte("-"), []byte("_")), whole)
		}
		text = text[from+len(raw):]
	}
	return append(out, text...)
}
