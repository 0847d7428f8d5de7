package lock

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func sleeper(t *testing.T, attr syscall.SysProcAttr, env ...string) proc.Stat {
	t.Helper()
	cmd := exec.Command("sleep", "600")
	cmd.Dir, cmd.Env, cmd.SysProcAttr = "/", append(env, "READY=1"), &attr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	if !testenv.PollFor(testenv.Hang, func() bool { _, ok := proc.Variable(cmd.Process.Pid, "READY"); return ok }) {
		t.Fatal("the process has not finished its exec, so its environment cannot be read")
	}
	s, err := proc.Read(cmd.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// A client that is stopped just before it starts the command has only its tag. The rest of its
// pipeline shares its process group.
func TestAStoppedClientIsEndedAndItsNeighbourIsNot(t *testing.T) {
	session := nameOf(int64(os.Getpid()))
	client := sleeper(t, syscall.SysProcAttr{Setpgid: true})
	neighbour := sleeper(t, syscall.SysProcAttr{Setpgid: true, Pgid: client.PID})
	if err := Mark(session).Attach(client.PID); err != nil {
		t.Fatal(err)
	}
	proc.Signal([]proc.Stat{client}, syscall.SIGSTOP)
	if err := End(t.Context(), session, kv.Client{PID: client.PID, Born: client.Born, User: os.Getuid()}, Grace); err != nil {
		t.Fatal(err)
	}
	if client.Lives() || !neighbour.Lives() {
		t.Errorf("the client lives: %v, its neighbour: %v", client.Lives(), neighbour.Lives())
	}
}

func TestAnotherUsersProcessIsOnlyWaitedFor(t *testing.T) {
	if os.Geteuid() != 0 {
		testenv.Missing(t, "needs root")
	}
	session := nameOf(int64(os.Getpid())) + "0"
	mark := Mark(session)
	as := func(user uint32) proc.Stat {
		return sleeper(t, syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user, Gid: user}}, mark.String())
	}
	own, other := as(61001), as(61002)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- End(ctx, session, kv.Client{PID: -1, User: 61001}, 0) }()
	var info unix.Siginfo
	for unix.Waitid(unix.P_PID, own.PID, &info, unix.WEXITED|unix.WNOWAIT, nil) == unix.EINTR {
	}
	cancel()
	if err := <-ended; err == nil || !other.Lives() {
		t.Errorf("the other user's process lives: %v, and the answer is %v", other.Lives(), err)
	}
}

func TestALockSaysForWhatItWaits(t *testing.T) {
	for _, c := range []struct {
		phase           state.Phase
		ending, fencing bool
		want            string
	}{
		{state.PhaseMember, false, false, ""},
		{state.PhaseMember, true, false, "until its processes on n3 have exited"},
		{state.PhaseLost, false, false, "until n3 is back, or confirmed off"},
		{state.PhaseLost, true, true, "until n3 is confirmed off (fencing: attempt 2)"},
		{state.PhaseDown, true, false, "until n3 rejoins or is removed, because the node is not confirmed off"},
	} {
		st := &state.State{Nodes: map[string]*state.Node{"n3": {Phase: c.phase}}}
		if c.fencing {
			st.Fencing = map[string]*state.Fencing{"n3": {Attempt: 2}}
		}
		if got := waitsFor(&kv.Session{Ending: c.ending, Guard: &kv.Guard{Node: "n3"}}, st); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestANodeDoesNotJoinWhileItsStoreLoads(t *testing.T) {
	loading := replica.NewCopyOn(func(func()) {}, hclog.NewNullLogger())
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if k := (&Keeper{store: replica.NewService(loading, nil, nil)}); k.EndEarlier(ctx) {
		t.Error("the join would release locks whose commands have not been stopped")
	}
}
