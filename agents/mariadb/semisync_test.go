package mariadb

import (
	"context"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Without the wait in semiSyncOff, a busy machine sees a hang within some hundred rounds.
func semiSyncIsTurnedOffAndOn(t *testing.T, primary, _ *instance, _ *members) {
	primary.unwatch()
	defer primary.watch()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	pid := primary.pid(t)
	for range 200 {
		if err := primary.admin.goAlone(ctx, pid); err != nil {
			t.Fatal(err)
		}
	}
	if err := primary.admin.wait(ctx, pid); err != nil {
		t.Fatal(err)
	}
}

func demotionHangs(t *testing.T, _, primary *instance, _ *members) {
	primary.unwatch()
	op, pid := primary.operation(t.Context(), primary.req, *primary.holds.Of(primary.req.Resource).latest.Load()), primary.pid(t)
	op.Timeout = time.Second
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	said := primary.stopWaiting(t.Context(), op, primary.admin, pid)
	if left, _ := primary.look(op.s); left != 0 || said == nil || !strings.Contains(said.Error(), "was killed") {
		t.Errorf("server %d is left: %v", left, said)
	}
}
