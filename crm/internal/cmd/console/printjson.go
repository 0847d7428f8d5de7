package console

import (
	"encoding"
	"encoding/json"
	"io"
	"reflect"
	"strconv"
	"strings"
)

// jsonPrinter writes what json.Encoder writes with an indent of two blanks, but
// straight to the stream: a plan can have tens of thousands of actions, and the
// encoder would hold their text twice. Values that it does not know, such as
// floats, interfaces and types that marshal themselves, are left to package json.
//
// Lists are never null, and every character that cannot be printed is escaped:
// people see JSON on terminals, too.
type jsonPrinter struct {
	out   io.Writer
	text  []byte // not yet written
	types map[reflect.Type]*jsonType
	keys  []string // of the map that is printed
	depth int
	err   error

	// snake writes a field such as "history-id" as "history_id" as well.
	snake bool
}

// jsonChunk is how much text is gathered before it is written.
const jsonChunk = 32 << 10

// jsonType is what has to be known of a Go type.
type jsonType struct {
	foreign bool        // left to package json
	elem    *jsonType   // of slices, maps and pointers
	fields  []jsonField // of structs
}

type jsonField struct {
	*jsonType
	index               int
	embedded            bool   // its fields stand in the object around it
	head                string // "name":
	alias               string // "the_name": of "the-name", or ""
	omitEmpty, omitZero bool
	ownZero             bool // the type says itself what is zero
}

// writeJSON writes a value and a line end.
func writeJSON(w io.Writer, value any) error { return writeJSONAs(w, value, false) }

// writeJSONAs writes the names of fields as they are or, with snake, in snake_case as well.
func writeJSONAs(w io.Writer, value any, snake bool) error {
	p := jsonPrinter{out: w, text: make([]byte, 0, jsonChunk+4096), types: map[reflect.Type]*jsonType{}, snake: snake}
	if v := reflect.ValueOf(value); v.IsValid() {
		p.value(v, p.typeOf(v.Type()))
	} else {
		p.add("null")
	}
	p.add("\n")
	p.flush()
	return p.err
}

func (p *jsonPrinter) add(s string) { p.text = append(p.text, s...) }

func (p *jsonPrinter) flush() {
	if p.err == nil {
		_, p.err = p.out.Write(p.text)
	}
	p.text = p.text[:0]
}

var ownForms = [...]reflect.Type{reflect.TypeFor[json.Marshaler](), reflect.TypeFor[encoding.TextMarshaler]()}

func (p *jsonPrinter) typeOf(t reflect.Type) *jsonType {
	if known := p.types[t]; known != nil {
		return known
	}
	x := &jsonType{}
	p.types[t] = x // before its parts: types can hold themselves
	for _, own := range ownForms {
		if t.Implements(own) || reflect.PointerTo(t).Implements(own) {
			x.foreign = true
			return x
		}
	}
	switch t.Kind() {
	case reflect.Bool, reflect.String, reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
	case reflect.Pointer:
		x.elem = p.typeOf(t.Elem())
	case reflect.Slice:
		x.elem, x.foreign = p.typeOf(t.Elem()), t.Elem().Kind() == reflect.Uint8
	case reflect.Map:
		x.foreign = t != reflect.TypeFor[map[string]string]()
	case reflect.Struct:
		x.fields, x.foreign = p.fieldsOf(t)
	default:
		x.foreign = true
	}
	return x
}

// shadows says whether a struct has a field of its own with the name of one that
// it embeds.
func shadows(t, embedded reflect.Type) bool {
	for i := range embedded.NumField() {
		if f, ok := t.FieldByName(embedded.Field(i).Name); ok && len(f.Index) == 1 {
			return true
		}
	}
	return false
}

type zeroer interface{ IsZero() bool }

// fieldsOf are the fields that are printed; a struct with tags or embedded
// fields beyond the usual is foreign.
func (p *jsonPrinter) fieldsOf(t reflect.Type) (fields []jsonField, foreign bool) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Anonymous {
			of := f.Type
			if of.Kind() == reflect.Pointer {
				of = of.Elem()
			}
			x := jsonField{jsonType: p.typeOf(of), index: i, embedded: true}
			if x.foreign || len(x.fields) == 0 || name != "" || shadows(t, of) {
				return nil, true
			}
			fields = append(fields, x)
			continue
		}
		if !f.IsExported() || name == "-" && options == "" {
			continue
		}
		if name == "" {
			name = f.Name
		}
		x := jsonField{jsonType: p.typeOf(f.Type), index: i, head: strconv.Quote(name) + ": "}
		if p.snake && strings.Contains(name, "-") {
			x.alias = strconv.Quote(strings.ReplaceAll(name, "-", "_")) + ": "
		}
		for option := range strings.SplitSeq(options, ",") {
			switch option {
			case "":
			case "omitempty":
				x.omitEmpty = true
			case "omitzero":
				x.omitZero = true
			default:
				return nil, true
			}
		}
		x.ownZero = f.Type.Implements(reflect.TypeFor[zeroer]())
		if x.omitZero && !x.ownZero && reflect.PointerTo(f.Type).Implements(reflect.TypeFor[zeroer]()) || !plainText(name) {
			return nil, true
		}
		fields = append(fields, x)
	}
	return fields, false
}
