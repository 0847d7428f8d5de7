package api

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

// unrecorded lists the routes that take a POST and need no record of their own, each with the reason.
var unrecorded = map[string]string{
	"POST /v1/validate": asks, "POST /v1/check": asks, "POST /v1/plan": asks, "POST /v1/checks/{rsc}": asks, "POST /v1/alerts/test": asks,
	"POST /v1/fencing/{node}/test": asks, "POST /v1/database-readings/{rsc}": asks, "POST /v1/site/report": asks,
	"POST /v1/address-clients/{node}": internal, "POST /v1/delivery": internal,
	"POST /v1/locks": "an application's write", "POST /v1/locks/{session}/{verb}": "an application's write",

	// The fake daemon cannot complete these. They propose commands that package state requires to be audited.
	"POST /v1/site/switchover": "SetSite", "POST /v1/site/takeover": "SetSite", "POST /v1/site/drill": "SetSite", "POST /v1/cluster/stop": "SetShutdown",
	"POST /v1/cluster/addresses": "RecordAddresses", "POST /v1/cluster/recover": "Recovered", "POST /v1/fencing/{node}/cleanup": "ForgetFencings",
	"POST /v1/databases/{rsc}/{verb}": "SetAttribute",
}

const (
	asks     = "it only asks or tests"
	internal = "members use it to carry out recorded changes"
)

// records counts the entries of the audit trail that name a person.
func (o *oracle) records(method string) (n int) {
	if method == http.MethodGet {
		return 0
	}
	events, _ := o.client.History(o.t.Context(), HistoryQuery{}) // after an error, the count does not grow
	for _, e := range events {
		if e.Kind == history.Change && strings.Contains(e.By, "@") {
			n++
		}
	}
	local, _ := o.client.Refusals(o.t.Context())
	return n + len(slices.DeleteFunc(local, func(r Refusal) bool { return !r.Granted }))
}

// requireRecords fails for each route that can change something, and has never left a record.
func requireRecords(t *testing.T, oracles ...*oracle) {
	for _, r := range Routes() {
		audited := slices.ContainsFunc(oracles, func(o *oracle) bool { return o.audited[r.Pattern] })
		if exempt := strings.HasPrefix(r.Pattern, "GET ") || unrecorded[r.Pattern] != ""; audited == exempt {
			t.Errorf("%s: has left an audit record: %v; is exempt: %v", r.Pattern, audited, exempt)
		}
	}
}
