package rules

import (
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/rollrules"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobrules"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbrules"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbrules"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track/trackrules"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/siterules"
)

// All are the rules. Of several refusals the first one gives the message.
var All = []guard.Rule{
	// What cannot be done at all.
	MoveImpossible,
	RestartImpossible,
	DiskInUse,
	DocumentOmitted,
	RemoteNodeVotes,
	SecondCopy,
	rollrules.RollStartsCopy,
	rollrules.RollNeedsStandby,
	siterules.SiteTicket,
	AddressTaken,
	AddressCutsOff,
	siterules.SiteConstraint,
	siterules.SiteDrillDetached,

	// What would cost a service.
	MajorityNeeded,
	siterules.TicketLossFences,
	ShutdownUnclean,
	ShutdownKeeps,
	ShutdownBreaksRoll,
	ShutdownFewerVoters,
	lbrules.LastServer,
	lbrules.DrainsLastServer,
	lbrules.ServerFails,
	lbrules.LastAnsweringServer,
	PromotionDegraded,
	PromotionUnnotified,
	FollowerUnmanaged,
	dbrules.NoPrimaryLeft,
	dbrules.WritesStall,
	siterules.SiteDetached,
	siterules.SiteDemotes,
	siterules.SiteRejoins,
	siterules.TicketInterrupts,
	TwoWatchdogs,
	WatchdogSharedDisk,
	WatchdogTooShort,
	UnprovenDevice,
	UnprotectedStop,
	TargetMayLosePower,
	UnmountsUnmanaged,
	StartHeldBack,
	StartImpossible,
	LeavesDisk,
	LeavesPath,
	LeavesService,
	BarredByFailures,
	trackrules.FailsOnArrival,
	lbrules.DirectorUnfit,
	trackrules.TargetFailsTest,
	TargetInstanceFails,
	trackrules.TestedServiceStops,
	trackrules.PreferenceOutweighs,
	lbrules.RemainingServersFail,
	MoveReturns,
	dbrules.ReplicaBehind,
	dbrules.PrimaryBusy,
	AddressUntested,
	AddressReplicates,

	// What a person is asked about.
	LastFenceDevice,
	ClusterBlockRemoved,
	GrantsRights,
	AddressInTemplate,
	RegroupEndsSettings,
	StopPostponed,
	ReleaseInterrupts,
	CloneRestarts,
	jobrules.RunStops,
	jobrules.LockHolderStops,

	// What is worth knowing.
	NoEffect,
	StillHeld,
	ChangeWaits,
	ColdStartWaits,
	StopsUnderUnmanaged,
	StartDoubtful,
	NodeLacks,
	StartRetried,
	PromotionUncertain,
	NoNodeLeft,
	MayNotStartAgain,
	DeviceReleases,
	FencingUntested,
	KeepRunning,
	ServicesStay,
	MirrorMayFreeze,
	MemberStaysStopped,
	PreferenceTooWeak,
	ResourcesRemoved,
	jobrules.RunGoesOn,
	jobrules.JobRenamed,
	siterules.TicketStaysInUse,
	siterules.TicketWithoutEffect,
	siterules.TicketTooEarly,
	siterules.TicketMissing,
	AddressStillNamed,
	LinkIncomplete,
	lbrules.ConnectionsReset,
	lbrules.DrainLost,
	lbrules.BalancingDeferred,
	lbrules.WayBackUntested,
	trackrules.TestedServiceLeaves,
	trackrules.TestedServiceUnordered,
	trackrules.TestStillCounts,
	trackrules.FollowsTest,
	trackrules.TestRestarts,
}

// Codes explains the findings of the rules.
func Codes() (out []finding.Explanation) {
	for _, r := range All {
		if r.Meaning != "" {
			out = append(out, finding.Explanation{Code: r.Code, Meaning: r.Meaning, Remedy: r.Remedy})
		}
	}
	return out
}
