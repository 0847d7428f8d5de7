package api

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/follow"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestAFailedNotificationIsVisibleAndGuardsPromotion(t *testing.T) {
	f, c := withPrimary(t, "ocf:heartbeat:OnN2", "")
	f.frozen = true
	index := f.State().Index
	a := policy.Action{Kind: policy.ResourceAction, Task: policy.TaskNotify, Detail: "post-promote", Resource: "db", HistoryID: "db"}
	f.must(t, state.Command{Begin: &state.Begin{Seen: index, Ops: []state.Operation{{Key: "notify", Node: "n2", Action: a}}}})
	f.must(t, state.Command{Log: 10, Expire: &state.Expire{Op: state.OperationID(index+1, 0)}})

	warns := func(x Finding) bool { return x.Code == health.NotifyFailed }
	for _, failed := range []bool{true, false} {
		events := follow.New(index, "db", &follow.Baseline{}).Look(f.State(), func() *decide.Decision { return nil }, true, time.Now())
		if len(events) != 1 || events[0].Ended.OK || events[0].Ended.Result != "timed out" {
			t.Errorf("events: %+v", events)
		}
		if st, err := c.Status(t.Context()); err != nil || slices.ContainsFunc(st.Findings, warns) != failed {
			t.Errorf("failed: %v, status: %+v, %v", failed, st, err)
		}
		for _, force := range []bool{false, true} {
			_, standby := c.Node(t.Context(), "n1", "standby", NodeRequest{Force: force}, true)
			_, move := c.Resource(t.Context(), "db", "move", ResourceRequest{Force: force}, true)
			for _, err := range []error{standby, move} {
				if (err != nil) != (failed && !force) || err != nil && !strings.Contains(err.Error(), "post-promote") {
					t.Errorf("failed: %v, force: %v: %v", failed, force, err)
				}
			}
		}
		if _, err := c.Resource(t.Context(), "db", "restart", ResourceRequest{}, true); err != nil {
			t.Errorf("restart: %v", err)
		}
		if _, err := c.Resource(t.Context(), "db", "cleanup", ResourceRequest{}, false); err != nil {
			t.Fatal(err)
		}
	}
}
