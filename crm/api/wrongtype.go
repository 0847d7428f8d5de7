package api

import (
	"encoding/json"
	"reflect"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// wrongType says in the terms of JSON what a request's field must be.
func wrongType(e *json.UnmarshalTypeError) error {
	want := "a number"
	switch kind := e.Type.Kind(); {
	case kind == reflect.String:
		want = "a string"
	case kind == reflect.Bool:
		want = "true or false"
	case kind == reflect.Slice || kind == reflect.Array:
		want = "an array"
	case kind == reflect.Struct || kind == reflect.Map:
		want = "an object"
	case kind >= reflect.Int && kind <= reflect.Uint64:
		want = "a whole number"
	}
	if e.Field == "" {
		return apitypes.Errorf(apitypes.BadRequest, "the request must be %s (found: %.40s)", want, e.Value)
	}
	return apitypes.Errorf(apitypes.BadRequest, "the field %.80q must be %s (found: %.40s)", e.Field, want, e.Value)
}
