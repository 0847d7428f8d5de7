package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/golden"
)

const apiText = `Every node of a Holdfast cluster serves this API, and takes any change. A successful answer to a change means that it is in the
replicated log; the operations that follow may still be running. Within /v1, routes, parameters, fields and values are only added:
ignore those that you do not know. A request with an unknown field is refused. See docs/api.md.`

// TestReferenceOfTheAPI writes the OpenAPI file that the binary serves.
func TestReferenceOfTheAPI(t *testing.T) {
	s, paths, ids := newSchemas(t), object{}, map[string]bool{}
	undescribed := maps.Clone(routeTexts)
	for _, r := range Routes() {
		text, ok := routeTexts[r.Pattern]
		if delete(undescribed, r.Pattern); !ok || ids[text.id] {
			t.Errorf("%s needs an entry with an id of its own in routeTexts", r.Pattern)
			continue
		}
		ids[text.id] = true
		method, path, _ := strings.Cut(r.Pattern, " ")
		if paths[path] == nil {
			paths[path] = object{}
		}
		paths[path].(object)[strings.ToLower(method)] = operationOf(t, s, r, text)
	}
	for pattern := range undescribed {
		t.Errorf("%s is described, and is not a route", pattern)
	}
	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetIndent("", " ")
	enc.SetEscapeHTML(false)
	if err := enc.Encode(documentOf(paths, s.named)); err != nil {
		t.Fatal(err)
	}
	golden.File(t, "openapi.json", out.String())
}

func documentOf(paths, schemas object) any {
	return struct {
		OpenAPI    string   `json:"openapi"`
		Info       object   `json:"info"`
		Servers    []object `json:"servers"`
		Security   []object `json:"security"`
		Paths      object   `json:"paths"`
		Components object   `json:"components"`
	}{
		OpenAPI: "3.1.0",
		Info:    object{"title": "Holdfast", "version": "1", "description": apiText, "license": object{"name": "Apache-2.0", "identifier": "Apache-2.0"}},
		Servers: []object{
			{"url": "https://{node}:7413", "description": "The cluster's port on any node.", "variables": object{"node": object{"default": "n1", "description": "A node's address."}}},
			{"url": "/", "description": "The control socket, /run/holdfast/crm.sock, where the kernel identifies the caller."},
		},
		Security: []object{{"certificate": []string{}}, {"session": []string{}}, {}},
		Paths:    paths,
		Components: object{"schemas": schemas, "securitySchemes": object{
			"certificate": object{"type": "mutualTLS", "description": "A client certificate issued by the cluster's CA."},
			"session":     object{"type": "http", "scheme": "bearer", "description": "The token of a session that began with a link from `crm dashboard`."},
		}},
	}
}

func operationOf(t *testing.T, s *schemas, r Route, text routeText) object {
	needs := "Requires no role."
	if r.Role != "" {
		needs = "Requires the role `" + string(r.Role) + "`."
	}
	op := object{
		"operationId": text.id, "summary": text.summary, "description": strings.TrimSpace(needs + " " + text.more),
		"responses": responsesOf(s, text),
	}
	if params := paramsOf(t, r, text); len(params) > 0 {
		op["parameters"] = params
	}
	if text.body != nil {
		op["requestBody"] = object{"content": object{"application/json": object{"schema": s.of(reflect.TypeOf(text.body), true)}}}
	}
	return op
}

var inPath = regexp.MustCompile(`\{(\w+)\}`)

func paramsOf(t *testing.T, r Route, text routeText) (out []object) {
	own := slices.Clone(text.params)
	for _, found := range inPath.FindAllStringSubmatch(r.Pattern, -1) {
		p, known := pathParams[found[1]]
		if i := slices.IndexFunc(own, func(p param) bool { return p.name == found[1] }); i >= 0 {
			p = own[i]
			own = slices.Delete(own, i, i+1)
		} else if !known {
			t.Errorf("%s: %s is not described", r.Pattern, found[0])
		}
		p.name, p.kind = found[1], p.kind+"!"
		out = append(out, p.in("path"))
	}
	if r.DryRun {
		own = append(own, param{name: "dry-run", kind: "flag", text: "Change nothing, and report what would happen. Where the change needs the role `operate`, `look` is enough for that."})
	}
	if _, changes := text.answer.(Change); changes && (r.DryRun && !strings.Contains(r.Pattern, "fencing") && !strings.Contains(r.Pattern, "{server}") || text.id == "commitConfig") {
		own = append(own, param{name: "Prefer", kind: "header", text: "With `" + RespondAsync + "`, resources that leave maintenance are not probed first. With `" + strictHandling + "`, a dry run needs the permissions of the change."})
	}
	if text.keyed {
		own = append(own, param{name: keyHeader, kind: "header", text: "Any text of up to 255 bytes. A repetition with the same key changes nothing, on any node."})
	}
	for _, p := range own {
		out = append(out, p.in("query"))
	}
	return out
}

func (p param) in(where string) object {
	kind, required := strings.CutSuffix(p.kind, "!")
	schema := object{"type": kind}
	switch kind {
	case "header":
		where, schema["type"] = "header", "string"
	case "time":
		schema = object{"type": "string", "format": "date-time"}
	case "list":
		schema = object{"type": "array", "items": object{"type": "string"}}
	case "flag": // any value counts as yes, so a client must not send "false"
		schema = object{"type": "string", "enum": []string{"1"}}
	}
	if p.values != nil {
		schema["enum"] = p.values
	}
	return object{"name": p.name, "in": where, "description": p.text, "required": required, "schema": schema}
}

func responsesOf(s *schemas, text routeText) object {
	schema := object{"schema": s.of(reflect.TypeOf(text.answer), false)}
	ok := object{"description": "Success.", "content": object{"application/json": schema}}
	if text.lines {
		ok = object{"description": "A stream with one such value on each line.", "content": object{"application/x-ndjson": schema}}
	}
	if _, events := text.answer.(News); events {
		dig(ok, "content")["text/event-stream"] = object{"schema": object{"type": "string"}}
	}
	kinds := append([]Kind{BadRequest, Privilege, Internal, Unavailable}, text.errors...)
	if slices.Contains(kinds, Unknown) {
		kinds = append(kinds, Timeout)
	}
	failure := object{"application/json": object{"schema": s.of(reflect.TypeFor[Error](), false)}}
	out := object{"200": ok, "401": object{"description": "`privilege`: at the cluster's port, the credential is missing, expired or revoked.", "content": failure}}
	for _, kind := range kinds {
		status := strconv.Itoa(kind.Status())
		before, _ := dig(out, status)["description"].(string)
		out[status] = object{
			"description": strings.TrimSpace(fmt.Sprintf("%s `%s`: %s.", before, kind, errorTexts[kind])),
			"content":     failure,
		}
	}
	return out
}

// TestEachParameterAndVerbIsDescribed reads the handlers for what they take from a request.
func TestEachParameterAndVerbIsDescribed(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	files = append(files, "../internal/change/ops/nodes.go", "../internal/change/ops/resources.go")
	asked := regexp.MustCompile(`(?:(?:Query\(\)|\bq|\bv)\.Get\(|flag\(r, |named\(s, )"([\w-]+)"`)
	verbs := regexp.MustCompile(`(?m)^\tcase "([\w-]+)"(?:, "([\w-]+)")?:`)
	for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range asked.FindAllSubmatch(source, -1) {
			if !bytes.Contains(openAPI, fmt.Appendf(nil, `"name": %q`, found[1])) {
				t.Errorf("%s reads the parameter %s, which no route describes", name, found[1])
			}
		}
		pattern := map[string]string{"nodes.go": "POST /v1/nodes/{node}/{verb}", "resources.go": "POST /v1/resources/{rsc}/{verb}"}[filepath.Base(name)]
		for _, found := range verbs.FindAllStringSubmatch(string(source), -1) {
			if pattern != "" && (!slices.Contains(routeTexts[pattern].params[0].values, found[1]) || !slices.Contains(routeTexts[pattern].params[0].values, cmp.Or(found[2], found[1]))) {
				t.Errorf("%s knows a verb that is not described: %s", name, found[0])
			}
		}
	}
}
