package api

import (
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/access/refusals"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/tcpreset"
)

// routeText is what the OpenAPI file says of a route beyond the table of routes and the Go types.
type routeText struct {
	id, summary, more string
	params            []param // of the query, and of the path where pathParams has none
	body, answer      any     // values of the Go types
	lines             bool    // the answer is a stream of them
	keyed             bool    // it takes an idempotency key
	try               string  // a request that succeeds, as "POST /v1/… BODY", unless the oracle's scripts have one
	errors            []Kind  // beyond those that any route can give
}

type param struct {
	name, kind, text string // a kind with "!" is required
	values           []string
}

var pathParams = map[string]param{
	"n":      {kind: "integer", text: "The number of a version."},
	"node":   {kind: "string", text: "The name of a node. Standby, online, maintenance and ready take several, separated by commas, as one change."},
	"rsc":    {kind: "string", text: "The name of a resource, group or clone."},
	"server": {kind: "string", text: "The name of a server of that virtual server."},
	"ticket": {kind: "string", text: "The name of a ticket."},
	"job":    {kind: "string", text: "The name of a job."},
	"run":    {kind: "integer", text: "The number of a run."},
	"agent":  {kind: "string", text: "An agent, such as `vip` or `ocf:heartbeat:IPaddr2`."},
}

var (
	nodeFilter     = param{name: "node", kind: "string", text: "Only events for this node."}
	resourceFilter = param{name: "resource", kind: "string", text: "Only events for this resource or its members."}
	period         = []param{{name: "since", kind: "time", text: "The start of the log excerpt."}, {name: "until", kind: "time", text: "The end of the log excerpt."}}
	forced         = param{name: "force", kind: "flag", text: "Override safety checks, as `-F` does."}
	strictness     = []param{
		forced,
		{name: "unasked", kind: "flag", text: "Do not check whether the nodes can run new or changed resources."},
		{name: "all", kind: "flag", text: "Check all resources on the nodes, not only new or changed ones."},
	}

	changeErrors = []Kind{NoQuorum, Unknown, NotApplicable} // what any change through the log can give
)

func changeErrorsAnd(more ...Kind) []Kind { return append(more, changeErrors...) }

func metricNames() string {
	var names []string
	for _, m := range metrics.All {
		names = append(names, "`"+string(m.Metric)+"`")
	}
	return strings.Join(names, ", ")
}

var routeTexts = map[string]routeText{
	"GET /v1/openapi.json": {id: "getOpenAPI", summary: "Get this description", answer: map[string]any{}},
	"GET /v1/whoami":       {id: "getWhoami", summary: "Get the caller's name and permissions", answer: Rights{}, try: "GET /v1/whoami"},
	"GET /v1/status": {
		id: "getStatus", summary: "Get the status", answer: Status{},
		more: "Nodes, resources, failures, fencings and blocked actions, as this node sees them. Also available without quorum.",
	},
	"GET /v1/state": {
		id: "getState", summary: "Get the replicated state", answer: state.State{},
		more:   "For debugging. Unlike all other responses, its fields may change in any version.",
		params: []param{{name: asAllowed, kind: "flag", text: "Omit data that the caller may not see. The role `look` is enough then."}},
	},
	"GET /v1/watch": {
		id: "watchStatus", summary: "Follow the status", answer: Status{}, lines: true,
		more:   "A whole status on each change, at most five times a second and at least every 15 s. It skips states in between: `/v1/events` has every change.",
		params: []param{{name: "index", kind: "integer", text: "The index of the status that the client has. The first line is left out if there is no newer one."}},
	},
	"GET /v1/events": {
		id: "followEvents", summary: "Follow every event in order", answer: News{}, lines: true, errors: []Kind{Gone, NoSuch},
		more: "Each event of the history once and in order, with its reason. After a disconnect, pass the cursor of the last line to any node. " +
			"With `Accept: text/event-stream` the lines are the data of server-sent events whose id is the cursor; notices have the type `notice`.",
		params: []param{
			{name: "after", kind: "string", text: "A cursor, or `0` for the oldest event that is kept. Without it the stream begins now."},
			{name: "Last-Event-ID", kind: "header", text: "A cursor. It overrides `after`."},
			nodeFilter, resourceFilter,
		},
	},
	"GET /v1/wait": {
		id: "waitForChange", summary: "Follow a change until it has had its effect", answer: Event{}, lines: true,
		more: "The operations that follow from a change. The last line has `final`. Query the node that accepted the change.",
		params: []param{
			{name: "index", kind: "integer!", text: "The `index` of the change."},
			{name: "object", kind: "string", text: "The change's `object`, whose operations count even if they began earlier."},
			{name: "timeout", kind: "string", text: "How long to wait, such as `90s`. The default and maximum is 24 hours."},
		},
	},
	"GET /v1/history": {
		id: "getHistory", summary: "List past events", more: "The oldest first. Each node keeps a month.", answer: []history.Event{}, errors: []Kind{NoSuch, Gone},
		params: []param{
			{name: "since", kind: "time", text: "Omit events before this time."},
			{name: "limit", kind: "integer", text: "Return at most this many of the newest events."},
			nodeFilter, resourceFilter,
			{name: "after", kind: "string", text: "Only after this log position, such as `{\"term\":2,\"index\":41}`."},
			{name: "until", kind: "string", text: "Only up to this log position."},
			{name: "versions", kind: "boolean", text: "Include the text of each configuration. That needs the role `configure`."},
			{name: "whole", kind: "boolean", text: "Answer `gone` if this node may lack events between `after` and `until`."},
		},
	},
	"GET /v1/explain": {
		id: "explain", summary: "Explain where a resource runs", answer: Explanation{}, errors: []Kind{NoSuch, NotApplicable},
		params: []param{{name: "resource", kind: "string!", text: "The resource."}, {name: "node", kind: "string", text: "Explain why it does or does not run on this node."}},
	},
	"GET /v1/names": {id: "getNames", summary: "List names for completion", answer: Names{}, try: "GET /v1/names"},

	"GET /v1/config":              {id: "getConfig", summary: "Get the active configuration", answer: Configuration{}},
	"GET /v1/config/versions":     {id: "listVersions", summary: "List the versions that are kept", more: "The newest first.", answer: []ConfigInfo{}},
	"GET /v1/config/versions/{n}": {id: "getVersion", summary: "Get an earlier configuration", answer: Configuration{}, errors: []Kind{NoSuch}},
	"POST /v1/config": {
		id: "commitConfig", summary: "Apply a configuration", body: Candidate{}, answer: Change{}, errors: changeErrorsAnd(Invalid, Stale, Unsafe),
		params: []param{forced, {name: "prune", kind: "flag", text: "Remove the documents that are not sent. Without this or `force`, leaving one out or emptying it is refused, except for root at the control socket."}},
		more: "Send all documents, and as `base` the version that they are based on. If exactly these documents are active, " +
			"the answer is `\"changed\": false` whatever `base` is, so a request whose answer was lost can be repeated. A change of permissions needs the role `all`.",
	},
	"POST /v1/validate": {
		id: "validateConfig", summary: "Check a configuration", body: Candidate{}, answer: Verdict{}, params: strictness, errors: []Kind{Invalid},
		more: "An invalid configuration gives `\"ok\": false` and diagnostics, not an error.",
	},
	"POST /v1/plan": {
		id: "plan", summary: "Plan a configuration or a simulated event", body: Candidate{}, answer: Plan{}, params: strictness, errors: []Kind{Invalid, NoSuch},
		more: "With `unchanged`, the plan is about `if` alone, and the role `look` is enough.",
	},
	"POST /v1/check": {
		id: "checkResources", summary: "Check whether this node could run resources", body: CheckRequest{}, answer: []precheck.Answer{},
		more: "Members call this on each other before a commit. Results are in the order of the request.",
	},
	"GET /v1/drafts": {id: "listDrafts", summary: "List the configuration drafts", answer: []state.Draft{}},
	"POST /v1/drafts": {
		id: "setDraft", summary: "Save or delete a draft", body: state.SetDraft{}, answer: Change{}, errors: changeErrorsAnd(NoSuch, Stale),
		more: "The text is not checked. `index` of the answer is the draft's revision.",
	},

	"POST /v1/nodes/{node}/{verb}": {
		id: "changeNode", summary: "Act on a node", body: NodeRequest{}, answer: Change{}, keyed: true, errors: changeErrorsAnd(NoSuch, Unsafe, Exists),
		more: "`fence` and `confirm-off` need the role `all`. Each `fence` is another fencing: give it an idempotency key.",
		params: []param{{
			name: "verb", kind: "string", values: []string{"standby", "online", "maintenance", "ready", "fence", "confirm-off"},
			text: "`standby` moves its resources away until `online`. `maintenance` suspends its management until `ready`. " +
				"`fence` reboots it. `confirm-off` declares that a lost node has no power.",
		}},
	},
	"POST /v1/resources/{rsc}/{verb}": {
		id: "changeResource", summary: "Act on a resource", body: ResourceRequest{}, answer: Change{}, keyed: true, errors: changeErrorsAnd(NoSuch, Unsafe),
		more: "Each `restart`, and each `move` without a node, acts again: give it an idempotency key. With `cleanup`, the name `-` means all resources. Permission to operate this resource is enough.",
		params: []param{{
			name: "verb", kind: "string",
			values: []string{"start", "stop", "restart", "promote", "demote", "manage", "unmanage", "maintenance", "move", "ban", "prefer", "clear", "cleanup"},
			text: "`start`, `stop`, `promote` and `demote` set its target role. `unmanage` and `maintenance` suspend its management. `move` moves it to another node once. " +
				"`ban` and `prefer` add a rule, which `clear` removes. `cleanup` clears failures.",
		}},
	},
	"POST /v1/checks/{rsc}": {id: "runChecks", summary: "Run a resource's health checks once", answer: []CheckResult{}, errors: []Kind{NoSuch, NotApplicable}},
	"GET /v1/attribute": {
		id: "getAttribute", summary: "Read an attribute", more: "`value` is null if it is not set.", answer: Attribute{}, errors: []Kind{NoSuch},
		params: []param{
			{name: "name", kind: "string!", text: "The attribute."},
			{name: "node", kind: "string", text: "The attribute's node. Omit it for a cluster attribute."},
			{name: "lasting", kind: "flag", text: "Read a permanent attribute, which survives a reboot."},
			{name: "utilization", kind: "flag", text: "Read a utilization value: a node's capacity or a resource's requirement."},
			{name: "resource", kind: "string", text: "The resource, for a utilization."},
			{name: "latest", kind: "flag", text: "Include a delayed change that this node holds."},
		},
	},
	"POST /v1/attribute": {
		id: "setAttribute", summary: "Set or remove an attribute", body: Attribute{}, answer: Change{}, keyed: true, errors: changeErrorsAnd(NoSuch),
		more:   "A null `value` removes it. Each `add` adds again: give it an idempotency key.",
		params: []param{{name: agentHeader, kind: "header", text: "Sent by resource agents, whose changes are not events of the history. It counts only for root."}},
	},

	"GET /v1/virtual-servers": {
		id: "listVirtualServers", summary: "List virtual servers with their servers and connections", answer: []VirtualServer{}, errors: []Kind{NoSuch, NotApplicable},
		params: []param{{name: "resource", kind: "string", text: "Only this virtual server."}},
	},
	"GET /v1/virtual-servers/{rsc}/local": {
		id: "getDirected", summary: "Get the servers of a virtual server that runs on this node", answer: balance.Status{},
		params: []param{{name: "index", kind: "integer", text: "Answer only when this entry of the log has taken effect."}},
	},
	"GET /v1/site": {
		id: "getSites", try: "GET /v1/site", summary: "Get the roles of both sites and the progress of their databases", answer: apitypes.Sites{}, errors: []Kind{NotApplicable, NoQuorum},
	},
	"GET /v1/site/cached": {
		id: "getCachedSites", try: "GET /v1/site/cached", summary: "Get this node's latest observation of both sites", answer: apitypes.Sites{}, errors: []Kind{NotApplicable, Unavailable},
	},
	"GET /v1/site/servers": {
		id: "getSiteServers", try: "GET /v1/site/servers", summary: "Get the WAL positions of the servers on this node", answer: apitypes.SiteServers{}, errors: []Kind{NotApplicable},
	},
	"GET /v1/site/report": {
		id: "getSiteReport", try: "GET /v1/site/report", summary: "Get this site's role without asking the other site", answer: apitypes.SiteReport{}, errors: []Kind{NotApplicable, NoQuorum},
	},
	"POST /v1/site/report": {
		id: "askSite", summary: "Get this site's report for the other site", body: apitypes.SiteQuestion{}, answer: apitypes.SiteReport{}, errors: []Kind{NotApplicable, NoQuorum},
		try: "POST /v1/site/report {}",
	},
	"POST /v1/site/switchover": {
		id: "switchSites", summary: "Begin a switchover to the standby site", body: apitypes.SwitchoverRequest{}, answer: apitypes.SiteChange{}, errors: changeErrorsAnd(Unsafe, NoSuch),
		more: "The switchover is complete when `GET /v1/site` reports the new primary site as `serving`.",
		try:  "POST /v1/site/switchover?dry-run=1 {}",
	},
	"POST /v1/site/drill": {
		id: "drillSite", summary: "Start or end a drill at the standby site", body: apitypes.DrillRequest{}, answer: apitypes.DrillChange{}, errors: changeErrorsAnd(Unsafe),
		more: "`GET /v1/site/report` shows the phase of the drill.",
		try:  "POST /v1/site/drill?dry-run=1 {}",
	},
	"POST /v1/site/takeover": {
		id: "takeOverSite", summary: "Make this site the primary site", body: apitypes.TakeoverRequest{}, answer: apitypes.SiteChange{}, errors: changeErrorsAnd(Unsafe),
		more: "Make a dry run first, then verify that the other site is off, and send the dry run's `revision`.",
		try:  `POST /v1/site/takeover?dry-run=1 {"revision":0}`,
	},
	"GET /v1/databases/{rsc}/lags": {
		id: "getLags", summary: "Get the lags of the replicas that follow a primary on this node", more: "The status of any node has them too.",
		answer: apitypes.Lags{}, errors: []Kind{NoSuch},
	},
	"GET /v1/databases": {
		id: "getDatabases", summary: "Describe the databases, with positions read from their servers", answer: []apitypes.Database{}, try: "GET /v1/databases",
	},
	"POST /v1/databases/{rsc}/{verb}": {
		id: "changeDatabase", summary: "Rebuild a replica, choose the primary, or restore a backup", more: "The findings of a dry run say which writes the database would lose.",
		body: apitypes.DatabaseRequest{}, answer: Change{}, errors: changeErrorsAnd(NoSuch, Unsafe),
		params: []param{{name: "verb", kind: "string", values: []string{"rebuild", "promote", "restore"}, text: "As in `crm db`."}},
	},
	"POST /v1/database-readings/{rsc}": {
		id: "readDatabase", summary: "Read the position of a database on this node", body: apitypes.ReadingRequest{}, answer: datagate.Reading{}, errors: []Kind{NoSuch, NotApplicable},
	},
	"POST /v1/address-clients/{node}": {
		id: "tellClients", summary: "Tell this node who is connected to another node's virtual addresses", body: tcpreset.Report{}, answer: struct{}{}, errors: []Kind{NoSuch},
	},
	"POST /v1/virtual-servers/{rsc}/{server}/{verb}": {
		id: "changeServer", summary: "Drain a server or set its weight", body: ServerRequest{}, answer: Change{}, errors: changeErrorsAnd(NoSuch, Unsafe),
		params: []param{{name: "verb", kind: "string", values: []string{"drain", "ready", "weight"}, text: "`drain` gives it no new connections until `ready`. `weight` overrides the configured weight."}},
	},

	"GET /v1/store": {id: "getStore", summary: "Get the statistics of the coordination store", more: "Its keys are read and written by etcd's API.", answer: Store{}, try: "GET /v1/store"},
	"GET /v1/store/keys": {
		id: "dumpStore", summary: "Get all keys of the store at one revision", answer: transfer.Line{}, lines: true, try: "GET /v1/store/keys",
		more: "Keys of sessions are left out. The answer is complete only if it ends with the checksum.",
	},
	"POST /v1/store/keys": {
		id: "loadStore", summary: "Import or restore keys, in chunks", body: kv.Load{}, answer: kv.Loaded{}, errors: changeErrorsAnd(Exists, Stale),
		more: "The keys appear together with the last chunk, with new revisions, and all watches are cancelled. Sessions and their keys stay as they are.",
		try:  `POST /v1/store/keys {"id":1,"mode":"add","keys":[{"key":"YQ==","create":2,"mod":2,"version":1},{"znode":{"path":"/a","data":null,"acl":[{"perms":31,"scheme":"world","id":"anyone"}]}}],"finish":{"revision":2,"at":1}}`,
	},
	"GET /v1/store/znodes": {
		id: "getZnode", summary: "Get a znode of ZooKeeper's tree, whatever its ACL", answer: apitypes.Znode{}, errors: []Kind{NoSuch, NoQuorum},
		params: []param{
			{name: "path", kind: "string!", text: "The path of the znode."},
			{name: "below", kind: "string", values: []string{"children", "all"}, text: "Also list the paths of its children, or of all znodes below it."},
			{name: "local", kind: "flag", text: "Read this node's copy, which works without quorum."},
		},
		try: "GET /v1/store/znodes?path=/&below=all",
	},
	"POST /v1/store/znodes/delete": {
		id: "deleteZnode", summary: "Delete a znode, whatever its ACL", body: apitypes.ZnodeDeletion{}, answer: apitypes.ZnodesDeleted{}, errors: changeErrorsAnd(),
		try: `POST /v1/store/znodes/delete {"path":"/a"}`,
	},
	"POST /v1/store/znodes/acl": {
		id: "setZnodeACL", summary: "Replace the ACL of a znode", body: apitypes.ZnodeACL{}, answer: apitypes.ZnodesChanged{}, errors: changeErrorsAnd(NoSuch),
		try: `POST /v1/store/znodes/acl {"path":"/","acl":["world:anyone:cdrwa"]}`,
	},

	"GET /v1/cluster":          {id: "getCluster", summary: "Get members, links and quorum", answer: Cluster{}},
	"GET /v1/ailments":         {id: "getAilments", summary: "List this node's problems, such as bad links or a full disk", answer: []string{}},
	"GET /v1/cluster/ailments": {id: "getAllAilments", summary: "List the problems of all nodes", answer: []string{}},
	"GET /v1/report":           {id: "getReport", summary: "Get this node's log, machine and view of the cluster", answer: NodeReport{}, params: period},
	"GET /v1/metrics": {
		id: "getMetrics", summary: "Get this node's Prometheus metrics", answer: []string{}, try: "GET /v1/metrics",
		more: "The response lists the lines of the text format. Prometheus itself scrapes the `metrics-port`.",
	},
	"GET /v1/figures": {
		id: "getFigures", summary: "Get time series of the nodes' metrics", answer: metrics.Graphs{}, errors: []Kind{NoSuch}, try: "GET /v1/figures?span=24h",
		more: "All series share one time axis, and null is a gap. For an unreachable node, other members provide the last hour.",
		params: []param{
			{name: "span", kind: "string", text: "How far back, from `1m` to `8784h`. The default is `1h`."},
			{name: "until", kind: "time", text: "The end of the span. The default is now."},
			{name: "points", kind: "integer", text: "The maximum number of points."},
			{name: "node", kind: "list", text: "Only these nodes."},
			resourceFilter,
			{name: "sum", kind: "flag", text: "Sum the values of all nodes. For ratios, the maximum is used."},
			{name: "metric", kind: "list", text: "Only these metrics. The default is resource metrics with `resource`, all metrics for a single `node`, and node metrics otherwise: " + metricNames() + "."},
		},
	},
	"GET /v1/figures/latest": {
		id: "getLatestFigures", summary: "Get the newest measurement of each node", answer: metrics.Latest{}, errors: []Kind{NoSuch}, try: "GET /v1/figures/latest",
		params: []param{{name: "node", kind: "list", text: "Only these nodes."}},
	},
	"GET /v1/cluster/report": {
		id: "getReports", summary: "Get the reports of all members", answer: []NodeReport{}, errors: []Kind{NoSuch},
		params: append([]param{{name: "node", kind: "list", text: "Only these members."}}, period...),
	},
	"POST /v1/cluster/maintenance": {id: "setMaintenance", summary: "Begin or end the maintenance of the whole cluster", body: MaintenanceRequest{}, answer: Change{}, keyed: true, errors: changeErrors},
	"POST /v1/cluster/token": {
		id: "createToken", summary: "Create a token with which one machine can join", body: TokenRequest{}, answer: Token{}, errors: changeErrors,
		more: "Each request creates a new token. Unused tokens expire.",
	},
	"POST /v1/cluster/leave": {
		id: "leaveCluster", summary: "Permanently remove this node from the cluster", answer: Change{}, errors: changeErrorsAnd(Unsafe),
		more:   "Its resources move away first. The daemon exits after responding.",
		params: []param{{name: "force", kind: "flag", text: "Leave without quorum. The other nodes are not notified."}},
	},
	"POST /v1/cluster/rekey":  {id: "rekey", summary: "Replace this node's keys", answer: Change{}, errors: changeErrors},
	"POST /v1/cluster/remove": {id: "removeNode", summary: "Remove a node that is down", body: RemoveRequest{}, answer: Change{}, errors: changeErrorsAnd(NoSuch, Unsafe)},
	"POST /v1/cluster/addresses": {
		id: "setAddresses", summary: "Change the addresses or links of members", body: AddressRequest{}, answer: Change{}, errors: changeErrorsAnd(NoSuch, Unsafe),
		more: "All members test the new addresses first. The response is sent when the old ones are no longer used.",
		try:  "POST /v1/cluster/addresses?dry-run=1 {}",
	},
	"POST /v1/cluster/recover": {
		id: "recoverCluster", summary: "Recover from a permanent loss of quorum", body: RecoverRequest{}, answer: Recovery{}, errors: []Kind{Unsafe, NotApplicable, NoSuch, Unknown},
		more: "A dry run reports which changes may be lost.",
	},
	"GET /v1/cluster/backup":              {id: "getBackup", summary: "Get a backup of the configuration and the settings", answer: Backup{}},
	"GET /v1/cluster/backup-with-secrets": {id: "getBackupWithSecrets", summary: "Get a backup that includes the unencrypted values of the secrets", answer: Backup{}, errors: []Kind{Unavailable}, try: "GET /v1/cluster/backup-with-secrets"},
	"POST /v1/cluster/restore":            {id: "restoreBackup", summary: "Restore a backup", body: Backup{}, answer: Change{}, errors: changeErrorsAnd(Invalid, Stale)},

	"GET /v1/fencing/{node}/levels": {id: "getFenceLevels", summary: "List the devices with which this node would fence another", answer: FenceLevels{}, errors: []Kind{NoSuch}},
	"POST /v1/fencing/{node}/test": {
		id: "testFencing", summary: "Test whether a node can be fenced", more: "All other nodes query their devices. Nothing is switched off.",
		answer: FenceTest{}, errors: changeErrorsAnd(NoSuch, Stale),
	},
	"POST /v1/fencing/{node}/cleanup": {
		id: "forgetFencings", summary: "Clear a node's failed fencing attempts", more: "The name `-` means all nodes.", answer: Change{}, errors: changeErrorsAnd(NoSuch),
	},
	"POST /v1/alerts/test": {
		id: "testAlerts", summary: "Send a test message from this node to the recipients of alerts", body: AlertTestRequest{}, answer: []AlertTest{}, errors: []Kind{NoSuch},
	},

	"GET /v1/access":           {id: "getAccess", summary: "List who has which permissions", answer: AccessList{}},
	"GET /v1/refusals":         {id: "getRefusals", summary: "List the requests that this node has refused", answer: []refusals.Record{}},
	"GET /v1/cluster/refusals": {id: "getAllRefusals", summary: "List the requests that any node has refused", answer: Refusals{}},
	"GET /v1/access/authority": {id: "getAuthority", summary: "Get the certificate by which clients verify the nodes, and the nodes' URLs", answer: Authority{}, errors: []Kind{NotApplicable}},
	"POST /v1/access/link": {
		id: "signIn", summary: "Begin a session with the caller's permissions", body: LinkRequest{}, answer: SignIn{}, errors: []Kind{NotApplicable},
		more: "The answer has links for a browser, or a bearer token. Each request creates a new session. It needs no quorum.",
	},
	"POST /v1/access/sign-out": {
		id: "signOut", summary: "End sessions", more: "Ending other users' sessions needs the role `all`.", body: SignOutRequest{}, answer: Change{}, errors: changeErrors,
	},
	"GET /v1/access/certificates": {id: "listCertificates", summary: "List the client certificates that are valid", answer: []CertificateInfo{}},
	"POST /v1/access/certificates": {
		id: "issueCertificate", summary: "Issue a client certificate", more: "The private key stays with the caller.",
		body: CertificateRequest{}, answer: IssuedCertificate{}, errors: changeErrorsAnd(NoSuch),
	},
	"POST /v1/access/revoke": {id: "revokeCertificates", summary: "Revoke client certificates", body: RevokeRequest{}, answer: Change{}, errors: changeErrorsAnd(NoSuch)},

	"GET /v1/locks": {
		id: "listLocks", summary: "List the locks with their holders and waiters", answer: []apitypes.Lock{}, try: "GET /v1/locks",
		more: "Locks that only clients of etcd's API use are keys, and are listed only for the role `all`. Without quorum the list may be out of date.",
	},
	"POST /v1/locks": {
		id: "joinLock", summary: "Queue the calling process for a guarded lock", body: apitypes.LockRequest{}, answer: apitypes.LockClaim{}, errors: changeErrors,
		more: "Only at the control socket, and meant for `crm lock`, which marks its command so that the daemon finds it. The daemon kills the caller's later child processes when the session ends.",
		try:  `POST /v1/locks {"lock":"nightly","command":"reindex","ttl":30}`,
	},
	"POST /v1/locks/{session}/{verb}": {
		id: "useLock", summary: "Renew, await or release a guarded lock", body: apitypes.LockClaim{}, answer: apitypes.LockClaim{}, errors: changeErrors,
		more: "Only for the process that has queued. The body is the last answer.", try: "POST /v1/locks/1f/renew {}",
		params: []param{
			{name: "session", kind: "string", text: "The session of the claim."},
			{name: "verb", kind: "string", text: "`renew` is a keepalive. `await` answers on a change, or after a fifth of the TTL. `release` kills the processes and frees the lock.", values: []string{"renew", "await", "release"}},
		},
	},

	"GET /v1/tickets": {id: "listTickets", summary: "List the tickets", answer: []Ticket{}, try: "GET /v1/tickets"},
	"POST /v1/tickets/{ticket}/{verb}": {
		id: "changeTicket", summary: "Grant or revoke a ticket, or change its standby", body: TicketRequest{}, answer: Change{}, keyed: true, errors: changeErrorsAnd(NoSuch, Unsafe, Invalid),
		more:   "All actions except `standby` and `activate` need the role `configure`. After `revoke`, wait until the list shows the ticket as `released`.",
		params: []param{{name: "verb", kind: "string", text: "The action to perform. `update` sets attributes.", values: []string{"grant", "revoke", "standby", "activate", "update", "delete"}}},
		try:    `POST /v1/tickets/shop/grant {}`,
	},
	"GET /v1/jobs": {id: "listJobs", summary: "List the jobs", answer: []apitypes.Job{}, try: "GET /v1/jobs"},
	"GET /v1/jobs/{job}": {
		id: "getJob", summary: "Get a job's latest runs, and what they wait for", answer: apitypes.JobDetails{}, errors: []Kind{NoSuch}, try: "GET /v1/jobs/backup",
		params: []param{{name: "limit", kind: "integer", text: "The number of runs; 20 by default. Active runs are always included."}},
	},
	"GET /v1/jobs/{job}/runs/{run}": {id: "getRun", summary: "Get a run with its attempts", answer: apitypes.Run{}, errors: []Kind{NoSuch, Gone}, try: "GET /v1/jobs/backup/runs/1"},
	"GET /v1/jobs/{job}/output/{token}": {
		id: "getRunOutput", summary: "Get a part of an attempt's output", answer: apitypes.RunOutput{}, errors: []Kind{NoSuch},
		more:   "Any node answers. Repeat the request from the end of the returned data, until no data is left and the attempt has finished.",
		params: []param{{name: "token", kind: "integer", text: "The token of the attempt."}, {name: "offset", kind: "integer", text: "The byte offset to start from."}},
	},
	"POST /v1/jobs/{job}/runs": {
		id: "askRun", summary: "Queue a run of a job, or start one now", body: apitypes.RunRequest{}, answer: apitypes.Run{}, errors: changeErrorsAnd(NoSuch, Invalid),
		more: "The response is sent when the run is in the log. A request with the key of a run that is on record gets that run. " +
			"Arguments need the role `configure`, or an `acl_role` whose `operate` names the job.",
		try: `POST /v1/jobs/backup/runs {"arguments":["--full"],"key":"order-4711"}`,
	},
	"POST /v1/jobs/{job}/{verb}": {
		id: "changeJob", summary: "Stop a job's runs, pause it, or resume it", body: apitypes.JobRequest{}, answer: Change{}, errors: changeErrorsAnd(NoSuch),
		params: []param{{name: "verb", kind: "string", text: "The action to perform.", values: []string{"stop", "pause", "resume"}}}, try: `POST /v1/jobs/backup/pause {"reason":"migration"}`,
	},
	"POST /v1/cluster/stop": {
		id: "stopCluster", summary: "Stop all resources and all daemons", body: ShutdownRequest{}, answer: Change{}, errors: changeErrorsAnd(Unsafe),
		more: "The response is sent when all nodes have left, and the daemons then exit. `held` lists resources that may still run. `cancel` cancels a stop in progress.",
		try:  "POST /v1/cluster/stop?dry-run=1 {}",
	},
	"POST /v1/exec": {
		id: "runCommand", summary: "Run a command on nodes", body: remoteexec.Run{}, answer: remoteexec.Progress{}, lines: true, errors: []Kind{NoSuch, NotApplicable},
		more: "The first line names the nodes. Their output follows as it comes, and for each node one outcome. Closing the connection stops the command. " +
			"It needs no quorum. The `fleet` block can allow single commands to local users with the role `look`.",
		try: `POST /v1/exec {"on":"n1","command":["true"]}`,
	},
	"POST /v1/exec/get": {
		id: "getFile", summary: "Read a file from nodes", body: remoteexec.Get{}, answer: remoteexec.Progress{}, lines: true, errors: []Kind{NoSuch, NotApplicable},
		more: "The answer is that of a command which prints the file. A node's file is complete only if its outcome is `ok`.",
		try:  `POST /v1/exec/get {"on":"n1","path":"/etc/os-release"}`,
	},
	"POST /v1/exec/put": {
		id: "putFile", summary: "Write a file on nodes", body: remoteexec.Put{}, answer: remoteexec.Progress{}, lines: true, errors: []Kind{NoSuch, NotApplicable},
		more: "The JSON is on the first line of the body, and the bytes of the file follow it. Each node has the old file or the new one. The answer is that of a command.",
		try:  `POST /v1/exec/put {"on":"n1","path":"/dev/null/motd","size":0,"sum":"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"}`,
	},
	"POST /v1/roll": {
		id: "startRoll", summary: "Start a rolling command or reboot", body: apitypes.RollRequest{}, answer: apitypes.RollStatus{}, errors: changeErrorsAnd(NoSuch, Invalid),
		more: "The response is sent when the roll is in the log. A dry run reports what each node's turn would move or wait for now.",
		try:  `POST /v1/roll {"on":"n[1-2]","command":["apt-get","-y","upgrade"],"drain":true}`,
	},
	"GET /v1/roll":    {id: "getRoll", summary: "Get the latest roll", answer: apitypes.RollStatus{}, errors: []Kind{NoSuch}, try: "GET /v1/roll"},
	"GET /v1/rollout": {id: "getRollout", summary: "Get the latest rollout or rolling restart", answer: apitypes.Rollout{}, try: "GET /v1/rollout"},
	"GET /v1/roll/output/{node}": {
		id: "getRollOutput", summary: "Get a part of the latest roll's output on a node", answer: apitypes.RunOutput{}, errors: []Kind{NoSuch},
		params: []param{{name: "offset", kind: "integer", text: "The byte offset to start from."}}, try: "GET /v1/roll/output/n1",
	},
	"POST /v1/roll/{verb}": {
		id: "steerRoll", summary: "Resume a stopped roll, skip a node, or abort the roll", body: apitypes.SteerRequest{}, answer: apitypes.RollStatus{}, errors: changeErrorsAnd(NoSuch),
		params: []param{{name: "verb", kind: "string", text: "The action to perform.", values: []string{"resume", "skip", "abort"}}}, try: "POST /v1/roll/abort {}",
	},
	"GET /v1/files": {id: "listFiles", summary: "Check the managed files on all nodes", answer: []apitypes.File{}, try: "GET /v1/files"},
	"GET /v1/files/difference": {
		id: "compareFile", summary: "Get how a node's file differs from the configuration", answer: apitypes.FileDifference{}, errors: []Kind{NoSuch, NotApplicable},
		params: []param{{name: "path", kind: "string!", text: "The file."}, {name: "node", kind: "string!", text: "The node."}}, try: "GET /v1/files/difference?path=/etc/motd&node=n1",
	},
	"POST /v1/files/repair": {
		id: "repairFile", summary: "Undo a manual change, or run a failed `then` again", body: apitypes.FileRequest{}, answer: apitypes.Copy{}, errors: []Kind{NoSuch, NotApplicable},
		try: `POST /v1/files/repair {"path":"/etc/motd","node":"n1"}`,
	},
	"GET /v1/secrets": {id: "listSecrets", summary: "List which nodes have which secret", answer: []apitypes.Secret{}, try: "GET /v1/secrets"},
	"POST /v1/secrets/{secret}": {
		id: "setSecret", summary: "Distribute a secret to all nodes, or delete it", body: apitypes.SecretRequest{}, answer: Change{}, errors: changeErrorsAnd(NoSuch, Unsafe, Invalid),
		params: []param{{name: "secret", kind: "string", text: "The name of a secret."}}, try: `POST /v1/secrets/ipmi {"generate":true}`,
	},
	"POST /v1/delivery": {
		id: "deliver", summary: "Query this node's files and secrets", body: apitypes.DeliveryRequest{}, answer: apitypes.DeliveryAnswer{}, errors: []Kind{NotApplicable},
		more: "Used internally between members.", try: `POST /v1/delivery {"verb":"look"}`,
	},
	"GET /v1/watchdog-lease/{node}": {id: "getWatchdogLease", summary: "Check whether a node may feed its watchdog", answer: apitypes.WatchdogLease{}, try: "GET /v1/watchdog-lease/n1", more: "A restarted daemon asks the other members until it has read its own log."},

	"GET /v1/clock": {id: "getClock", summary: "Get this node's time", answer: apitypes.Clock{}, try: "GET /v1/clock", more: "The leader queries the members, and schedules jobs by the median of their clocks."},

	"GET /v1/agents":         {id: "listAgents", summary: "List the agents of this node", answer: []string{}},
	"GET /v1/agents/{agent}": {id: "getAgent", summary: "Get an agent's parameters and actions", answer: agents.Metadata{}, errors: []Kind{NoSuch}},
}

// errorTexts say what each kind of error means.
var errorTexts = map[Kind]string{
	BadRequest:    "the request is malformed or too large",
	Privilege:     "the caller lacks permission",
	NoSuch:        "there is no such object",
	Exists:        "the object already exists, or the operation is already in progress",
	Stale:         "another client changed the object first; read it again",
	NotApplicable: "the operation is not possible in the current state",
	Gone:          "this node does not have that part of the history",
	Unsafe:        "a safety check refused the change",
	Invalid:       "the configuration is invalid; see `diagnostics`",
	Internal:      "an unexpected error",
	NoQuorum:      "there is no leader, and nothing was changed",
	Unavailable:   "this node cannot answer now",
	Unknown:       "the change may or may not have been made",
	Timeout:       "there was no answer in time, and the change may still take effect",
}
