package replicated

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/internal/datagate"
)

func TestATrialAddsNoDifferenceAndNeverTimesOutAMonitor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var trial Trial[place]
		commits, finish := make(chan bool, 9), make(chan place)
		defer close(finish)
		monitor := func(c threeNodes, replicas map[string]place, timeout time.Duration) string {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			why := trial.Run(ctx, Instance{Cluster: c, Name: "db"}, func(context.Context) map[string]place { return replicas },
				func(context.Context) (place, error) { commits <- true; return <-finish, nil })
			if ctx.Err() != nil {
				t.Error("the monitor has timed out")
			}
			return why
		}
		n2 := map[string]place{"n2": 0}
		monitor(nil, nil, time.Minute)
		monitor(threeNodes{"n3/db" + datagate.HeldSuffix: "{}"}, n2, time.Minute)
		if len(commits) > 0 {
			t.Error("a commit was made without a replica, or beside differing data")
		}
		if why := monitor(nil, n2, time.Second); why != "" {
			t.Error("too early:", why)
		}
		if why := monitor(nil, n2, time.Minute); !strings.Contains(why, "has not finished") || len(commits) != 1 {
			t.Errorf("%d commits are waiting: %q", len(commits), why)
		}
	})
}
