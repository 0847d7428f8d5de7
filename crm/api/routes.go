package api

import (
	"net/http"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/fleetops"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobops"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/timeline"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbops"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbops"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/siteops"
)

// table is the API of a node, with who may use each route.
func (s *Server) table() []route {
	look, operate, configure, all := access{role: RoleLook}, access{role: RoleOperate}, access{role: RoleConfigure}, access{role: RoleAll}
	errands := configure.orMember().lasting()
	return []route{
		{"GET /v1/whoami", access{anybody: true}, s.answer(s.getWhoami)},
		{"GET /v1/access", look, s.answer(s.getAccess)},
		{"GET /v1/refusals", look.orMember(), s.answer(s.getRefusals)},
		{"GET /v1/cluster/refusals", look, s.answer(bare(s, (*ops.Request).AllRefusals))},
		{"GET /v1/status", look, s.answer(s.getStatus)},
		{"GET /v1/state", configure.by(stateNeed), s.answer(s.getStateAsAllowed)},
		{"GET /v1/config", configure, s.answer(bare(s, (*ops.Request).Config))},
		{"GET /v1/config/versions", look, s.answer(bare(s, (*ops.Request).Versions))},
		{"GET /v1/config/versions/{n}", configure, s.answer(named(s, "n", (*ops.Request).Version))},
		{"GET /v1/history", look.orMember().by(historyNeed), s.answer(s.getHistory)},
		{"GET /v1/drafts", configure, s.answer(bare(s, (*ops.Request).Drafts))},
		{"POST /v1/drafts", configure, s.answer(posted(s, (*ops.Request).SetDraft))},
		{"GET /v1/report", configure.orMember(), s.answer(report(s, (*ops.Request).Report))},
		{"GET /v1/cluster/report", configure, s.answer(report(s, (*ops.Request).Reports))},
		{"POST /v1/validate", configure.withDryRun(), s.answer(withOptions(s, (*ops.Request).Validate))},
		{"POST /v1/check", configure.orMember(), s.answer(posted(s, (*ops.Request).Check))},
		{"POST /v1/plan", configure.withDryRun().by(planNeed), s.answer(withOptions(s, (*ops.Request).Plan))},
		{"POST /v1/config", configure.by(s.configNeed), s.answer(s.postConfig)},
		{"POST /v1/nodes/{node}/{verb}", operate.withDryRun().by(nodeNeed), s.answer(s.once(withBody(s.postNode)))},
		{"POST /v1/resources/{rsc}/{verb}", operate.withDryRun().by(s.resourceNeed), s.answer(s.once(withBody(s.postResource)))},
		{"POST /v1/checks/{rsc}", operate.by(namedNeed), s.answer(named(s, "rsc", (*ops.Request).RunChecks))},
		{"GET /v1/virtual-servers", look, s.answer(named(s, "resource", lbops.VirtualServers))},
		{"GET /v1/virtual-servers/{rsc}/local", look.orMember(), s.answer(s.getDirected)},
		{"POST /v1/virtual-servers/{rsc}/{server}/{verb}", operate.withDryRun().by(namedNeed), s.answer(withBody(s.postServer))},
		{"GET /v1/databases", look, s.answer(s.getDatabases)},
		{"POST /v1/databases/{rsc}/{verb}", all.withDryRun(), s.answer(withBody(s.postDatabase))},
		{"POST /v1/database-readings/{rsc}", all.orMember(), s.answer(withBody(s.postReading))},
		{"POST /v1/address-clients/{node}", all.orMember().withContent(64 << 20), s.answer(withBody(s.postClients))},
		{"GET /v1/databases/{rsc}/lags", look.orMember(), s.answer(named(s, "rsc", dbops.Lags))},
		{"GET /v1/site", look, s.answer(s.withSite(s.getSites))},
		{"GET /v1/site/cached", look.orMember(), s.answer(s.withSite(s.getCachedSites))},
		{"GET /v1/site/servers", look.orMember(), s.answer(s.withSite(s.getSiteServers))},
		{"GET /v1/site/report", look, s.answer(s.withSite(s.getSiteReport))},
		{"POST /v1/site/report", operate.orSite(), s.answer(s.withSite(withBody(s.postSiteReport)))},
		{"POST /v1/site/switchover", operate.withDryRun().orSite(), s.answer(s.withSite(withBody(s.postSwitchover)))},
		{"POST /v1/site/takeover", all.withDryRun(), s.answer(s.withSite(withBody(s.postTakeover)))},
		{"POST /v1/site/drill", all.withDryRun(), s.answer(s.withSite(withBody(s.postDrill)))},
		{"GET /v1/ailments", look.orMember(), s.answer(s.getAilments)},
		{"GET /v1/cluster", look, s.answer(s.getCluster)},
		{"GET /v1/cluster/ailments", look, s.answer(bare(s, (*ops.Request).AllAilments))},
		{"POST /v1/cluster/token", all, s.answer(posted(s, (*ops.Request).Token))},
		{"POST /v1/cluster/leave", all, s.answer(s.postLeave)},
		{"POST /v1/cluster/stop", all.withDryRun(), s.answer(posted(s, (*ops.Request).Shutdown))},
		{"POST /v1/cluster/addresses", all.withDryRun(), s.answer(posted(s, (*ops.Request).SetAddresses))},
		{"POST /v1/cluster/rekey", all, s.answer(bare(s, (*ops.Request).Rekey))},
		{"POST /v1/cluster/maintenance", operate.withDryRun().by(maintenanceNeed), s.answer(s.once(posted(s, (*ops.Request).Maintenance)))},
		{"POST /v1/cluster/remove", all, s.answer(posted(s, (*ops.Request).Remove))},
		{"POST /v1/cluster/recover", all.withDryRun(), s.answer(posted(s, (*ops.Request).Recover))},
		{"GET /v1/cluster/backup", all, s.answer(bare(s, (*ops.Request).Backup))},
		{"GET /v1/cluster/backup-with-secrets", all, s.answer(bare(s, (*ops.Request).BackupWithSecrets))},
		{"POST /v1/cluster/restore", all.withDryRun(), s.answer(posted(s, (*ops.Request).Restore))},
		{"GET /v1/store", look, s.answer(bare(s, (*ops.Request).Store))},
		{"GET /v1/store/keys", all, s.getStoreKeys},
		{"POST /v1/store/keys", all, s.answer(posted(s, (*ops.Request).LoadStore))},
		{"GET /v1/store/znodes", all, s.answer(s.getZnode)},
		{"POST /v1/store/znodes/delete", all, s.answer(posted(s, (*ops.Request).DeleteZnode))},
		{"POST /v1/store/znodes/acl", all, s.answer(posted(s, (*ops.Request).SetZnodeACL))},
		{"GET /v1/fencing/{node}/levels", operate, s.answer(named(s, "node", (*ops.Request).FenceLevels))},
		{"POST /v1/fencing/{node}/test", operate, s.answer(named(s, "node", (*ops.Request).TestFencing))},
		{"POST /v1/fencing/{node}/cleanup", operate.withDryRun(), s.answer(named(s, "node", (*ops.Request).CleanupFencing))},
		{"GET /v1/attribute", look, s.answer(s.getAttribute)},
		{"POST /v1/attribute", configure.withDryRun(), s.answer(s.once(withBody(s.postAttribute)))},
		{"POST /v1/alerts/test", operate, s.answer(posted(s, (*ops.Request).TestAlerts))},
		{"GET /v1/explain", look, s.answer(s.getExplain)},
		{"GET /v1/agents", look, s.answer(s.getAgents)},
		{"GET /v1/agents/{agent}", look.orMember().by(agentNeed), s.answer(s.getAgent)},
		{"GET /v1/access/authority", access{anybody: true}, s.answer(bare(s, (*ops.Request).Authority))},
		{"POST /v1/access/link", look.rarely(), s.answer(posted(s, (*ops.Request).SignIn))},
		{"POST /v1/access/sign-out", look.rarely(), s.answer(posted(s, (*ops.Request).SignOut))},
		{"GET /v1/access/certificates", all, s.answer(bare(s, (*ops.Request).Certificates))},
		{"POST /v1/access/certificates", all, s.answer(posted(s, (*ops.Request).IssueCertificate))},
		{"POST /v1/access/revoke", all, s.answer(posted(s, (*ops.Request).Revoke))},
		{"GET /v1/locks", look, s.answer(s.getLocks)},
		{"POST /v1/locks", operate, s.answer(withBody(s.postLock))},
		{"POST /v1/locks/{session}/{verb}", operate, s.answer(withBody(s.postClaim))},
		{"GET /v1/tickets", look, s.answer(bare(s, siteops.Tickets))},
		{"POST /v1/tickets/{ticket}/{verb}", operate.withDryRun().by(ticketNeed), s.answer(s.once(withBody(s.postTicket)))},
		{"GET /v1/jobs", look, s.answer(bare(s, jobops.Jobs))},
		{"GET /v1/jobs/{job}", look, s.answer(s.getJob)},
		{"GET /v1/jobs/{job}/runs/{run}", look, s.answer(s.getRun)},
		{"GET /v1/jobs/{job}/output/{token}", operate.orMember().by(jobNeed), s.answer(s.getRunOutput)},
		{"POST /v1/jobs/{job}/runs", operate.by(runNeed), s.answer(withBody(s.postRun))},
		{"POST /v1/jobs/{job}/{verb}", operate.by(jobNeed), s.answer(withBody(s.postJob))},
		{"POST /v1/exec", errands.by(s.execNeed), func(w http.ResponseWriter, r *http.Request) { s.postErrand(w, r, new(remoteexec.Run), nil) }},
		{"POST /v1/exec/get", errands, func(w http.ResponseWriter, r *http.Request) { s.postErrand(w, r, new(remoteexec.Get), nil) }},
		{"POST /v1/exec/put", errands.withContent(remoteexec.MaxFile), s.postFile},
		{"POST /v1/roll", configure.withDryRun(), s.answer(posted(s, fleetops.StartRoll))},
		{"GET /v1/roll", look, s.answer(bare(s, fleetops.Roll))},
		{"GET /v1/rollout", look, s.answer(bare(s, fleetops.Rollout))},
		{"GET /v1/roll/output/{node}", configure.orMember(), s.answer(s.getRollOutput)},
		{"POST /v1/roll/{verb}", configure, s.answer(withBody(s.postRoll))},
		{"GET /v1/files", look, s.answer(bare(s, fleetops.Files))},
		{"GET /v1/files/difference", configure, s.answer(s.getFileDifference)},
		{"POST /v1/files/repair", configure, s.answer(posted(s, fleetops.RepairFile))},
		{"GET /v1/secrets", configure, s.answer(bare(s, (*ops.Request).Secrets))},
		{"POST /v1/secrets/{secret}", configure, s.answer(withBody(s.postSecret))},
		{"POST /v1/delivery", all.orMember(), s.answer(posted(s, fleetops.Deliver))},
		{"GET /v1/figures", look, s.answer(s.getFigures)},
		{"GET /v1/figures/latest", look, s.answer(s.getLatestFigures)},
		{"GET /v1/metrics", look, s.answer(s.getMetrics)},
		{"GET /v1/clock", look.orMember(), s.answer(getClock)},
		{"GET /v1/watchdog-lease/{node}", look.orMember(), s.answer(s.getWatchdogLease)},
		{"GET /v1/names", look, s.answer(bare(s, (*ops.Request).Names))},
		{"GET /v1/watch", look, s.getWatch},
		{"GET /v1/openapi.json", access{anybody: true}, getOpenAPI},
		{"GET /v1/events", look, s.getEvents},
		{"GET /v1/wait", look, s.getWait},
	}
}

// The handlers below take arguments from several places of a request, or need nothing of package ops.

func (s *Server) getWhoami(r *http.Request) (any, error) { return s.RightsOf(s.request(r).Person), nil }

func (s *Server) getAccess(*http.Request) (any, error) {
	return s.ops.ACLs.List(s.backend.State()), nil
}

func (s *Server) getRefusals(*http.Request) (any, error) { return s.refusals.All(), nil }

func (s *Server) getStatus(*http.Request) (any, error) { return s.Feed().Status(), nil }

func (s *Server) getCluster(*http.Request) (any, error) { return s.backend.Cluster(), nil }

func (s *Server) getAilments(*http.Request) (any, error) {
	return append([]string{}, s.backend.Cluster().Ailments()...), nil
}

func (s *Server) getAgents(*http.Request) (any, error) { return s.ops.Catalog.Written(), nil }

func (s *Server) getAgent(r *http.Request) (any, error) {
	return s.ops.Catalog.Describe(r.PathValue("agent"))
}

func (s *Server) getStateAsAllowed(r *http.Request) (any, error) {
	if s.RightsOf(s.request(r).Person).Has(RoleConfigure) {
		return s.backend.State().WithoutRuns(), nil
	}
	return grant.Outline(s.backend.State()), nil
}

func (s *Server) getHistory(r *http.Request) (any, error) {
	q, err := parseHistoryQuery(r.URL.Query())
	if err != nil {
		return nil, err
	}
	return timeline.Events(s.backend, q)
}

func report[T any](s *Server, op func(*ops.Request, ReportQuery) (T, error)) handler {
	return func(r *http.Request) (any, error) {
		q, err := parseReportQuery(r.URL.Query())
		if err != nil {
			return nil, err
		}
		return op(s.request(r), q)
	}
}

func (s *Server) getExplain(r *http.Request) (any, error) {
	return s.request(r).Explain(r.URL.Query().Get("resource"), r.URL.Query().Get("node"))
}

func (s *Server) getDirected(r *http.Request) (any, error) {
	return lbops.Directed(s.request(r), r.PathValue("rsc"), r.URL.Query().Get("index"))
}

func (s *Server) postConfig(r *http.Request) (any, error) {
	return withOptions(s, func(req *ops.Request, c Candidate) (*Change, error) { return req.Commit(c, flag(r, "prune")) })(r)
}

func (s *Server) postNode(r *http.Request, body NodeRequest) (any, error) {
	return s.request(r).Node(r.PathValue("node"), r.PathValue("verb"), body)
}

func (s *Server) postResource(r *http.Request, body ResourceRequest) (any, error) {
	return s.request(r).Resource(r.PathValue("rsc"), r.PathValue("verb"), body)
}

func (s *Server) postServer(r *http.Request, body ServerRequest) (any, error) {
	return lbops.SetServer(s.request(r), r.PathValue("rsc"), r.PathValue("server"), r.PathValue("verb"), body)
}

func (s *Server) postLeave(r *http.Request) (any, error) { return s.request(r).Leave(flag(r, "force")) }

func (s *Server) getAttribute(r *http.Request) (any, error) {
	q := r.URL.Query()
	a := Attribute{Node: q.Get("node"), Name: q.Get("name"), Lasting: flag(r, "lasting"), Utilization: flag(r, "utilization"), Resource: q.Get("resource")}
	return s.attributeRequest(r).Attribute(a, flag(r, "latest"))
}

func (s *Server) postAttribute(r *http.Request, a Attribute) (any, error) {
	return s.attributeRequest(r).SetAttribute(a)
}

// attributeRequest has this node as the author of what its resource agents set, which run as root. What they measure at
// each monitor would crowd everything else out of the history.
func (s *Server) attributeRequest(r *http.Request) *ops.Request {
	req := s.request(r)
	if req.Agent = req.Root && r.Header.Get(agentHeader) != ""; req.Agent {
		req.By = s.self
	}
	return req
}

// nowhere answers a request that no route matches. A known path with another method is no-such too, as
// it was released.
func nowhere(r *http.Request) (any, error) {
	var methods []string
	for _, route := range Routes() {
		if method, path, _ := strings.Cut(route.Pattern, " "); method != r.Method && matches(path, r.URL.Path) {
			methods = append(methods, method)
		}
	}
	if len(methods) > 0 {
		return nil, apitypes.Errorf(NoSuch, "there is no %s %s in this API: use %s", r.Method, r.URL.Path, strings.Join(methods, " or "))
	}
	return nil, apitypes.Errorf(NoSuch, "there is no %s %s in this API", r.Method, r.URL.Path)
}

func matches(pattern, path string) bool {
	want, got := strings.Split(pattern, "/"), strings.Split(path, "/")
	for i := range min(len(want), len(got)) {
		if want[i] != got[i] && !strings.HasPrefix(want[i], "{") {
			return false
		}
	}
	return len(want) == len(got)
}
