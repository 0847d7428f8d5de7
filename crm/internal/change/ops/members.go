package ops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/access/refusals"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/internal/parallel"
)

// ailmentsLimit is how long all nodes together have to answer.
const ailmentsLimit = 5 * time.Second

// AllAilments asks every member that is up. A member that does not answer is named; one
// with an older program has nothing to say.
func (r *Request) AllAilments() ([]string, error) {
	ctx, cancel := context.WithTimeout(r.Ctx, ailmentsLimit)
	defer cancel()
	members := r.Backend.Cluster().Members
	found := make([][]string, len(members))
	var asked sync.WaitGroup
	for i, m := range members {
		if m.Witness || m.State != "up" {
			continue
		}
		asked.Go(func() {
			list, err := r.Backend.Ailments(ctx, m.Name)
			if e := (*apitypes.Error)(nil); err != nil && !(errors.As(err, &e) && e.Kind == apitypes.NoSuch) {
				list = []string{fmt.Sprintf("the node could not be queried: %v", err)}
			}
			for _, text := range list {
				found[i] = append(found[i], m.Name+": "+text)
			}
		})
	}
	asked.Wait()
	out := []string{}
	for _, list := range found {
		out = append(out, list...)
	}
	return append(out, health.Ailments(r.Backend.State(), time.Now()).Texts()...), nil
}

// reportLimit is how long a member has for its report. All are asked at once.
const reportLimit = 15 * time.Second

// Report is what only this node knows.
func (r *Request) Report(q apitypes.ReportQuery) (apitypes.NodeReport, error) {
	return r.reportOf(r.Ctx, apitypes.Member{Name: r.Backend.Self()}, q.Period), nil
}

// Reports has one report for each member that is asked for.
func (r *Request) Reports(q apitypes.ReportQuery) ([]apitypes.NodeReport, error) {
	members := slices.Clone(r.Backend.Cluster().Members)
	for _, name := range q.Nodes {
		if !slices.ContainsFunc(members, func(m apitypes.Member) bool { return m.Name == name }) {
			return nil, apitypes.Errorf(apitypes.NoSuch, "there is no node %s among the members", name)
		}
	}
	members = slices.DeleteFunc(members, func(m apitypes.Member) bool { return len(q.Nodes) > 0 && !slices.Contains(q.Nodes, m.Name) })
	slices.SortFunc(members, func(a, b apitypes.Member) int { return strings.Compare(a.Name, b.Name) })
	return parallel.Map(members, func(m apitypes.Member) apitypes.NodeReport { return r.reportOf(r.Ctx, m, q.Period) }), nil
}

func (s *Service) reportOf(ctx context.Context, m apitypes.Member, p nodelog.Period) apitypes.NodeReport {
	reports := backend.ServicesOf(s.Backend).Reports
	switch {
	case reports == nil:
		return apitypes.NodeReport{Node: m.Name, Missing: "this daemon cannot collect reports"}
	case m.Witness:
		return apitypes.NodeReport{Node: m.Name, Missing: "reports cannot be collected from a witness"}
	}
	ctx, cancel := context.WithTimeout(ctx, reportLimit)
	defer cancel()
	report, err := reports.Report(ctx, m.Name, p)
	if err != nil {
		return apitypes.NodeReport{Node: m.Name, Missing: apitypes.WhySilent(err)}
	}
	report.Node = m.Name // it names a folder of the archive, so the member's own word does not count
	return *report
}

// OpenAudit opens the record of refused requests, on the disk if the backend has a place for it.
func OpenAudit(b backend.Backend, log hclog.Logger) *refusals.Book {
	if a := backend.ServicesOf(b).Audit; a != nil {
		return refusals.Open(a.RefusalsFile(), log)
	}
	return refusals.Open("", log)
}

// AllRefusals asks every member but the witnesses, and names those that do not answer.
func (r *Request) AllRefusals() (*apitypes.Refusals, error) {
	ctx, cancel := context.WithTimeout(r.Ctx, ailmentsLimit)
	defer cancel()
	out := &apitypes.Refusals{Refusals: r.Trail.Book.All(), Missing: map[string]string{}}
	others := backend.ServicesOf(r.Backend).Audit
	var mu sync.Mutex
	var asked sync.WaitGroup
	for _, m := range r.Backend.Cluster().Members {
		if others == nil || m.Witness || m.Name == r.Backend.Self() {
			continue
		}
		asked.Go(func() {
			list, err := others.Refusals(ctx, m.Name)
			mu.Lock()
			defer mu.Unlock()
			if out.Refusals = append(out.Refusals, list...); err != nil {
				out.Missing[m.Name] = apitypes.WhySilent(err)
			}
		})
	}
	asked.Wait()
	slices.SortStableFunc(out.Refusals, func(a, b apitypes.Refusal) int { return a.At.Compare(b.At) })
	out.Sessions = slices.DeleteFunc(slices.Clone(out.Refusals), func(r apitypes.Refusal) bool { return !r.Granted })
	out.Refusals = slices.DeleteFunc(out.Refusals, func(r apitypes.Refusal) bool { return r.Granted })
	return out, nil
}
