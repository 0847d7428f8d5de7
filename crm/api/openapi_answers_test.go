package api

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/storetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/datagate"
)

// fetch sends a request as any HTTP client would. Headers are names and values in turn.
func fetch(t *testing.T, c *Client, method, path, body string, headers ...string) *http.Response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, "http://crm"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	res, err := c.http.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { res.Body.Close() })
	return res
}

// answering has something to say on the routes where the fake has not.
type answering struct {
	*recording
	store *replica.Service
}

func (a answering) Store() *replica.Service { return a.store }

func (answering) TestAlerts(context.Context, string) []AlertTest {
	return []AlertTest{{Alert: "ops", Kind: "mail", Error: "refused"}}
}

func (answering) Directed(context.Context, string, string, uint64) (*balance.Status, error) {
	return &balance.Status{}, nil
}

func (answering) Deliver(context.Context, string, apitypes.DeliveryRequest) (*apitypes.DeliveryAnswer, error) {
	return &apitypes.DeliveryAnswer{Secrets: map[string]string{"ipmi": "own"}, Difference: "+hello\n"}, nil
}

func (a answering) Locks() backend.Locks { return a }

func (answering) HeldOn(string) []string { return nil }

func (answering) List(context.Context, bool) []apitypes.Lock {
	return []apitypes.Lock{{Name: "nightly", Queue: []apitypes.LockUser{{Who: "reindex[812]@n1", Token: 7, Session: "1f", Guard: "process"}}}}
}

func (answering) Join(context.Context, accounts.IDs, apitypes.LockRequest) (apitypes.LockClaim, error) {
	return apitypes.LockClaim{Session: "1f", Token: 7, Held: true}, nil
}

func (answering) Use(_ context.Context, _ accounts.IDs, _ string, c apitypes.LockClaim) (apitypes.LockClaim, error) {
	return c, nil
}

func (a answering) Issuer() (Issuer, error)                      { return a, nil }
func (answering) Authority() ([]byte, error)                     { return []byte("authority"), nil }
func (answering) Origins() []string                              { return []string{"https://192.0.2.11:7413"} }
func (answering) SignLink(Person, Credential) (string, error)    { return "/link", nil }
func (answering) SignSession(Person, Credential) (string, error) { return "token", nil }

func (answering) SignCertificate(string, crypto.PublicKey, time.Time) ([]byte, error) {
	return []byte("certificate"), nil
}

func certificateRequest(t *testing.T) string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		t.Fatal(err)
	}
	body, _ := json.Marshal(CertificateRequest{Name: "alice", Roles: []string{"look"}, Request: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}))})
	return string(body)
}

const richLab = lab + `
resource "process" "site" {
  command = "/bin/true"
  check "tcp" { port = 80 }
}
resource "virtual_server" "front" {
  address = "192.0.2.10"
  listen  = "tcp:80"
  server "a" { address = "192.0.2.21" }
  server "b" { address = "192.0.2.22" }
}
job "backup" {
  command  = "/bin/true"
  schedule = "@daily"
}
`

// TestAnswersFitTheirDescription uses every route of a running server with success, and some with each kind
// of error. Requests and answers must fit the file that the same server gives out.
func TestAnswersFitTheirDescription(t *testing.T) {
	f := newRecording(t, "n1", "n2", "n3", "n4")
	f.broken["site"] = true
	c := serve(t, withSites{answering{f, storetest.Alone(t, f.State)}})
	o := newOracle(t, c)
	o.try(200, "POST /v1/config", candidate(0, lab))
	for _, route := range []string{"validate?all=1", "plan?unasked=1", "config?force=1"} {
		o.try(200, "POST /v1/"+route, candidate(1, richLab))
	}
	o.try(409, "POST /v1/config", candidate(1, lab))
	o.try(422, "POST /v1/config", candidate(2, "resource {"))
	backup := o.try(200, "GET /v1/cluster/backup", "")
	o.try(200, "POST /v1/nodes/n3/maintenance", "")
	o.try(200, "POST /v1/cluster/restore", backup)
	o.try(200, "POST /v1/access/certificates", certificateRequest(t))
	o.try(200, "POST /v1/jobs/backup/runs", `{"now":true}`)
	f.must(t, state.Command{OrderRuns: &jobstate.Orders{Seen: f.State().Index, Steps: []jobstate.Step{{Do: jobstate.Start, Job: "backup", Run: 1, Attempt: 1, Node: "n1", Boot: 1}}}})
	o.try(200, fmt.Sprint("GET /v1/jobs/backup/output/", f.State().Jobs.Token), "")
	o.script(changeRequests)
	f.must(t, state.Command{Lost: &state.Lost{Node: "n4", Boot: 4, Why: "silent on all links", Heard: 1}})
	o.script(readRequests)
	o.try(200, "POST /v1/config?force=1", candidate(f.State().Config.Version, richLab+siteBlock+`file "/etc/motd" { content = "" }`))
	for _, r := range Routes() {
		if request := routeTexts[r.Pattern].try; request != "" {
			o.script("200 " + request)
		}
	}
	f.quorum = false
	o.try(503, "POST /v1/nodes/n1/standby", "")
	o.try(200, "POST /v1/cluster/recover?dry-run=1", `{"off":["n2","n3","n4"]}`)
	database, _, _ := withDatabase(t)
	second := newOracle(t, serve(t, withReadings{withPostgres{database}}))
	second.script(databaseRequests)
	maps.Copy(o.succeeded, second.succeeded)
	requireRecords(t, o, second)
	for _, r := range Routes() {
		if !o.succeeded[r.Pattern] {
			t.Errorf("no request to %s has succeeded", r.Pattern)
		}
	}
}

// withReadings has database servers that are all at one position.
type withReadings struct{ withPostgres }

func (w withReadings) Services() backend.Services {
	s := backend.ServicesOf(w.withPostgres)
	s.Databases = w
	return s
}

func (withReadings) ReadDatabase(context.Context, string, string, apitypes.ReadingRequest) (*datagate.Reading, error) {
	return &datagate.Reading{Position: "0/5000"}, nil
}

func (withReadings) Covers(_ string, a, b datagate.Reading) bool { return a == b }

const databaseRequests = `
200 GET /v1/databases
200 POST /v1/database-readings/db {}
200 POST /v1/address-clients/n2 {}
200 POST /v1/databases/db/rebuild?dry-run=1 {"node":"n3"}
404 POST /v1/databases/web/rebuild {"node":"n3"}
`

// Each line is the expected status, the method, the path and the body.
const changeRequests = `
200 POST /v1/plan {"unchanged":true,"if":["node-fail=n1"]}
200 POST /v1/check {"questions":[],"limit-ms":100}
200 POST /v1/drafts {"name":"next","documents":[{"name":"c.hcl","text":""}]}
200 POST /v1/nodes/n1/standby?dry-run=1
200 POST /v1/nodes/n2/standby {"until-reboot":true}
404 POST /v1/nodes/n9/standby
400 POST /v1/nodes/n2/standby?dry_run=1
200 POST /v1/resources/web/ban {"node":"n3","for":60}
409 POST /v1/resources/web/promote
200 POST /v1/checks/site
200 POST /v1/attribute {"node":"n1","name":"rack","value":"7","lasting":true}
200 POST /v1/attribute {"name":"site","value":null}
200 POST /v1/virtual-servers/front/a/drain {"for":60}
412 POST /v1/virtual-servers/front/b/drain
200 POST /v1/cluster/maintenance {}
200 POST /v1/cluster/maintenance {"off":true}
200 POST /v1/cluster/token {"ttl":60}
200 POST /v1/cluster/rekey
200 POST /v1/cluster/leave
200 POST /v1/fencing/n2/test
200 POST /v1/fencing/-/cleanup
200 POST /v1/access/link {"for":60,"role":"look"}
200 POST /v1/access/sign-out {"everybody":true}
200 POST /v1/alerts/test {"alert":"ops"}
`

const readRequests = `
200 GET /v1/access
200 GET /v1/access/authority
200 GET /v1/access/certificates
200 POST /v1/access/revoke {"certificate":"alice"}
200 GET /v1/refusals
200 GET /v1/cluster/refusals
200 GET /v1/status
200 GET /v1/state
200 GET /v1/watch
200 GET /v1/events
410 GET /v1/history?whole=true&until={"term":9,"index":9}
200 GET /v1/wait?index=1&timeout=1ms
200 GET /v1/history?versions=true&limit=100
200 GET /v1/explain?resource=web&node=n3
200 GET /v1/config
200 GET /v1/config/versions
200 GET /v1/config/versions/1
200 GET /v1/drafts
200 GET /v1/attribute?node=n1&name=rack&lasting=1
200 GET /v1/virtual-servers
200 GET /v1/virtual-servers/front/local
200 GET /v1/databases/web/lags
404 GET /v1/databases/nothing/lags
200 GET /v1/cluster
200 GET /v1/ailments
200 GET /v1/cluster/ailments
200 GET /v1/report
200 GET /v1/cluster/report?node=n1
200 GET /v1/fencing/n2/levels
200 GET /v1/agents
200 GET /v1/agents/vip
200 POST /v1/nodes/n4/confirm-off {"typed":"n4"}
200 POST /v1/cluster/remove {"node":"n4"}
200 GET /v1/status
`

// oracle holds requests and answers against the OpenAPI file.
type oracle struct {
	t         *testing.T
	client    *Client
	doc       object
	routes    *http.ServeMux
	succeeded map[string]bool
	audited   map[string]bool // a request has left a record with its author
}

func newOracle(t *testing.T, c *Client) *oracle {
	o := &oracle{t: t, client: c, routes: http.NewServeMux(), audited: map[string]bool{}, succeeded: map[string]bool{"GET /v1/openapi.json": true}}
	if err := json.NewDecoder(fetch(t, c, "GET", "/v1/openapi.json", "").Body).Decode(&o.doc); err != nil {
		t.Fatal(err)
	}
	for _, r := range Routes() {
		o.routes.Handle(r.Pattern, http.NotFoundHandler())
	}
	return o
}

func (o *oracle) script(lines string) {
	o.t.Helper()
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		words := append(strings.SplitN(strings.TrimSpace(line), " ", 4), "")
		status, _ := strconv.Atoi(words[0])
		o.try(status, words[1]+" "+words[2], words[3])
	}
}

// try returns the answer, or the first line of a stream.
func (o *oracle) try(status int, request, body string) string {
	o.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	before := o.records(method)
	res := fetch(o.t, o.client, method, path, body)
	defer res.Body.Close()
	var answer json.RawMessage
	if err := json.NewDecoder(res.Body).Decode(&answer); err != nil && err != io.EOF || res.StatusCode != status {
		o.t.Errorf("%s: %s instead of %d: %.300s %v", request, res.Status, status, answer, err)
		return ""
	}
	_, pattern := o.routes.Handler(res.Request)
	o.succeeded[pattern] = o.succeeded[pattern] || status == http.StatusOK
	o.audited[pattern] = o.audited[pattern] || status == http.StatusOK && o.records(method) > before
	op := dig(o.doc, "paths", strings.TrimPrefix(pattern, method+" "), strings.ToLower(method))
	if body != "" {
		o.fits(request, dig(op, "requestBody", "content", "application/json", "schema"), []byte(body))
	}
	response := dig(op, "responses", strconv.Itoa(status))
	o.fits("the answer to "+request, dig(response, "content", res.Header.Get("Content-Type"), "schema"), answer)
	var failure Error
	if text, _ := response["description"].(string); status != http.StatusOK && (json.Unmarshal(answer, &failure) != nil || !strings.Contains(text, "`"+string(failure.Kind)+"`")) {
		o.t.Errorf("%s: the error %s is not described", request, answer)
	}
	return string(answer)
}

func (o *oracle) fits(what string, schema object, data []byte) {
	o.t.Helper()
	var value any
	if err := json.Unmarshal(data, &value); err != nil || schema == nil {
		o.t.Errorf("%s is not described, or is no JSON: %v", what, err)
		return
	}
	for _, wrong := range mismatches(o.doc, schema, value, "$") {
		o.t.Errorf("%s: %s", what, wrong)
	}
}

func TestMismatchesAreFound(t *testing.T) {
	var doc, value object
	if err := json.Unmarshal(openAPI, &doc); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(`{"index":"7","version":1,"text":"","held":[1],"new":true}`), &value); err != nil {
		t.Fatal(err)
	}
	got := strings.Join(mismatches(doc, object{"$ref": schemaPath + "Change"}, value, "$"), "; ")
	if want := "$ lacks changed; $.held[0] is integer, not [string]; $.index is string, not [integer]; $.new is not described"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestEveryErrorIsJSON(t *testing.T) {
	_, c := withLab(t, "n1")
	for request, want := range map[string]string{
		"GET /v1/nowhere":          "there is no GET /v1/nowhere in this API",
		"GET /v2/status":           "there is no GET /v2/status in this API",
		"DELETE /v1/config":        "there is no DELETE /v1/config in this API: use GET or POST",
		"GET /v1/nodes/n1/standby": "there is no GET /v1/nodes/n1/standby in this API: use POST",
	} {
		method, path, _ := strings.Cut(request, " ")
		res := fetch(t, c, method, path, "")
		var e Error
		if err := json.NewDecoder(res.Body).Decode(&e); err != nil || res.StatusCode != http.StatusNotFound || e.Kind != NoSuch || e.Message != want {
			t.Errorf("%s: %s, %+v, %v", request, res.Status, e, err)
		}
	}
}

func (answering) RunOutput(context.Context, string, string, uint64, int64) (*apitypes.RunOutput, error) {
	return &apitypes.RunOutput{Data: []byte("done\n")}, nil
}
