package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/fleethealth"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobhealth"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbhealth"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/sitehealth"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// checks lists all health checks. Findings of one level are listed in this order, so the gravest checks come first.
var checks = []func(*report.Builder){
	wrongDevices,
	quorum,
	unappliedEntries,
	slowedFencing,
	nodeStates,
	fencingUnderWay,
	lostStorage,
	mirrors,
	dbhealth.DifferingData,
	failingPromotions,
	crashLoops,
	lbhealth.UnservedAddresses,
	lbhealth.Objections,
	strays,
	sitehealth.CheckTickets,
	blockedActions,
	failedOperations,
	maintenance,
	noDecision,
	leftRunning,
	riskyOptions,
	dangerousConfiguration,
	stoppedByHand,
	notConfigured,
	catchingUp,
	slowDisk,
	missingVoters,
	slowOperations,
	failedNotifications,
	lostAndLeaving,
	noSpareVote,
	behindFailedFencing,
	withheldStandbys,
	unfenceable,
	unarmedWatchdogs,
	pausedRestarts,
	flapping,
	fencedAndRunning,
	fenceTrials, // after the two above that mark nodes as unprotected
	dbhealth.Replication,
	sitehealth.CheckSites,
	notBackFromFencing,
	ownFaults,
	unenforcedACLs,
	reportedFaults,
	brokenPaths,
	missingNetworks,
	spareAddresses,
	fillingStore,
	jobhealth.Check,
	fleethealth.Deliveries,
	fleethealth.StoppedRoll,
	lbhealth.AddressesWithoutVIP,
	lbhealth.FailedServers,
	degraded,
	unpromoted,
	waitingPromotions,
	followersApart,
	unmanagedAndStopped,
	unmanagedAndUnserved,
	nodeTests,
	unreachedAddresses,
	lbhealth.UntiedVirtualServers,
	outages, // after all critical checks: it leaves out their resources
	pendingRecoveries,
	longInterruptions,
	deferredActions,
	losses,
}

// Ailments are the findings that 'crm doctor' takes from the log alone.
func Ailments(st *state.State, now time.Time) finding.List {
	b := &report.Builder{State: st, Failed: st, Now: now}
	return b.Run(unappliedEntries, brokenPaths, orderLoops, nodeTests, lbhealth.UntiedVirtualServers, degraded)
}

// kinds has the kind of each code in the JSON. All others are of the kind "other".
var kinds = map[finding.Code]apitypes.FindingKind{
	NoQuorum: apitypes.FindingQuorum, CannotGoOnAlone: apitypes.FindingQuorum, NodeRefused: apitypes.FindingQuorum, fault.Stalled: apitypes.FindingQuorum,
	NodeUnclean: apitypes.FindingUnclean, NodeOffline: apitypes.FindingOffline, NodeNotJoined: apitypes.FindingOffline, NodeStandby: apitypes.FindingStandby,
	NodeMaintenance: apitypes.FindingMaintenance, ClusterMaintenance: apitypes.FindingMaintenance,
	BeingFenced: apitypes.FindingFencing, FencingFailed: apitypes.FindingFencing, DeviceWrong: apitypes.FindingFencing,
	Blocked: apitypes.FindingBlocked, OperationFailed: apitypes.FindingFailure, StandbyAfterFailure: apitypes.FindingFailure,
	CrashLoop: apitypes.FindingCrashLoop, decide.PromotionFails: apitypes.FindingCrashLoop, Down: apitypes.FindingDown, Failing: apitypes.FindingFailing,
	CheckNotPassed: apitypes.FindingUnproven, Degraded: apitypes.FindingDegraded,
}

// shownElsewhere are the codes that the warnings leave out, because another part of 'crm status' shows the fact.
var shownElsewhere = []finding.Code{
	NoQuorum, CannotGoOnAlone, NodeUnclean, NodeOffline, NodeNotJoined, NodeStandby, StandbyAfterFailure,
	NodeMaintenance, ClusterMaintenance, ResourceMaintenance, BeingFenced, FencingFailed, DeviceWrong,
	Blocked, OperationFailed, Down, InstanceFailed, lbhealth.AddressUnserved, lbhealth.NoGoodServer, StoppedByHand, Interrupted,
}

// publish fills the fields of a status that tell of findings. A note is among the warnings, and does not change the health.
func publish(found finding.List, st *apitypes.Status) {
	st.Unprotected, st.NoTakeover = found.Of(Unfenceable, WatchdogNotArmed).Texts(), found.Of(dbhealth.NoTakeover).Texts()
	if found.Has(NodeRefused) { // the rest is about a cluster that goes on without this node
		found = found.Of(NodeRefused)
	}
	for _, f := range found {
		if !slices.Contains(shownElsewhere, f.Code) {
			st.Warnings, st.WarningCodes = append(st.Warnings, f.Text), append(st.WarningCodes, f.Code)
		}
	}
	found = append(found.At(finding.Critical), found.At(finding.Warn)...)
	st.Reasons = incidents(found)
	for _, f := range found {
		st.Findings = append(st.Findings, apitypes.Finding{
			Code: f.Code, Kind: cmp.Or(kinds[f.Code], apitypes.FindingOther), Critical: f.Level == finding.Critical,
			Text: f.Text, Detail: f.Detail, Fix: f.Fix, Node: f.Node, Resource: f.Resource, Since: f.Since,
		})
	}
	switch {
	case len(st.Findings) == 0:
		st.Health = apitypes.OK
	case st.Findings[0].Critical:
		st.Health = apitypes.Failed
	default:
		st.Health = apitypes.Warning
	}
}

func criticalIf(critical bool) finding.Level {
	if critical {
		return finding.Critical
	}
	return finding.Warn
}
