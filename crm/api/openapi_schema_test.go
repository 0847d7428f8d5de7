package api

import (
	"encoding"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

type object = map[string]any

const (
	modulePath = "github.com/holdfast-ha/holdfast/"
	schemaPath = "#/components/schemas/"
)

// schemas derives JSON Schemas from Go types as encoding/json treats them, with the types' comments
// as descriptions.
type schemas struct {
	t        *testing.T
	named    object
	inbound  map[string]bool              // schemas that requests use: a client may leave out any field
	comments map[string]map[string]string // by package, and "Type" or "Type.Field"
}

func newSchemas(t *testing.T) *schemas {
	return &schemas{t: t, named: object{}, inbound: map[string]bool{}, comments: map[string]map[string]string{}}
}

func (s *schemas) of(t reflect.Type, inbound bool) object {
	switch t {
	case reflect.TypeFor[time.Time]():
		return object{"type": "string", "format": "date-time"}
	case reflect.TypeFor[time.Duration]():
		return object{"type": "integer", "format": "int64", "description": "Nanoseconds."}
	case reflect.TypeFor[metrics.Values]():
		return object{"type": "array", "items": orNull(object{"type": "number"})}
	case reflect.TypeFor[json.RawMessage]():
		return object{}
	}
	switch kind := t.Kind(); {
	case kind == reflect.Pointer:
		return s.of(t.Elem(), inbound)
	case t.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return object{"type": "string"}
	case kind == reflect.Interface:
		return object{}
	case kind == reflect.Struct:
		return s.structure(t, inbound)
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return object{"type": "string", "contentEncoding": "base64"}
	case kind == reflect.Slice, kind == reflect.Array:
		return object{"type": "array", "items": s.of(t.Elem(), inbound)}
	case kind == reflect.Map && t.Elem().Kind() == reflect.Slice:
		return object{"type": "object", "additionalProperties": orNull(s.of(t.Elem(), inbound))}
	case kind == reflect.Map:
		return object{"type": "object", "additionalProperties": s.of(t.Elem(), inbound)}
	case kind == reflect.String:
		return describe(object{"type": "string"}, s.comment(t, t.Name()+" values"))
	case kind == reflect.Bool:
		return object{"type": "boolean"}
	case kind == reflect.Float32, kind == reflect.Float64:
		return object{"type": "number"}
	case kind >= reflect.Int && kind <= reflect.Uint64:
		return object{"type": "integer", "format": "int64"}
	}
	s.t.Fatalf("%v has no form in JSON", t)
	return nil
}

func (s *schemas) structure(t reflect.Type, inbound bool) object {
	own := object{"type": "object", "properties": object{}}
	if t.Name() == "" {
		s.fields(own, t, inbound)
		return own
	}
	name := t.Name()
	pkg := path.Base(t.PkgPath())
	if released, renamed := releasedPrefixes[pkg]; renamed {
		pkg = released
	}
	if pkg != "apitypes" && pkg != "lookup" && (pkg == "finding" || !strings.EqualFold(pkg, name)) {
		name = strings.ToUpper(pkg[:1]) + pkg[1:] + name
	}
	if known, ok := s.named[name].(object); ok && known["x-holdfast-type"] != t.String() {
		s.t.Fatalf("%v and %v would both be the schema %s", t, known["x-holdfast-type"], name)
	} else if !ok || inbound && !s.inbound[name] {
		own["x-holdfast-type"] = t.String()
		s.named[name], s.inbound[name] = describe(own, s.comment(t, t.Name())), inbound
		s.fields(own, t, inbound)
	}
	return object{"$ref": schemaPath + name}
}

// releasedPrefixes keep the schema names of renamed packages, because generated clients use those names.
var releasedPrefixes = map[string]string{"remoteexec": "errand", "metrics": "figures", "jobstate": "book"}

func (s *schemas) fields(into object, t reflect.Type, inbound bool) {
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case name == "-", !f.IsExported() && !f.Anonymous:
			continue
		case name == "" && f.Anonymous && f.Type.Kind() == reflect.Pointer:
			s.fields(into, f.Type.Elem(), true)
			continue
		case name == "" && f.Anonymous:
			s.fields(into, f.Type, inbound)
			continue
		case name == "":
			name = f.Name
		}
		schema := s.of(f.Type, inbound)
		always := options == "" || options == "omitempty" && f.Type.Kind() == reflect.Struct
		if options == "" && slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Map}, f.Type.Kind()) {
			schema = orNull(schema)
		}
		into["properties"].(object)[name] = describe(schema, s.comment(t, t.Name()+"."+f.Name))
		if required, _ := into["required"].([]string); always && !inbound && !slices.Contains(required, name) {
			into["required"] = append(required, name)
		}
	}
}

func orNull(schema object) object {
	if kind, ok := schema["type"]; ok {
		schema["type"] = []any{kind, "null"}
	} else if len(schema) > 0 {
		return object{"anyOf": []any{schema, object{"type": "null"}}}
	}
	return schema
}

// describe puts a text before the description that a schema has.
func describe(schema object, text string) object {
	if text = strings.Join(strings.Fields(text), " "); text != "" {
		more, _ := schema["description"].(string)
		schema["description"] = strings.TrimSpace(strings.TrimSuffix(text, ".") + ". " + more)
	}
	return schema
}

func (s *schemas) comment(t reflect.Type, key string) string {
	dir, own := strings.CutPrefix(t.PkgPath(), modulePath)
	if !own {
		return ""
	}
	if s.comments[dir] == nil {
		s.comments[dir] = map[string]string{}
		for _, file := range sourcesOf(s.t, filepath.Join("../..", dir)) {
			for _, decl := range file.Decls {
				if d, ok := decl.(*ast.GenDecl); ok {
					collectComments(s.comments[dir], d)
				}
			}
		}
	}
	return s.comments[dir][key]
}

func sourcesOf(t *testing.T, dir string) (files []*ast.File) {
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	return files
}

// collectComments finds those of types and fields, and lists the constants of string types. These are no
// enum in the schema, since a later version may add values.
func collectComments(into map[string]string, d *ast.GenDecl) {
	for _, spec := range d.Specs {
		switch spec := spec.(type) {
		case *ast.TypeSpec:
			into[spec.Name.Name] = d.Doc.Text() + spec.Doc.Text()
			if structure, ok := spec.Type.(*ast.StructType); ok {
				for _, f := range structure.Fields.List {
					for _, name := range f.Names {
						into[spec.Name.Name+"."+name.Name] = f.Doc.Text() + f.Comment.Text()
					}
				}
			}
		case *ast.ValueSpec:
			kind, typed := spec.Type.(*ast.Ident)
			if !typed || d.Tok != token.CONST || len(spec.Values) != 1 {
				continue
			}
			if literal, ok := spec.Values[0].(*ast.BasicLit); ok && literal.Kind == token.STRING {
				value, _ := strconv.Unquote(literal.Value)
				key, text := kind.Name+" values", "`"+value+"`"
				if note := strings.TrimSpace(spec.Comment.Text()); note != "" {
					text += " (" + note + ")"
				}
				if into[key] == "" {
					into[key] = "Known values: " + text
				} else {
					into[key] += ", " + text
				}
			}
		}
	}
}

// mismatches lists where a value differs from a schema of a parsed document. It knows the keywords
// that schemas writes, and is stricter than JSON Schema: a field that is not described is wrong.
func mismatches(doc, schema object, value any, at string) (found []string) {
	if ref, ok := schema["$ref"].(string); ok {
		return mismatches(doc, dig(doc, strings.Split(ref, "/")[1:]...), value, at)
	}
	if choices, ok := schema["anyOf"].([]any); ok {
		if value == nil {
			return nil
		}
		return mismatches(doc, choices[0].(object), value, at)
	}
	kinds, several := schema["type"].([]any)
	if !several {
		kinds = []any{schema["type"]}
	}
	if kinds[0] == nil {
		return nil
	}
	if kind := jsonKind(value); !slices.Contains(kinds, any(kind)) && (kind != "integer" || kinds[0] != "number") {
		return []string{fmt.Sprintf("%s is %s, not %v", at, kind, kinds)}
	}
	switch value := value.(type) {
	case string:
		if _, err := time.Parse(time.RFC3339, value); err != nil && schema["format"] == "date-time" {
			found = append(found, at+" is no time")
		}
	case []any:
		for i, item := range value {
			found = append(found, mismatches(doc, dig(schema, "items"), item, fmt.Sprintf("%s[%d]", at, i))...)
		}
	case object:
		found = fieldMismatches(doc, schema, value, at)
	}
	return found
}

func fieldMismatches(doc, schema, value object, at string) (found []string) {
	required, _ := schema["required"].([]any)
	for _, name := range required {
		if _, ok := value[name.(string)]; !ok {
			found = append(found, fmt.Sprintf("%s lacks %s", at, name))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(value)) {
		field := dig(schema, "properties", name)
		if field == nil {
			field = dig(schema, "additionalProperties")
		}
		if field == nil {
			found = append(found, at+"."+name+" is not described")
			continue
		}
		found = append(found, mismatches(doc, field, value[name], at+"."+name)...)
	}
	return found
}

func jsonKind(value any) string {
	switch value := value.(type) {
	case bool:
		return "boolean"
	case string:
		return "string"
	case float64:
		if value == float64(int64(value)) {
			return "integer"
		}
		return "number"
	case []any:
		return "array"
	case object:
		return "object"
	}
	return "null"
}

func dig(o object, keys ...string) object {
	for _, key := range keys {
		o, _ = o[key].(object)
	}
	return o
}

// Code generators act on the extensions that they know. For example, oapi-codegen replaces a schema by its x-go-type.
func TestTheDescriptionHasNoGeneratorDirectives(t *testing.T) {
	if text, err := os.ReadFile("openapi.json"); err != nil || strings.Contains(string(text), `"x-go-`) {
		t.Errorf("openapi.json must not contain x-go- extensions (%v)", err)
	}
}
