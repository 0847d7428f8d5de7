package compat

import (
	"fmt"
	"path"
	"slices"
	"testing"
)

// openAPI is the part of a description that programs depend on.
type openAPI struct {
	Paths      map[string]map[string]operation
	Components struct{ Schemas map[string]*schema }
}

type operation struct {
	Parameters []struct {
		Name, In string
		Schema   *schema
	}
	RequestBody body
	Responses   map[string]body
}

type body struct {
	Content map[string]struct{ Schema *schema }
}

type schema struct {
	Ref                  string `json:"$ref"`
	Type                 any
	Properties           map[string]*schema
	Required             []string
	Items                *schema
	AdditionalProperties *schema
	AnyOf                []*schema
}

// testRoutes expects every released route, with its parameters and the members of its requests and answers.
// The tests of crm/api hold the present description to the code. The names of schemas may change.
func testRoutes(t *testing.T, now, released openAPI) {
	compared := map[[2]*schema]bool{}
	var compare func(at string, is, was *schema)
	compare = func(at string, is, was *schema) {
		switch {
		case was == nil || compared[[2]*schema{is, was}]:
		case is == nil:
			t.Errorf("%s is gone", at)
		case was.Ref != "":
			compare(at, is, released.Components.Schemas[path.Base(was.Ref)])
		case is.Ref != "":
			compare(at, now.Components.Schemas[path.Base(is.Ref)], was)
		case fmt.Sprint(is.Type) != fmt.Sprint(was.Type) || len(is.AnyOf) != len(was.AnyOf):
			t.Errorf("%s is of the type %v, the release had %v", at, is.Type, was.Type)
		default:
			compared[[2]*schema{is, was}] = true
			for name, member := range was.Properties {
				compare(at+"."+name, is.Properties[name], member)
				if slices.Contains(was.Required, name) && !slices.Contains(is.Required, name) {
					t.Errorf("%s.%s may be missing now", at, name)
				}
			}
			for i, one := range was.AnyOf {
				compare(at, is.AnyOf[i], one)
			}
			compare(at+"[]", is.Items, was.Items)
			compare(at+".*", is.AdditionalProperties, was.AdditionalProperties)
		}
	}
	compareBody := func(at string, is, was body) {
		for media, content := range was.Content {
			compare(at, is.Content[media].Schema, content.Schema)
		}
	}
	for route, methods := range released.Paths {
		for method, was := range methods {
			at := method + " " + route
			is, ok := now.Paths[route][method]
			if !ok {
				t.Errorf("%s is gone", at)
				continue
			}
			parameters := map[string]*schema{}
			for _, p := range is.Parameters {
				parameters[p.In+" "+p.Name] = p.Schema
			}
			for _, p := range was.Parameters {
				compare(at+" parameter "+p.Name, parameters[p.In+" "+p.Name], p.Schema)
			}
			compareBody(at+" request", is.RequestBody, was.RequestBody)
			for status, answer := range was.Responses {
				compareBody(at+" "+status, is.Responses[status], answer)
			}
		}
	}
	if len(compared) < len(released.Components.Schemas) {
		t.Errorf("only %d schemas were compared", len(compared))
	}
}
