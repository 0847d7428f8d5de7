package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// decode reads a request's JSON strictly. An empty body is the zero value.
func decode(r *http.Request, into any) error {
	d := json.NewDecoder(r.Body)
	d.DisallowUnknownFields()
	var wrong *json.UnmarshalTypeError
	switch err := d.Decode(into); {
	case errors.Is(err, io.EOF):
		return nil
	case errors.As(err, &wrong):
		return wrongType(wrong)
	case err != nil:
		if e := apitypes.AsError(err); e.Kind != Internal {
			return e
		}
		return apitypes.Errorf(BadRequest, "invalid request: %v", err)
	}
	if d.More() {
		return apitypes.Errorf(BadRequest, "the request has more than one JSON value")
	}
	return nil
}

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
		return apitypes.Errorf(BadRequest, "the request must be %s (found: %.40s)", want, e.Value)
	}
	return apitypes.Errorf(BadRequest, "the field %.80q must be %s (found: %.40s)", e.Field, want, e.Value)
}

// checkQuery refuses a change with a query parameter that its route would ignore. A mistyped
// "dry_run" would otherwise carry the change out.
func checkQuery(r *http.Request, hasDryRun bool) error {
	if !strings.HasPrefix(r.Pattern, "POST ") {
		return nil
	}
	for _, name := range mapkeys.Sorted(r.URL.Query()) {
		switch name {
		case "force", "unasked", "all", "prune":
		case "dry-run":
			if !hasDryRun {
				return apitypes.Errorf(BadRequest, "%s does not support dry runs, so nothing was done; use POST /v1/plan to preview a configuration", r.Pattern)
			}
			if !dryRun(r) {
				return apitypes.Errorf(BadRequest, "dry-run needs a value, as in ?dry-run=1; nothing was done")
			}
		default:
			return apitypes.Errorf(BadRequest, "unknown query parameter %q, nothing was done: pass arguments in the JSON body, and use ?dry-run=1 for a dry run", name)
		}
	}
	return nil
}

func dryRun(r *http.Request) bool { return r.URL.Query().Get("dry-run") != "" }

// RespondAsync is the value of the header Prefer (RFC 7240) by which a caller says that it does
// not wait for more than the change itself.
const RespondAsync = "respond-async"

// agentHeader says that a resource agent asks, and not a person.
const agentHeader = "Holdfast-Agent"

func parseHistoryQuery(v url.Values) (HistoryQuery, error) {
	q := HistoryQuery{Node: v.Get("node"), Resource: v.Get("resource"), Versions: v.Get("versions") == "true", Whole: v.Get("whole") == "true"}
	var err error
	if text := v.Get("since"); text != "" {
		if q.Since, err = time.Parse(time.RFC3339Nano, text); err != nil {
			return q, apitypes.Errorf(BadRequest, "since=%s is not a time such as 2026-03-01T14:00:00Z", text)
		}
	}
	if text := v.Get("limit"); text != "" {
		if q.Limit, err = strconv.Atoi(text); err != nil || q.Limit < 0 {
			return q, apitypes.Errorf(BadRequest, "limit=%s is not a number", text)
		}
	}
	for name, place := range map[string]*history.Place{"after": &q.After, "until": &q.Until} {
		if text := v.Get(name); text != "" && json.Unmarshal([]byte(text), place) != nil {
			return q, apitypes.Errorf(BadRequest, `%s=%s is not a log position such as {"term":2,"index":41}`, name, text)
		}
	}
	return q, nil
}

func parseReportQuery(v url.Values) (q ReportQuery, err error) {
	q.Nodes = v["node"]
	for name, at := range map[string]*time.Time{"since": &q.Since, "until": &q.Until} {
		if text := v.Get(name); text != "" {
			if *at, err = time.Parse(time.RFC3339Nano, text); err != nil {
				return q, apitypes.Errorf(BadRequest, "%s=%s is not a time such as 2026-03-01T14:00:00Z", name, text)
			}
		}
	}
	return q, nil
}

// request is an HTTP request as package ops takes it.
func (s *Server) request(r *http.Request) *ops.Request {
	ctx := r.Context()
	req := &ops.Request{
		Service: s.ops, Ctx: ctx, By: author(ctx), Credential: CredentialOf(ctx), Root: s.caller(ctx) == RootCaller,
		DryRun: dryRun(r), Hurried: r.Header.Get("Prefer") == RespondAsync, Keyed: r.Header.Get(keyHeader) != "",
	}
	req.Person, _ = PersonOf(ctx)
	return req
}

// bare is the handler for a request without arguments.
func bare[T any](s *Server, op func(*ops.Request) (T, error)) handler {
	return func(r *http.Request) (any, error) { return op(s.request(r)) }
}

// named is the handler for a request whose one argument is in the path or the query.
func named[T any](s *Server, name string, op func(*ops.Request, string) (T, error)) handler {
	return func(r *http.Request) (any, error) {
		return op(s.request(r), cmp.Or(r.PathValue(name), r.URL.Query().Get(name)))
	}
}

// posted is the handler for a request with a JSON body.
func posted[B, T any](s *Server, op func(*ops.Request, B) (T, error)) handler {
	return withBody(func(r *http.Request, body B) (any, error) { return op(s.request(r), body) })
}

func withBody[B any](h func(*http.Request, B) (any, error)) handler {
	return func(r *http.Request) (any, error) {
		var body B
		if err := decode(r, &body); err != nil {
			return nil, err
		}
		return h(r, body)
	}
}

// withOptions is posted for a configuration, whose options stand in the query.
func withOptions[T any](s *Server, op func(*ops.Request, Candidate) (T, error)) handler {
	return withBody(func(r *http.Request, c Candidate) (any, error) {
		c.CheckOptions = CheckOptions{Force: flag(r, "force"), Unasked: flag(r, "unasked"), All: flag(r, "all")}
		return op(s.request(r), c)
	})
}

func flag(r *http.Request, name string) bool { return r.URL.Query().Get(name) != "" }
