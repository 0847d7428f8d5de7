package console

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/policy"
)

// withLists is a copy of a value in which no list and no map of texts is missing.
func withLists(value any) any {
	if value == nil {
		return nil
	}
	out := reflect.New(reflect.TypeOf(value)).Elem()
	out.Set(reflect.ValueOf(value))
	fill(out)
	return out.Interface()
}

func fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			fill(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				fill(v.Field(i))
			}
		}
	case reflect.Slice:
		if v.IsNil() && v.Type().Elem().Kind() != reflect.Uint8 {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		}
		for i := range v.Len() {
			fill(v.Index(i))
		}
	case reflect.Map:
		if v.IsNil() && v.Type() == reflect.TypeFor[map[string]string]() {
			v.Set(reflect.MakeMap(v.Type()))
		}
	}
}

// TestJSONIsThatOfPackageJSON compares the printer with the encoder whose output
// it promises, but for lists that are missing and characters that nobody sees.
func TestJSONIsThatOfPackageJSON(t *testing.T) {
	type embedded struct{ policy.Pos }
	type shadowing struct {
		api.ConfigInfo
		Version string   `json:"version"`
		List    []string `json:"list"`
	}
	type odd struct {
		Float    float64 `json:"float"`
		Any      any
		Bytes    []byte `json:",omitempty"`
		Raw      json.RawMessage
		Quoted   int            `json:"quoted,string"`
		Numbers  map[string]int `json:"numbers,omitempty"`
		Hidden   string         `json:"-"`
		internal int
	}
	word, at := "w", time.Date(2026, 7, 1, 12, 0, 0, 5, time.UTC)
	action := policy.Action{
		ID: "a<&>", Kind: policy.ResourceAction, Task: "start", IntervalMS: 10, After: []string{"b", "\"\\\n\u2028\xff\u00e9\x7f"},
		Reasons: []policy.Reason{{Rule: "r", Text: "t"}, {Text: "t", Pos: policy.Pos{File: "f", Line: 3}}},
		Params:  map[string]string{"z": "1", "a": "", "m\n": "\t"}, Meta: map[string]string{}, Protected: true, ExpectedRC: 7,
	}
	for name, value := range map[string]any{
		"nothing": nil, "text": "a", "number": -3, "missing": (*policy.Plan)(nil), "empty list": []string{}, "no list": []string(nil),
		"empty plan": policy.Plan{}, "empty lists": &policy.Plan{Actions: []policy.Action{}, Placement: []policy.Placement{}},
		"plan": &policy.Plan{
			Actions: []policy.Action{action, {}}, Placement: []policy.Placement{{Resource: "r", Role: policy.RoleStarted, Failed: true}},
			Blocked: []policy.Blocked{{Task: "stop"}}, Problems: []policy.Problem{{Error: true}}, RecheckAt: at,
		},
		"pointers": policy.NodeState{ID: "1", InCCM: &word, Attributes: []policy.NVSet{{Rules: []policy.Rule{{Conditions: []policy.Condition{{Rule: &policy.Rule{}}}}}}}},
		"status":   api.Status{},
		"embedded": embedded{policy.Pos{Line: 1}}, "shadowing": shadowing{Version: "x", List: []string{}},
		"change": struct {
			*api.Change
			Events []*api.Event `json:"events"`
		}{Change: &api.Change{Index: 3}},
		"no change":     struct{ *api.Change }{},
		"configuration": &api.Configuration{ConfigInfo: api.ConfigInfo{Version: 3}}, "times": []time.Time{at, {}}, "duration": []*time.Duration{nil, new(time.Second)},
		"odd":     []*odd{{Any: map[string]any{"b": []int{1, 2}, "a": action}, Raw: json.RawMessage(`{"a":[1, 2]}`), Bytes: []byte("x"), internal: 1}, nil},
		"unnamed": struct{ A, B []struct{ C *struct{} } }{A: make([]struct{ C *struct{} }, 2)},
	} {
		var want, got bytes.Buffer
		encoder := json.NewEncoder(&want)
		encoder.SetIndent("", "  ")
		encoder.SetEscapeHTML(false)
		if err := encoder.Encode(withLists(value)); err != nil {
			t.Fatal(err)
		}
		seen := strings.ReplaceAll(want.String(), "\x7f", `\u007f`)
		if err := writeJSON(&got, value); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(seen, got.String()); diff != "" {
			t.Errorf("%s (-package json +ours):\n%s", name, diff)
		}
	}
	var marks bytes.Buffer
	if err := writeJSON(&marks, "\u202e \u0085 \x1b \U000e0001"); err != nil || marks.String() != `"\u202e \u0085 \u001b \udb40\udc01"`+"\n" {
		t.Errorf("got %s, %v", &marks, err)
	}
	if err := writeJSON(&bytes.Buffer{}, []any{func() {}}); err == nil {
		t.Error("no error for a function")
	}
}

// Each field of a plan has a name in snake_case with the same value, whatever it was called first.
func TestPlansHaveOneStyleOfNames(t *testing.T) {
	plan := &api.Plan{
		Older: 2, Changes: []config.Change{{}}, Ends: []api.ManualRule{{}}, Nodes: []policy.NodeView{{StandbyOnFail: true}},
		Actions:     []policy.Action{{HistoryID: "web", TimeoutMS: 20}},
		Diagnostics: config.Diagnostics{{}},
	}
	for _, value := range []any{plan, &policy.Plan{Actions: plan.Actions, Nodes: plan.Nodes, RecheckAt: time.Unix(1, 0)}} {
		var text bytes.Buffer
		if err := writeJSONAs(&text, value, true); err != nil {
			t.Fatal(err)
		}
		var read any
		if err := json.Unmarshal(text.Bytes(), &read); err != nil {
			t.Fatal(err)
		}
		old := 0
		var walk func(any)
		walk = func(x any) {
			if list, ok := x.([]any); ok {
				for _, part := range list {
					walk(part)
				}
			}
			object, _ := x.(map[string]any)
			for name, part := range object {
				walk(part)
				if strings.Contains(name, "-") {
					old++
					if twin, ok := object[strings.ReplaceAll(name, "-", "_")]; !ok || !reflect.DeepEqual(twin, part) {
						t.Errorf("%s is called so only", name)
					}
				}
			}
		}
		if walk(read); old < 2 {
			t.Errorf("%d old names in %s", old, &text)
		}
	}
}
