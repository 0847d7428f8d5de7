package mariadb

import (
	"context"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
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

func aRefusedStreamIsStuck(t *testing.T, primary, replica *instance, _ *members) {
	primary.unwatch()
	replica.unwatch()
	// The server's threads share one processor, and one that is woken does not interrupt another.
	var usual, single unix.CPUSet
	if err := unix.SchedGetaffinity(0, &usual); err != nil {
		t.Fatal(err)
	}
	for cpu := 0; single.Count() == 0; cpu++ {
		if usual.IsSet(cpu) {
			single.Set(cpu)
		}
	}
	schedule := func(cpus *unix.CPUSet, policy uint32) {
		for _, thread := range threadsOf(primary.pid(t)) {
			id, _ := strconv.Atoi(thread)
			_, _ = unix.SchedSetaffinity(id, cpus), unix.SchedSetAttr(id, &unix.SchedAttr{Policy: policy}, 0) // it may have ended
		}
	}
	schedule(&single, unix.SCHED_BATCH)
	refused := func() bool {
		status, err := replica.admin.row(t.Context(), "SHOW SLAVE STATUS")
		return err == nil && status["Last_IO_Errno"] == "1236"
	}
	file := primary.answers(t, "SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'BINLOG_SNAPSHOT_FILE'")
	testenv.Await(t, "a stream is stuck", func() bool {
		replica.sql(t, "STOP SLAVE", "CHANGE MASTER TO MASTER_USE_GTID=no, MASTER_LOG_FILE='"+file+"', MASTER_LOG_POS=5", "START SLAVE IO_THREAD")
		return !testenv.PollFor(time.Second, refused) && primary.admin.hasStuckStream(t.Context())
	})
	schedule(&usual, unix.SCHED_NORMAL)
	replica.sql(t, "STOP SLAVE", "START SLAVE IO_THREAD")
	testenv.Await(t, "the replica has reconnected, and the event's commits hold the binary log", func() bool {
		return primary.answers(t, "SELECT SUM(command = 'Killed') AND SUM(state = 'Commit') FROM information_schema.PROCESSLIST") == "1"
	})
	op := primary.operation(t.Context(), primary.req, *primary.holds.Of(primary.req.Resource).latest.Load())
	testenv.Await(t, "the stream has left, and the replica has the refusal", func() bool {
		primary.survey(op)
		return !primary.admin.hasStuckStream(t.Context()) && refused()
	})
	if got := primary.answers(t, "SELECT @@rpl_semi_sync_master_enabled AND @@rpl_semi_sync_master_timeout = "+never); got != "1" {
		t.Error("commits no longer wait for a replica")
	}
	replica.sql(t, "STOP SLAVE", "CHANGE MASTER TO MASTER_USE_GTID=slave_pos", "START SLAVE")
	primary.watch()
	replica.watch()
}

// A replica could not return if the blocked statements of surveys had taken all connections.
func surveysLeaveOneConnection(t *testing.T, primary, replica *instance, _ *members) {
	primary.unwatch()
	replica.unwatch()
	replica.sql(t, "STOP SLAVE")
	testenv.Await(t, "the event's commits hold the binary log", func() bool {
		return primary.answers(t, "SELECT SUM(state = 'Commit') > 0 FROM information_schema.PROCESSLIST") == "1"
	})
	op := primary.operation(t.Context(), primary.req, *primary.holds.Of(primary.req.Resource).latest.Load())
	for range 4 { // the first call may fall into the pause after the watch's last survey
		primary.survey(op)
		testenv.Await(t, "the survey has ended", op.hold.surveying.TryLock)
		op.hold.surveying.Unlock()
	}
	if got := primary.answers(t, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE info = 'SHOW BINARY LOGS'"); got != "1" {
		t.Errorf("%s statements wait for the binary log, want 1", got)
	}
	replica.sql(t, "START SLAVE")
	primary.watch()
	replica.watch()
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
