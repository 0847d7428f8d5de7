package trace

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

// OTLP's JSON is protobuf's mapping with these rules: keys in lowerCamelCase, IDs in hex, enums as
// numbers, and 64-bit numbers as decimal strings.

// Values of OTLP's enums.
const (
	kindInternal  = 1
	statusError   = 2
	severityInfo  = 9
	severityError = 17
)

// mostCauses is the customary limit for the events of a span.
const mostCauses = 128

// Origin is who sends.
type Origin struct {
	Cluster, ClusterID string
	Node, Version      string
}

type object = map[string]any

// Traces is the body of a request to /v1/traces for one episode.
func Traces(from Origin, ep Episode) ([]byte, error) {
	name := from.ClusterID + " " + ep.firstAction().Cursor().String() + " " + nanos(ep.firstAction().At)
	traceID, rootID := id(16, name), id(8, name+" root")
	var spans []object
	for i, s := range ep.Spans() {
		out := object{
			"traceId": traceID, "spanId": rootID, "name": s.Name, "kind": kindInternal,
			"startTimeUnixNano": nanos(s.Start), "endTimeUnixNano": nanos(s.End), "attributes": describe(s.Event),
		}
		if i == 0 {
			out["events"], out["droppedEventsCount"] = causes(ep)
		} else {
			out["spanId"], out["parentSpanId"] = id(8, fmt.Sprint(name, " ", s.Event.Cursor(), " ", s.Name)), rootID
		}
		if s.Failed && i == 0 {
			out["status"] = object{"code": statusError, "message": "an action failed"}
		} else if s.Failed {
			out["status"] = object{"code": statusError, "message": s.Event.What}
		}
		spans = append(spans, out)
	}
	return json.Marshal(object{"resourceSpans": []object{{
		"resource": from.resource(), "scopeSpans": []object{{"scope": from.scope(), "spans": spans}},
	}}})
}

// causes are the events of an episode that have no duration.
func causes(ep Episode) (out []object, dropped int) {
	out = []object{}
	for _, e := range ep {
		switch {
		case isAction(e) && !isFenceOrder(e):
		case len(out) == mostCauses:
			dropped++
		default:
			out = append(out, object{"timeUnixNano": nanos(e.At), "name": e.What, "attributes": describe(e)})
		}
	}
	return out, dropped
}

// Logs is the body of a request to /v1/logs.
func Logs(from Origin, events []history.Event) ([]byte, error) {
	var records []object
	for _, e := range events {
		r := object{
			"timeUnixNano": nanos(e.At), "observedTimeUnixNano": nanos(e.At), "severityNumber": severityInfo, "severityText": "INFO",
			"body": object{"stringValue": e.Text()}, "attributes": describe(e),
		}
		if e.Failed {
			r["severityNumber"], r["severityText"] = severityError, "ERROR"
		}
		records = append(records, r)
	}
	return json.Marshal(object{"resourceLogs": []object{{
		"resource": from.resource(), "scopeLogs": []object{{"scope": from.scope(), "logRecords": records}},
	}}})
}

func (o Origin) resource() object {
	return object{"attributes": attributes(
		"service.name", "holdfast", "service.namespace", o.Cluster, "service.instance.id", o.Node, "service.version", o.Version,
		"holdfast.cluster.id", o.ClusterID,
	)}
}

func (o Origin) scope() object { return object{"name": "holdfast", "version": o.Version} }

func describe(e history.Event) []object {
	cursor := ""
	if e.Index > 0 {
		cursor = e.Cursor().String()
	}
	return attributes(
		"holdfast.kind", string(e.Kind), "holdfast.what", e.What, "holdfast.why", e.Why, "holdfast.by", e.Teller(),
		"holdfast.node", e.Node, "holdfast.resource", e.Resource, "holdfast.task", e.Task, "holdfast.cursor", cursor,
	)
}

// attributes takes names and values in turn, and leaves out empty values.
func attributes(pairs ...string) []object {
	out := []object{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			out = append(out, object{"key": pairs[i], "value": object{"stringValue": pairs[i+1]}})
		}
	}
	return out
}

func nanos(t time.Time) string { return strconv.FormatInt(t.UnixNano(), 10) }

func id(bytes int, name string) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:bytes])
}
