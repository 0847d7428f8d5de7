package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/fencing"
)

// Command is one change, as it travels through the log. Exactly one of the
// pointers is set.
type Command struct {
	At   int64  `json:"at"`             // proposed, in Unix milliseconds of the proposer's clock
	By   string `json:"by,omitempty"`   // the author: "root@n1", or a node's name
	Term uint64 `json:"term,omitempty"` // set on a controller's commands: refused in any other term

	// Log is the log's format when the command was proposed, from 9 on; see [Command.EncodeFor].
	// Apply fills in the fields that the state has gained in a format only if Log has reached it.
	Log uint64 `json:"log,omitempty"`

	// Clock is the cluster's time at At, if the proposer's clock is wrong; see [Command.SetClock].
	Clock int64 `json:"clock,omitempty"`

	Once *Once `json:"once,omitempty"` // set beside another pointer, for a request with an idempotency key

	Weighed uint64 `json:"weighed,omitempty"` // the index at which it was found harmless; see [State.Overtakes]

	SetConfig    *SetConfig    `json:"set-config,omitempty"`
	Join         *Join         `json:"join,omitempty"`
	Lost         *Lost         `json:"lost,omitempty"`
	Leave        *Leave        `json:"leave,omitempty"`
	Left         *Left         `json:"left,omitempty"`
	Watched      *Watched      `json:"watched,omitempty"`
	Forget       *Forget       `json:"forget,omitempty"`
	Begin        *Begin        `json:"begin,omitempty"`
	Result       *Result       `json:"result,omitempty"`
	Results      *Results      `json:"results,omitempty"`
	Expire       *Expire       `json:"expire,omitempty"`
	FenceBegin   *FenceBegin   `json:"fence-begin,omitempty"`
	FenceEnd     *FenceEnd     `json:"fence-end,omitempty"`
	FenceConfirm *FenceConfirm `json:"fence-confirm,omitempty"`
	Wake         *Wake         `json:"wake,omitempty"`
	Woken        *Woken        `json:"woken,omitempty"`
	Unfence      *Unfence      `json:"unfence,omitempty"`
	Unfenced     *Unfenced     `json:"unfenced,omitempty"`
	TakeOver     *TakeOver     `json:"take-over,omitempty"`
	TestFencing  *TestFencing  `json:"test-fencing,omitempty"`
	FenceTested  *FenceTested  `json:"fence-tested,omitempty"`
	SetNode      *SetNode      `json:"set-node,omitempty"`
	SetCluster   *SetCluster   `json:"set-cluster,omitempty"`
	SetAttribute *SetAttribute `json:"set-attribute,omitempty"`
	SetResource  *SetResource  `json:"set-resource,omitempty"`
	AddRule      *ManualRule   `json:"add-rule,omitempty"`
	ClearRules   *ClearRules   `json:"clear-rules,omitempty"`
	StartMove    *Move         `json:"start-move,omitempty"`
	EndMove      *EndMove      `json:"end-move,omitempty"`
	Restart      *Restart      `json:"restart,omitempty"`
	Cleanup      *Cleanup      `json:"cleanup,omitempty"`
	Alerted      *Alerted      `json:"alerted,omitempty"`
	Regained     *Regained     `json:"regained,omitempty"`
	SetVerdicts  *SetVerdicts  `json:"set-verdicts,omitempty"`
	SetServer    *SetServer    `json:"set-server,omitempty"`
	Survived     *Survived     `json:"survived,omitempty"`
	SetUnwatched *SetUnwatched `json:"set-unwatched,omitempty"`
	SetFaults    *SetFaults    `json:"set-faults,omitempty"`

	RenameAttribute *RenameAttribute `json:"rename-attribute,omitempty"`

	RecordAddresses *RecordAddresses `json:"record-addresses,omitempty"`

	SetDraft *SetDraft `json:"set-draft,omitempty"`

	SetTicket *SetTicket `json:"set-ticket,omitempty"`
	SetSite   *SetSite   `json:"set-site,omitempty"`

	AskRun    *jobstate.Request `json:"ask-run,omitempty"`
	OrderRuns *jobstate.Orders  `json:"order-runs,omitempty"`
	RunEnded  *jobstate.Report  `json:"run-ended,omitempty"`
	StopRuns  *StopRuns         `json:"stop-runs,omitempty"`
	SetJob    *SetJob           `json:"set-job,omitempty"`

	SetSecret   *SetSecret   `json:"set-secret,omitempty"`
	Delivered   *Delivered   `json:"delivered,omitempty"`
	RecordExec  *RecordExec  `json:"record-exec,omitempty"`
	StartRoll   *StartRoll   `json:"start-roll,omitempty"`
	StepRoll    *StepRoll    `json:"step-roll,omitempty"`
	ReportRoll  *ReportRoll  `json:"report-roll,omitempty"`
	SteerRoll   *SteerRoll   `json:"steer-roll,omitempty"`
	SetShutdown *SetShutdown `json:"set-shutdown,omitempty"`

	AddCertificate     *Certificate        `json:"add-certificate,omitempty"`
	RevokeCertificates *RevokeCertificates `json:"revoke-certificates,omitempty"`
	EndSessions        *EndSessions        `json:"end-sessions,omitempty"`
	RecordChange       *RecordChange       `json:"record-change,omitempty"`

	ForgetFencings *ForgetFencings `json:"forget-fencings,omitempty"`

	Unapplied *Unapplied `json:"unapplied,omitempty"`
	Repair    *Repair    `json:"repair,omitempty"`

	Recovered     *Recovered     `json:"recovered,omitempty"`
	RestoreBackup *RestoreBackup `json:"restore-backup,omitempty"`
}

// commands has one row for each kind of command. A new kind is a field of [Command] and a row here.
var commands = []kind{
	// Configuration.
	row[SetConfig]{apply: (*transition).setConfig, unchanged: configInForce, added: []addition[SetConfig]{
		optional(8, (*SetConfig).hasPlan, (*SetConfig).dropPlan),
		optional(9, func(c *SetConfig) bool { return len(c.Parted) > 0 }, func(c *SetConfig) { c.Parted = nil }), // else the status does not warn of them
		{format: (*SetConfig).format},
		required(JobRulesFormat, (*SetConfig).needsJobRulesFormat),
	}},
	row[SetDraft]{since: 8, apply: (*transition).setDraft, unchanged: sameDraft},

	// Nodes.
	row[Join]{apply: (*transition).join, added: []addition[Join]{
		field(8, func(j *Join) *bool { return &j.Remember }), // else a restarted daemon forgets what its monitors found
		field(8, func(j *Join) *bool { return &j.Crashed }),
		field(9, func(j *Join) *bool { return &j.Cold }),
		field(TicketFormat, func(j *Join) *bool { return &j.Continues }),
	}},
	row[Lost]{apply: (*transition).lost, added: []addition[Lost]{
		field(8, func(l *Lost) *string { return &l.Why }),
		field(8, func(l *Lost) *int64 { return &l.Heard }),
	}},
	row[Leave]{apply: (*transition).leave},
	row[Left]{apply: (*transition).left, added: []addition[Left]{field(8, func(l *Left) *bool { return &l.Recalls })}},
	row[Watched]{since: 2, apply: (*transition).watched, added: []addition[Watched]{field(11, func(w *Watched) *bool { return &w.Lease })}},
	row[Forget]{apply: (*transition).forget, added: []addition[Forget]{
		field(8, func(f *Forget) *bool { return &f.Idle }), // the proposer has checked it
	}},
	row[SetFaults]{since: 9, apply: (*transition).setFaults},
	row[Regained]{since: 8, apply: func(*transition, *Regained) *Refusal { return nil }},

	// Operations.
	row[Begin]{apply: (*transition).begin, added: []addition[Begin]{
		required(8, anyOp(func(op *Operation) bool { return op.Refresh != nil })),
		// Without these, a stop forgets what a monitor has found, and only the plan under way knows where a resource ran.
		optional(8, anyOp(func(op *Operation) bool { return op.Remember || op.Returns }), eachOp(func(op *Operation) { op.Remember, op.Returns = false, false })),
		optional(9, anyOp((*Operation).hasCases), eachOp((*Operation).dropCases)),
		optional(10, anyOp(func(op *Operation) bool { return op.Incoming }), eachOp(func(op *Operation) { op.Incoming = false })),
	}},
	row[Result]{apply: (*transition).result, added: []addition[Result]{
		optional(8, func(r *Result) bool { return r.Void }, (*Result).failInstead),
		field(8, func(r *Result) *bool { return &r.Alone }),           // else it is a failed monitor, which the controller clears later
		field(8, func(r *Result) *bool { return &r.Record.NeverRan }), // else it is an ordinary failure
		required(8, func(r *Result) bool { return r.Record.DigestsOf != "" || r.Record.Ended }),
		field(9, func(r *Result) *bool { return &r.Record.CannotRestart }), // else the reason says it
	}},
	row[Results]{since: 8, apply: (*transition).results, added: []addition[Results]{
		optional(9, (*Results).hasCannotRestart, (*Results).dropCannotRestart),
	}},
	row[Expire]{apply: (*transition).expire},
	row[SetUnwatched]{since: 8, apply: (*transition).setUnwatched},

	// Fencing.
	row[FenceBegin]{apply: (*transition).fenceBegin, added: []addition[FenceBegin]{
		optional(8, func(f *FenceBegin) bool { return len(f.Causes) > 0 }, func(f *FenceBegin) { f.Causes = nil }),
		field(8, func(f *FenceBegin) *bool { return &f.Fell }),
		field(8, func(f *FenceBegin) *bool { return &f.Manual }),
		required(8, func(f *FenceBegin) bool { return f.Left }),
	}},
	row[FenceEnd]{apply: (*transition).fenceEnd, added: []addition[FenceEnd]{
		required(2, func(e *FenceEnd) bool { return e.Wakes }),
		optional(8, func(e *FenceEnd) bool { return len(e.Doubts) > 0 }, func(e *FenceEnd) { e.Doubts = nil }), // they stay in the node's own log
		optional(11, func(e *FenceEnd) bool { return e.Receipt != nil && e.Receipt.TookMS != 0 }, func(e *FenceEnd) { e.Receipt = untimed(e.Receipt) }),
	}},
	row[FenceConfirm]{apply: (*transition).fenceConfirm, added: []addition[FenceConfirm]{
		field(11, func(c *FenceConfirm) *int64 { return &c.Receipt.TookMS }),
		field(8, func(c *FenceConfirm) *bool { return &c.Manual }), // else it may renew an automatic standby
	}},
	row[Wake]{since: 2, apply: (*transition).powerOn},
	row[Woken]{since: 2, apply: (*transition).poweredOn, added: []addition[Woken]{required(6, (*Woken).looksAgain)}},
	row[Unfence]{since: 5, apply: (*transition).unfence},
	row[Unfenced]{since: 5, apply: (*transition).unfenced},
	row[TakeOver]{since: 3, apply: (*transition).takeOver, added: []addition[TakeOver]{
		field(8, func(o *TakeOver) *int64 { return &o.Heard }),
		field(10, func(o *TakeOver) *bool { return &o.Record }),
		field(11, func(o *TakeOver) *int64 { return &o.Receipt.TookMS }),
		field(11, func(o *TakeOver) *bool { return &o.FoundOff }),
	}},
	row[Recovered]{since: 5, apply: (*transition).recovered, added: []addition[Recovered]{
		required(11, func(r *Recovered) bool { // a recovery raises the log's format
			return slices.ContainsFunc(r.Receipts, func(r fencing.Receipt) bool { return r.TookMS != 0 })
		}),
	}},
	row[TestFencing]{apply: (*transition).testFencing},
	row[FenceTested]{apply: (*transition).fenceTested, added: []addition[FenceTested]{
		field(8, func(c *FenceTested) *bool { return &c.Remember }),
		optional(8, (*FenceTested).hasForeign, (*FenceTested).dropForeign),
	}},
	row[Survived]{since: 8, apply: (*transition).survived},
	row[ForgetFencings]{since: 2, apply: (*transition).forgetFencings, unchanged: sameSettings[ForgetFencings]},

	// What operators ask for.
	row[SetNode]{apply: (*transition).setNode, unchanged: sameSettings[SetNode], added: []addition[SetNode]{
		required(8, func(c *SetNode) bool { return c.Also != "" }),
	}},
	row[SetCluster]{since: 8, apply: (*transition).setCluster, unchanged: sameSettings[SetCluster]},
	row[SetAttribute]{apply: (*transition).setAttribute, unchanged: sameSettings[SetAttribute], added: []addition[SetAttribute]{
		required(2, func(c *SetAttribute) bool { return c.Lasting || c.Node == "" }),
		required(8, func(c *SetAttribute) bool { return c.Utilization || c.Resource != "" }),
		required(10, func(c *SetAttribute) bool { return c.Claim }),
	}},
	row[RenameAttribute]{since: 9, apply: (*transition).renameAttribute},
	row[SetResource]{apply: (*transition).setResource, unchanged: sameSettings[SetResource]},
	row[SetTicket]{since: TicketFormat, apply: (*transition).setTicket, unchanged: sameTicket},
	row[SetSite]{since: TicketFormat, apply: (*transition).setSite},
	row[ManualRule]{apply: (*transition).addRule, unchanged: sameRule},
	row[ClearRules]{apply: (*transition).clearRules},
	row[Move]{apply: (*transition).startMove, unchanged: sameMove, added: []addition[Move]{required(8, (*Move).hasOptions)}},
	row[EndMove]{apply: (*transition).endMove, added: []addition[EndMove]{
		field(8, func(e *EndMove) *bool { return &e.Holds }), // else the role follows the scores
	}},
	row[Restart]{since: 8, apply: (*transition).restart, added: []addition[Restart]{required(9, func(r *Restart) bool { return r.Node != "" })}},
	row[Cleanup]{apply: (*transition).cleanup, unchanged: nothingToClean, added: []addition[Cleanup]{
		field(8, func(c *Cleanup) *bool { return &c.Look }),     // else what runs is not probed again
		field(8, func(c *Cleanup) *bool { return &c.Regained }), // else flapping is not counted
	}},

	// Virtual servers.
	row[SetVerdicts]{since: 8, apply: (*transition).setVerdicts},
	row[SetServer]{since: 8, apply: (*transition).setServer, unchanged: sameServer},

	// Jobs.
	row[jobstate.Request]{since: 9, apply: (*transition).askRun},
	row[jobstate.Orders]{since: 9, apply: (*transition).orderRuns},
	row[jobstate.Report]{since: 9, apply: (*transition).runEnded},
	row[StopRuns]{since: 9, apply: (*transition).stopRuns, unchanged: nothingToStop},
	row[SetJob]{since: 9, apply: (*transition).setJob, unchanged: sameJobPause},

	// Commands, files and updates on all nodes.
	row[SetSecret]{since: 9, apply: (*transition).setSecret},
	row[Delivered]{since: 9, apply: (*transition).delivered, added: []addition[Delivered]{
		optional(RolloutFormat, func(d *Delivered) bool { return len(d.Waiting)+len(d.Unusable) > 0 || d.Unfinished }, func(d *Delivered) { d.Waiting, d.Unusable, d.Unfinished = nil, nil, false }),
	}},
	row[RecordAddresses]{since: 10, apply: (*transition).recordAddresses},
	row[RecordExec]{since: 9, apply: (*transition).recordExec},
	row[StartRoll]{since: 9, apply: (*transition).startRoll, added: []addition[StartRoll]{
		required(RolloutFormat, func(c *StartRoll) bool { return c.OfServices() || c.DrainLimit != 0 }),
	}},
	row[StepRoll]{since: 9, apply: (*transition).stepRoll, added: []addition[StepRoll]{
		required(RolloutFormat, func(c *StepRoll) bool { return c.Service || c.TimedOut || c.Work != nil }),
	}},
	row[ReportRoll]{since: 9, apply: (*transition).reportRoll},
	row[SteerRoll]{since: 9, apply: (*transition).steerRoll, added: []addition[SteerRoll]{required(RolloutFormat, func(c *SteerRoll) bool { return c.File != "" })}},
	row[SetShutdown]{since: 9, apply: (*transition).setShutdown},

	// Credentials.
	row[Certificate]{since: 8, apply: (*transition).addCertificate, backup: &certificatesBackup, added: []addition[Certificate]{
		required(accessFormat, func(c *Certificate) bool { return c.Site }),
	}},
	row[RevokeCertificates]{since: 8, apply: (*transition).revokeCertificates},
	row[EndSessions]{since: 8, apply: (*transition).endSessions},
	row[RecordChange]{since: accessFormat, apply: (*transition).recordChange},

	// Entries that a member cannot apply.
	row[Unapplied]{since: RepairFormat, apply: (*transition).reportUnapplied},
	row[Repair]{since: RepairFormat, apply: (*transition).repair},

	// Alerts and backups.
	row[Alerted]{since: 2, apply: (*transition).alerted, added: []addition[Alerted]{
		optional(8, func(a *Alerted) bool { return a.Behind != nil }, (*Alerted).takeSlowest),
	}},
	row[RestoreBackup]{since: 5, apply: (*transition).restore, unchanged: sameAsBackup, added: []addition[RestoreBackup]{
		optional(8, func(r *RestoreBackup) bool { return r.Config.hasPlan() }, func(r *RestoreBackup) { r.Config.dropPlan() }),
		optional(9, func(r *RestoreBackup) bool { return len(r.Config.Parted) > 0 }, func(r *RestoreBackup) { r.Config.Parted = nil }),
		{format: func(r *RestoreBackup) uint64 { return r.Config.format() }},
		required(8, func(r *RestoreBackup) bool { return r.Settings.needsFormat8() || len(r.Certificates) > 0 }),
		required(9, func(r *RestoreBackup) bool { return len(r.Settings.Jobs) > 0 }),
		required(accessFormat, (*RestoreBackup).hasSiteCertificate),
		required(JobRulesFormat, func(r *RestoreBackup) bool { return r.Config.needsJobRulesFormat() }),
	}},
}

// RestoreBackup puts back what a backup has kept, all of it at once.
type RestoreBackup struct {
	Config     SetConfig                    `json:"config"`
	Settings   Settings                     `json:"settings,omitzero"`
	Attributes map[string]string            `json:"attributes,omitempty"` // of the whole cluster
	Lasting    map[string]map[string]string `json:"lasting,omitempty"`    // of nodes
	Source     string                       `json:"source"`               // which backup, in words

	Certificates map[string]Certificate `json:"certificates,omitempty"`
}
