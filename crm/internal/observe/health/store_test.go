package health

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
)

func TestAShareWarningNamesItsHolder(t *testing.T) {
	b := &report.Builder{Out: &apitypes.Status{Store: &apitypes.Store{Shares: []apitypes.StoreShare{
		{Resource: "watches", Holder: `user "mail"`, Held: 80, Allowed: 90, Total: 80, Limit: 100},
		{Resource: "leases", Holder: `user "shop"`, Held: 81, Allowed: 90, Total: 81, Limit: 100},
	}}}}
	fillingStore(b)
	if got := b.Found.Of(StoreShareFills).Texts(); !slices.Equal(got, []string{`the store is running out of leases for user "shop": 81 of 90 are in use`}) {
		t.Errorf("the warnings are %q", got)
	}
}

func TestAnAlarmIsReportedBelowTheWarningLevel(t *testing.T) {
	b := &report.Builder{Out: &apitypes.Status{Store: &apitypes.Store{Bytes: 77, Quota: 100, NoSpace: true}}}
	if fillingStore(b); len(b.Found.Of(StoreAlarm)) != 1 {
		t.Errorf("the warnings are %v", b.Found)
	}
}
