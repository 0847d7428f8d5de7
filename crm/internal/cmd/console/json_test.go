package console

import (
	"bytes"
	"encoding/json"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/policy"
)

// Each field of a plan has a name in snake_case with the same value, whatever it was called first.
func TestPlansHaveOneStyleOfNames(t *testing.T) {
	plan := &api.Plan{
		Older: 2, Changes: []config.Change{{}}, Ends: []api.ManualRule{{}}, Nodes: []policy.NodeView{{StandbyOnFail: true}},
		Actions:     []policy.Action{{HistoryID: "web", TimeoutMS: 20}},
		Diagnostics: config.Diagnostics{{}},
	}
	for _, value := range []any{plan, &policy.Plan{Actions: plan.Actions, Nodes: plan.Nodes, RecheckAt: time.Unix(1, 0)}} {
		var text bytes.Buffer
		if err := writeJSON(&text, value, aliased); err != nil {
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

func TestJSON(t *testing.T) {
	type inner struct {
		List []int `json:"list"`
	}
	type outer struct {
		inner
		Words map[string]string `json:"words"`
		Empty []int             `json:"empty,omitempty"`
		Zero  inner             `json:"zero,omitzero"`
		Raw   json.RawMessage   `json:"raw"`
		Deep  []*inner          `json:"deep"`
		At    time.Time         `json:"at,omitzero"`
	}
	for want, value := range map[string]any{
		`null`: nil, `[]`: []string(nil), `[null]`: []*inner{nil}, `"a<&>é"`: "a<&>é",
		`{"list":[],"words":{},"raw":null,"deep":[{"list":[]},null]}`: outer{Deep: []*inner{{}, nil}},
		`"\u202e \u0085 \u001b \u007f \udb40\udc01 \ufffd\n"`:         "\u202e \u0085 \x1b \x7f \U000e0001 \xff\n",
	} {
		var got strings.Builder
		if err := writeJSON(&got, value, oneLine); err != nil || got.String() != want+"\n" {
			t.Errorf("got %s, %v; want %s", &got, err, want)
		}
	}
	if err := writeJSON(io.Discard, []any{func() {}}, indented); err == nil {
		t.Error("no error for a function")
	}
}

// Only the names of fields get an alias. Keys of maps and texts are data.
func TestAliases(t *testing.T) {
	type part struct {
		ID int `json:"the-id"`
	}
	var got strings.Builder
	err := writeJSON(&got, struct {
		Meta  map[string]string `json:"meta"`
		Texts []string          `json:"texts"`
		Parts []part            `json:"all-parts"`
	}{map[string]string{"the-id": "x"}, []string{`a-b": 1`}, []part{{7}}}, aliased)
	const parts = "[\n    {\n      \"the-id\": 7,\n      \"the_id\": 7\n    }\n  ]"
	want := `{
  "meta": {
    "the-id": "x"
  },
  "texts": [
    "a-b\": 1"
  ],
  "all-parts": ` + parts + `,
  "all_parts": ` + parts + "\n}\n"
	if diff := cmp.Diff(want, got.String()); diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}
