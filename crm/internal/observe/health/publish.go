package health

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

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
	Blocked, OperationFailed, Down, InstanceFailed, AddressUnserved, NoGoodServer,
}

// publish fills the fields of a status that tell of findings. A note is among the warnings, and does not change the health.
func publish(found finding.List, st *apitypes.Status) {
	st.Unprotected, st.NoTakeover = found.Of(Unfenceable, WatchdogNotArmed).Texts(), found.Of(NoTakeover).Texts()
	if found.Has(NodeRefused) { // the rest is about a cluster that goes on without this node
		found = found.Of(NodeRefused)
	}
	for _, f := range found {
		if !slices.Contains(shownElsewhere, f.Code) {
			st.Warnings, st.WarningCodes = append(st.Warnings, f.Text), append(st.WarningCodes, f.Code)
		}
	}
	for _, f := range append(found.At(finding.Critical), found.At(finding.Warn)...) {
		st.Reasons = append(st.Reasons, f.Text)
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
