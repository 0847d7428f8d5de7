package metrics

import (
	"fmt"
	"net/url"
	"strconv"
	"time"
)

// The spans that can be asked for.
const (
	Shortest = time.Minute
	Longest  = 366 * 24 * time.Hour
)

// Query asks for series. The zero value is the last hour of all nodes side by side.
type Query struct {
	Span     time.Duration // 0 is an hour
	Until    time.Time     // zero is now
	Points   int           // at most so many steps, for small graphs; 0 is as fine as it was kept
	Nodes    []string      // none is all
	Resource string        // only this resource, or its members, with a series for each node that ran it
	Sum      bool          // add the nodes up; of a ratio take the highest
	// Metrics, if empty, are those of resources with Resource, all for a single node, and else those of nodes.
	Metrics []Metric
}

// Encode is the query of a URL.
func (q Query) Encode() string {
	v := url.Values{"node": q.Nodes}
	set := func(name, value string, given bool) {
		if given {
			v.Set(name, value)
		}
	}
	set("span", q.Span.String(), q.Span != 0)
	set("until", q.Until.UTC().Format(time.RFC3339), !q.Until.IsZero())
	set("points", strconv.Itoa(q.Points), q.Points != 0)
	set("resource", q.Resource, q.Resource != "")
	set("sum", "1", q.Sum)
	for _, m := range q.Metrics {
		v.Add("metric", string(m))
	}
	return v.Encode()
}

// ParseQuery reads what [Query.Encode] writes.
func ParseQuery(v url.Values) (q Query, err error) {
	q = Query{Nodes: v["node"], Resource: v.Get("resource"), Sum: v.Get("sum") != ""}
	if text := v.Get("span"); text != "" {
		if q.Span, err = time.ParseDuration(text); err != nil || q.Span < Shortest || q.Span > Longest {
			return q, fmt.Errorf("span=%.40q is not a duration between 1m and 8784h (one year)", text)
		}
	}
	if text := v.Get("until"); text != "" {
		if q.Until, err = time.Parse(time.RFC3339, text); err != nil || q.Until.Year() < 1972 {
			return q, fmt.Errorf("until=%.40q is not a time such as 2026-03-01T14:00:00Z", text)
		}
	}
	if text := v.Get("points"); text != "" {
		if q.Points, err = strconv.Atoi(text); err != nil || q.Points < 2 {
			return q, fmt.Errorf("points=%.40q must be a number of at least 2", text)
		}
	}
	for _, name := range v["metric"] {
		if Metric(name).Info().Metric == "" {
			return q, fmt.Errorf("there is no metric %.40q: GET /v1/openapi.json lists them", name)
		}
		q.Metrics = append(q.Metrics, Metric(name))
	}
	return q, nil
}
