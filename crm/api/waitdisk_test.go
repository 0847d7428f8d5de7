package api

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/follow"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// A script runs fsck and then starts the resource. The node reports the disk as busy until its next scan.
func TestAWaitOutlastsAnOutdatedReportOfABusyDisk(t *testing.T) {
	for name, x := range map[string]struct {
		released bool
		limit    time.Duration
		want     Result
	}{
		"fsck has exited":               {true, time.Hour, Done},
		"fsck is still running":         {false, time.Hour, HeldBack},
		"the wait ends before the scan": {false, time.Second, HeldBack},
	} {
		t.Run(name, func(t *testing.T) {
			configured, _ := withLab(t, "n1", "n2")
			synctest.Test(t, func(t *testing.T) {
				f := newFakeDaemon(t)
				f.state = configured.State()
				report := func(faults ...fault.Fault) {
					f.must(t, state.Command{SetFaults: &state.SetFaults{Node: "n2", Seen: f.State().Index, Faults: faults}})
				}
				f.must(t, state.Command{SetResource: &state.SetResource{Resource: "db", TargetRole: new("Stopped")}})
				report(fault.Fault{Code: fault.MountedAside, Resource: "db", Object: "fsck"})
				f.must(t, state.Command{SetResource: &state.SetResource{Resource: "db", TargetRole: new("Started")}})
				if x.released {
					defer time.AfterFunc(fault.ScanInterval, func() { report() }).Stop()
				}

				ctx, cancel := context.WithTimeout(t.Context(), x.limit)
				defer cancel()
				var got []Result
				follow.New(f.State().Index, "db", &follow.Baseline{}).Run(ctx, f, nil, func(e Event) error {
					if e.Final != nil {
						got = append(got, e.Final.Result)
					}
					return nil
				})
				if len(got) != 1 || got[0] != x.want {
					t.Errorf("verdicts: %q, want %q", got, x.want)
				}
				if expired := ctx.Err() != nil; expired != (x.limit < fault.ScanInterval) {
					t.Errorf("the limit of %s expired: %v", x.limit, expired)
				}
			})
		})
	}
}
