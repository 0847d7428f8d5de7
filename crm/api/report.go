package api

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
)

// reportLimit is how long a member has for its report. All are asked at once.
const reportLimit = 15 * time.Second

// NodeReport is what only one node knows: its log, its machine and its view of the cluster.
type NodeReport struct {
	Node    string `json:"node"`
	Missing string `json:"missing,omitempty"` // why the node gave no report

	Version  string            `json:"version,omitempty"`
	At       time.Time         `json:"at,omitzero"`     // by its own clock
	Index    uint64            `json:"index,omitempty"` // of the last entry that it has applied
	Cluster  *Cluster          `json:"cluster,omitempty"`
	Problems []string          `json:"problems,omitempty"`
	System   map[string]string `json:"system,omitempty"` // texts about the machine, by name
	Log      nodelog.Excerpt   `json:"log,omitzero"`
}

// ReportQuery selects the time and the nodes of a report. The zero value selects all.
type ReportQuery struct {
	nodelog.Period
	Nodes []string
}

func (q ReportQuery) encode() string {
	v := url.Values{"node": q.Nodes}
	for name, at := range map[string]time.Time{"since": q.Since, "until": q.Until} {
		if !at.IsZero() {
			v.Set(name, at.UTC().Format(time.RFC3339Nano))
		}
	}
	return v.Encode()
}

func parseReportQuery(v url.Values) (q ReportQuery, err error) {
	q.Nodes = v["node"]
	for name, at := range map[string]*time.Time{"since": &q.Since, "until": &q.Until} {
		if text := v.Get(name); text != "" {
			if *at, err = time.Parse(time.RFC3339Nano, text); err != nil {
				return q, errorf(BadRequest, "%s=%s is no time such as 2026-03-01T14:00:00Z", name, text)
			}
		}
	}
	return q, nil
}

// reporter is a backend that can ask a member, which may be this node, for its report.
type reporter interface {
	Report(ctx context.Context, node string, p nodelog.Period) (*NodeReport, error)
}

// Report is the report of the node behind the client.
func (c *Client) Report(ctx context.Context, p nodelog.Period) (*NodeReport, error) {
	return call[NodeReport](ctx, c, http.MethodGet, "report?"+ReportQuery{Period: p}.encode(), nil)
}

// Reports has one report for each member that was asked for, also for those that are silent.
func (c *Client) Reports(ctx context.Context, q ReportQuery) ([]NodeReport, error) {
	list, err := call[[]NodeReport](ctx, c, http.MethodGet, "cluster/report?"+q.encode(), nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

func (s *Server) getReport(r *http.Request) (any, error) {
	q, err := parseReportQuery(r.URL.Query())
	if err != nil {
		return nil, err
	}
	return s.reportOf(r.Context(), Member{Name: s.self}, q.Period), nil
}

func (s *Server) getReports(r *http.Request) (any, error) {
	q, err := parseReportQuery(r.URL.Query())
	if err != nil {
		return nil, err
	}
	members := slices.Clone(s.backend.Cluster().Members)
	for _, name := range q.Nodes {
		if !slices.ContainsFunc(members, func(m Member) bool { return m.Name == name }) {
			return nil, errorf(NoSuch, "there is no node %s among the members", name)
		}
	}
	members = slices.DeleteFunc(members, func(m Member) bool { return len(q.Nodes) > 0 && !slices.Contains(q.Nodes, m.Name) })
	slices.SortFunc(members, func(a, b Member) int { return strings.Compare(a.Name, b.Name) })
	out := make([]NodeReport, len(members))
	var asked sync.WaitGroup
	for i, m := range members {
		asked.Go(func() { out[i] = s.reportOf(r.Context(), m, q.Period) })
	}
	asked.Wait()
	return out, nil
}

func (s *Server) reportOf(ctx context.Context, m Member, p nodelog.Period) NodeReport {
	backend, ok := s.backend.(reporter)
	switch {
	case !ok:
		return NodeReport{Node: m.Name, Missing: "this daemon can not collect reports"}
	case m.Witness:
		return NodeReport{Node: m.Name, Missing: "it is a witness, which serves no reports"}
	}
	ctx, cancel := context.WithTimeout(ctx, reportLimit)
	defer cancel()
	report, err := backend.Report(ctx, m.Name, p)
	if err != nil {
		return NodeReport{Node: m.Name, Missing: whySilent(err)}
	}
	report.Node = m.Name // it names a folder of the archive, so the member's own word does not count
	return *report
}
