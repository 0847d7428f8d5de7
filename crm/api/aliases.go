package api

import (
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/timeline"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/nearest"
)

// The requests and answers of the API. Their fields are described where they are declared, and in openapi.json.
type (
	AccessList         = apitypes.AccessList
	AgentSource        = backend.AgentSource
	AlertTest          = apitypes.AlertTest
	AlertTestRequest   = apitypes.AlertTestRequest
	Alone              = apitypes.Alone
	Attribute          = apitypes.Attribute
	Authority          = apitypes.Authority
	Backend            = backend.Backend
	Backup             = apitypes.Backup
	Candidate          = apitypes.Candidate
	Catalog            = backend.Catalog
	CertificateInfo    = apitypes.CertificateInfo
	CertificateRequest = apitypes.CertificateRequest
	Change             = apitypes.Change
	CheckOptions       = apitypes.CheckOptions
	CheckRequest       = apitypes.CheckRequest
	CheckResult        = apitypes.CheckResult
	Cluster            = apitypes.Cluster
	ConfigInfo         = apitypes.ConfigInfo
	Configuration      = apitypes.Configuration
	Credential         = apitypes.Credential
	Disk               = apitypes.Disk
	Ended              = apitypes.Ended
	Error              = apitypes.Error
	Event              = apitypes.Event
	EventsQuery        = apitypes.EventsQuery
	Explanation        = apitypes.Explanation
	ExtendedBackend    = backend.Extended
	FailCount          = apitypes.FailCount
	Failure            = apitypes.Failure
	FenceDoubt         = apitypes.FenceDoubt
	FenceLevel         = apitypes.FenceLevel
	FenceLevels        = apitypes.FenceLevels
	FenceNews          = apitypes.FenceNews
	FenceProof         = apitypes.FenceProof
	FenceRecord        = apitypes.FenceRecord
	FenceStep          = apitypes.FenceStep
	FenceTest          = apitypes.FenceTest
	FenceTestFrom      = apitypes.FenceTestFrom
	Fencing            = apitypes.Fencing
	Final              = apitypes.Final
	Finding            = apitypes.Finding
	FindingKind        = apitypes.FindingKind
	Health             = apitypes.Health
	HistoryQuery       = apitypes.HistoryQuery
	Holder             = apitypes.Holder
	IssuedCertificate  = apitypes.IssuedCertificate
	Issuer             = apitypes.Issuer
	Kind               = apitypes.Kind
	Later              = apitypes.Later
	Link               = apitypes.Link
	LinkRequest        = apitypes.LinkRequest
	MaintenanceRequest = apitypes.MaintenanceRequest
	ManualRule         = apitypes.ManualRule
	Member             = apitypes.Member
	Missing            = apitypes.Missing
	Movement           = lookup.Movement
	Names              = apitypes.Names
	News               = apitypes.News
	Node               = apitypes.Node
	NodeReport         = apitypes.NodeReport
	NodeRequest        = apitypes.NodeRequest
	Notice             = apitypes.Notice
	Object             = apitypes.Object
	Operation          = apitypes.Operation
	Person             = apitypes.Person
	Plan               = apitypes.Plan
	RecoverRequest     = apitypes.RecoverRequest
	Recovery           = apitypes.Recovery
	Refusal            = apitypes.Refusal
	Refusals           = apitypes.Refusals
	RemoveRequest      = apitypes.RemoveRequest
	Removing           = apitypes.Removing
	Replication        = apitypes.Replication
	ReportQuery        = apitypes.ReportQuery
	Resource           = apitypes.Resource
	ResourceRequest    = apitypes.ResourceRequest
	Result             = apitypes.Result
	RevokeRequest      = apitypes.RevokeRequest
	Rights             = apitypes.Rights
	Role               = apitypes.Role
	ServerRequest      = apitypes.ServerRequest
	SignIn             = apitypes.SignIn
	SignOutRequest     = apitypes.SignOutRequest
	Status             = apitypes.Status
	Store              = apitypes.Store
	Switches           = apitypes.Switches
	Token              = apitypes.Token
	TokenRequest       = apitypes.TokenRequest
	Verdict            = apitypes.Verdict
	VirtualServer      = apitypes.VirtualServer
)

// The values of their fields.
const (
	AilmentsAttribute   = apitypes.AilmentsAttribute
	StoppingAttribute   = apitypes.StoppingAttribute
	BackupFormat        = apitypes.BackupFormat
	UnheardAttribute    = apitypes.UnheardAttribute
	MetricsType         = apitypes.MetricsType
	ObjectionsAttribute = fault.ObjectionsAttribute
	AloneReady          = apitypes.AloneReady
	AloneNotYet         = apitypes.AloneNotYet
	AloneFencing        = apitypes.AloneFencing
	AloneWaiting        = apitypes.AloneWaiting
	AloneRemoved        = apitypes.AloneRemoved
	AloneUnknown        = apitypes.AloneUnknown
	BadRequest          = apitypes.BadRequest
	Privilege           = apitypes.Privilege
	NoSuch              = apitypes.NoSuch
	Exists              = apitypes.Exists
	Stale               = apitypes.Stale
	Gone                = apitypes.Gone
	Unsafe              = apitypes.Unsafe
	NotApplicable       = apitypes.NotApplicable
	Invalid             = apitypes.Invalid
	NoQuorum            = apitypes.NoQuorum
	Unknown             = apitypes.Unknown
	Timeout             = apitypes.Timeout
	Unavailable         = apitypes.Unavailable
	NotConnected        = apitypes.NotConnected
	Internal            = apitypes.Internal
	NoticeStart         = apitypes.NoticeStart
	NoticeAlive         = apitypes.NoticeAlive
	NoticeGap           = apitypes.NoticeGap
	NoticeNoQuorum      = apitypes.NoticeNoQuorum
	NoticeQuorum        = apitypes.NoticeQuorum
	FindingQuorum       = apitypes.FindingQuorum
	FindingUnclean      = apitypes.FindingUnclean
	FindingOffline      = apitypes.FindingOffline
	FindingStandby      = apitypes.FindingStandby
	FindingMaintenance  = apitypes.FindingMaintenance
	FindingFencing      = apitypes.FindingFencing
	FindingBlocked      = apitypes.FindingBlocked
	FindingFailure      = apitypes.FindingFailure
	FindingCrashLoop    = apitypes.FindingCrashLoop
	FindingDown         = apitypes.FindingDown
	FindingFailing      = apitypes.FindingFailing
	FindingUnproven     = apitypes.FindingUnproven
	FindingDegraded     = apitypes.FindingDegraded
	FindingOther        = apitypes.FindingOther
	RoleLook            = apitypes.RoleLook
	RoleOperate         = apitypes.RoleOperate
	RoleConfigure       = apitypes.RoleConfigure
	RoleAll             = apitypes.RoleAll
	OK                  = apitypes.OK
	Warning             = apitypes.Warning
	Failed              = apitypes.Failed
	CheckPassed         = apitypes.CheckPassed
	CheckFailed         = apitypes.CheckFailed
	CheckNotMade        = apitypes.CheckNotMade
	Done                = apitypes.Done
	SomeFailed          = apitypes.SomeFailed
	HeldBack            = apitypes.HeldBack
	StillWorking        = apitypes.StillWorking
)

// NewCatalog is the catalog of a machine's agents.
func NewCatalog(source AgentSource) *Catalog { return backend.NewCatalog(source) }

// Documents is a set as the API carries it.
func Documents(set config.Set) []state.Document { return apitypes.Documents(set) }

// ObjectionsText is the value of [ObjectionsAttribute].
func ObjectionsText(all []balance.Objection) string { return lbhealth.ObjectionsText(all) }

// DescribeStrays returns a warning for each copy that runs on a node although the cluster did not start it there.
func DescribeStrays(st *state.State, node string, remedies map[string]string) []string {
	return health.DescribeStrays(st, node, remedies)
}

// CouldNotRun is a line of [AilmentsAttribute] that tells what a node lacks for resources.
func CouldNotRun(resources []string, why string) string { return fault.CouldNotRun(resources, why) }

// Teller words events for watchers and webhooks.
type Teller = timeline.Teller

// NewTeller makes a Teller for the events of a daemon.
func NewTeller(b Backend) *Teller { return timeline.NewTeller(b) }

// Lifetimes of links, sessions and client certificates.
const (
	LinkLifetime       = ops.LinkLifetime
	DefaultSession     = ops.DefaultSession
	DefaultCertificate = ops.DefaultCertificate
)

// KeyHash is what the state knows a certificate by, for its SubjectPublicKeyInfo.
func KeyHash(publicKeyInfo []byte) string { return ops.KeyHash(publicKeyInfo) }

// Alerts are those of the configuration in force.
func Alerts(st *state.State) []config.Alert { return ops.Alerts(st) }

// Nearest is the known name that somebody most likely meant, or "".
func Nearest(given string, known []string) string { return nearest.Name(given, known) }

// RollbackComment begins the comment of a version that a rollback made. The number behind it is
// how the next rollback knows how far back the configuration is already.
const RollbackComment = "rollback to version "
