package api

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
)

// reportLimit is how long a member has for its report. All are asked at once.
const reportLimit = 15 * time.Second

func parseReportQuery(v url.Values) (q apitypes.ReportQuery, err error) {
	q.Nodes = v["node"]
	for name, at := range map[string]*time.Time{"since": &q.Since, "until": &q.Until} {
		if text := v.Get(name); text != "" {
			if *at, err = time.Parse(time.RFC3339Nano, text); err != nil {
				return q, apitypes.Errorf(apitypes.BadRequest, "%s=%s is no time such as 2026-03-01T14:00:00Z", name, text)
			}
		}
	}
	return q, nil
}

// reporter is a backend that can ask a member, which may be this node, for its report.
type reporter interface {
	Report(ctx context.Context, node string, p nodelog.Period) (*apitypes.NodeReport, error)
}

// Report is the report of the node behind the client.
func (c *Client) Report(ctx context.Context, p nodelog.Period) (*apitypes.NodeReport, error) {
	return call[apitypes.NodeReport](ctx, c, http.MethodGet, "report?"+apitypes.ReportQuery{Period: p}.Encode(), nil)
}

// Reports has one report for each member that was asked for, also for those that are silent.
func (c *Client) Reports(ctx context.Context, q apitypes.ReportQuery) ([]apitypes.NodeReport, error) {
	list, err := call[[]apitypes.NodeReport](ctx, c, http.MethodGet, "cluster/report?"+q.Encode(), nil)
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
	return s.reportOf(r.Context(), apitypes.Member{Name: s.self}, q.Period), nil
}

func (s *Server) getReports(r *http.Request) (any, error) {
	q, err := parseReportQuery(r.URL.Query())
	if err != nil {
		return nil, err
	}
	members := slices.Clone(s.backend.Cluster().Members)
	for _, name := range q.Nodes {
		if !slices.ContainsFunc(members, func(m apitypes.Member) bool { return m.Name == name }) {
			return nil, apitypes.Errorf(apitypes.NoSuch, "there is no node %s among the members", name)
		}
	}
	members = slices.DeleteFunc(members, func(m apitypes.Member) bool { return len(q.Nodes) > 0 && !slices.Contains(q.Nodes, m.Name) })
	slices.SortFunc(members, func(a, b apitypes.Member) int { return strings.Compare(a.Name, b.Name) })
	out := make([]apitypes.NodeReport, len(members))
	var asked sync.WaitGroup
	for i, m := range members {
		asked.Go(func() { out[i] = s.reportOf(r.Context(), m, q.Period) })
	}
	asked.Wait()
	return out, nil
}

func (s *Server) reportOf(ctx context.Context, m apitypes.Member, p nodelog.Period) apitypes.NodeReport {
	backend, ok := s.backend.(reporter)
	switch {
	case !ok:
		return apitypes.NodeReport{Node: m.Name, Missing: "this daemon can not collect reports"}
	case m.Witness:
		return apitypes.NodeReport{Node: m.Name, Missing: "it is a witness, which serves no reports"}
	}
	ctx, cancel := context.WithTimeout(ctx, reportLimit)
	defer cancel()
	report, err := backend.Report(ctx, m.Name, p)
	if err != nil {
		return apitypes.NodeReport{Node: m.Name, Missing: whySilent(err)}
	}
	report.Node = m.Name // it names a folder of the archive, so the member's own word does not count
	return *report
}
