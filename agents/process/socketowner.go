package process

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/sockets"
)

// answerer is the process at the other end of a connection, as far as the kernel tells.
type answerer struct {
	at  netip.AddrPort // over TCP, on this machine
	pid int            // over a unix socket: the process that called listen (SO_PEERCRED, unix(7))

	remote bool // over TCP, at an address that this machine does not have
}

func answererOf(c net.Conn) (from answerer) {
	switch c := c.(type) {
	case *net.TCPConn:
		to, here := addressOf(c.RemoteAddr()), addressOf(c.LocalAddr())
		if to.Addr().IsLoopback() || to.Addr() == here.Addr() || isOwn(to.Addr()) {
			from.at = to
		} else {
			from.remote = true
		}
	case *net.UnixConn:
		raw, err := c.SyscallConn()
		if err != nil {
			return from
		}
		_ = raw.Control(func(fd uintptr) { // without an answer nobody is known
			if cred, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED); err == nil {
				from.pid = int(cred.Pid)
			}
		})
	}
	return from
}

// isOwn says whether this machine has an address. A connection to a secondary one, such as a
// service address, comes from the primary one, so its ends do not tell.
func isOwn(a netip.Addr) bool {
	routes, err := netlink.RouteGet(a.AsSlice())
	return err == nil && len(routes) > 0 && routes[0].Type == unix.RTN_LOCAL
}

func addressOf(a net.Addr) netip.AddrPort {
	t, ok := a.(*net.TCPAddr)
	if !ok {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(t.AddrPort().Addr().Unmap().WithZone(""), t.AddrPort().Port())
}

// past is what there was to be seen of the parameter ready before the process was started.
type past struct {
	file     fs.FileInfo // at the path; nil: nothing
	answered bool        // somebody else served there
	started  bool        // the process is a new one
}

// brief is how long another process may take to answer before it counts as not serving.
const brief = 200 * time.Millisecond

// lookBack looks before a start.
func lookBack(ctx context.Context, ready string) past {
	p := past{started: true}
	if absolute(ready) {
		p.file, _ = os.Stat(ready) // nil where nothing is
	}
	if ready != "" && (p.file == nil || p.file.Mode()&fs.ModeSocket != 0) {
		ctx, cancel := context.WithTimeout(ctx, brief)
		defer cancel()
		_, err := askReady(ctx, ready, p.file)
		p.answered = err == nil
	}
	return p
}

// doubtful is how long a new process must live when another one has begun to answer for it since
// its start. That may be meant, as with a container whose ports its engine serves; or both wanted
// the same port at the same time, and this process ends in a moment.
const doubtful = 2 * time.Second

// trial is a process that was started, until it serves.
type trial struct {
	agent  *Agent
	set    settings
	id     identity
	before past
	began  time.Time
}

// ask asks once whether the process serves; nil is yes. The answer counts only if it lives
// afterwards.
func (t *trial) ask(ctx context.Context) error {
	age := time.Since(t.began)
	switch {
	case program.AtGate(t.id.pid):
		return errors.New("the command is not running yet")
	case t.set.ready == "" && age < Settle:
		return fmt.Errorf("the process must keep running for %s to count as started", Settle)
	case t.set.ready == "":
		return nil
	}
	from, err := askReady(ctx, t.set.ready, t.before.file)
	if err != nil || !t.before.started || !t.before.answered && age >= doubtful {
		return err
	}
	if who := t.agent.foreign(from, t.id.pid); who != nil {
		return who
	}
	if from.remote && t.before.answered && age < doubtful { // as the address of a service on another node does
		return fmt.Errorf("another machine was already answering the readiness check, so the process counts as started only after running for %s", doubtful)
	}
	return nil
}

// foreignListener is another process that answers in place of the managed one.
type foreignListener struct {
	answerer
	sockets []uint64
}

// String is "nginx (process 812)". That takes a walk through all files of all processes, so it is
// left until somebody wants to know.
func (s *foreignListener) String() string {
	if s.pid != 0 {
		return sockets.ProcessName(s.pid)
	}
	return sockets.Holder(s.sockets)
}

func (s *foreignListener) Error() string {
	return s.String() + " answers the readiness check instead of the started process"
}

// foreign returns the process that answered, if it is certainly neither main nor a
// descendant of it. If main is 0, any process is foreign.
func (a *Agent) foreign(from answerer, main int) *foreignListener {
	s := &foreignListener{answerer: from}
	if from.pid == 0 && from.at.IsValid() {
		s.sockets = sockets.Listening("tcp", from.at.Addr())[from.at.Port()]
	}
	if _, err := proc.Read(from.pid); len(s.sockets) == 0 && (from.pid == 0 || err != nil) {
		return nil
	}
	if main == 0 {
		return s
	}
	family, err := a.family(main)
	if err != nil || slices.Contains(family, from.pid) {
		return nil
	}
	for _, pid := range family {
		if has, known := sockets.Holds(pid, s.sockets); from.pid == 0 && (has || !known) {
			return nil
		}
	}
	return s
}

// readyDoubt says that another process serves where a new one is to serve, or that the running one does
// not serve there. Otherwise it is "". Where another node runs it, hosts with one kernel may see that one.
func (a *Agent) readyDoubt(ctx context.Context, s settings, elsewhere bool) string {
	f, err := a.look(s.pidfile, false)
	if err != nil || s.ready == "" || elsewhere && !f.alive {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, brief)
	defer cancel()
	from, err := askReady(ctx, s.ready, nil)
	if err != nil && f.alive && ctx.Err() == nil {
		return fmt.Sprintf("parameter ready: the running process does not pass this check (%v); the next start will fail unless the check passes", err)
	} else if err != nil {
		return ""
	}
	main := 0
	if f.alive {
		main = f.main.pid
	}
	if who := a.foreign(from, main); who != nil {
		return fmt.Sprintf("parameter ready: %s is already listening at %s; stop it first, or use another address", who.String(), s.ready)
	}
	return ""
}

// family is a process with all of its session and all descendants.
func (a *Agent) family(main int) ([]int, error) {
	c, err := proc.Count()
	if err != nil {
		return nil, err
	}
	leader := proc.Stat{PID: main}
	return lists.Map(c.WithDescendants([]proc.Stat{leader}), func(s proc.Stat) int { return s.PID }), nil
}
