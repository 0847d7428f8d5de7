package process_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
)

// taken are places where somebody else serves already, as the parameter ready names them.
func taken(t *testing.T) []string {
	t.Helper()
	page := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(page.Close)
	ok := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(ok.Close)
	path := filepath.Join(t.TempDir(), "socket")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() { // else the connections that nobody takes fill its queue
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			c.Close()
		}
	}()
	return []string{"tcp:" + page.Listener.Addr().String(), ok.URL + "/health", path}
}

// The port is another program's: its answers do not count, the process ends, and the reason says
// what it has printed.
func TestSomebodyElseAnswers(t *testing.T) {
	who := fmt.Sprintf("(process %d) ", os.Getpid())
	for _, ready := range taken(t) {
		r := newRunner(t)
		req := request("web", "", `sh -c 'echo binding; sleep 0.3; echo Address already in use >&2; exit 1'`)
		req.Params["ready"] = ready
		got := r.do(req, agents.Start, "error: main process ")
		if want := " exited with code 1 before it was ready; " + r.dir + "/web.log ends with: binding | Address already in use"; !strings.HasSuffix(got.Reason, want) {
			t.Errorf("%s: %s", ready, got)
		}
		got = r.do(req, agents.ValidateAll, "ok: parameter ready: ")
		if !strings.Contains(got.Reason, who+"is already listening at "+ready+"; stop it first") {
			t.Errorf("%s: %s", ready, got)
		}
		req.Elsewhere = true
		if got = r.do(req, agents.ValidateAll, "ok"); got.Reason != "" {
			t.Errorf("%s, while another node runs it: %s", ready, got)
		}

		// One that goes on without its port is not ready either, and the reason names the port's
		// owner.
		req = request("patient", "", "sleep 1000.7")
		req.Params["ready"], req.Timeout = ready, 3*time.Second
		t.Cleanup(func() { r.do(request("patient", "", "sleep 1000.7"), agents.Stop, "ok") })
		if got := r.do(req, agents.Start, "Timed Out: "); !strings.Contains(got.Reason, who+"answers the readiness check instead of the started process; it is still running") {
			t.Errorf("%s: %s", ready, got)
		}
	}
}

// What a descendant serves is the service's own, also in a session of its own.
func TestADescendantAnswers(t *testing.T) {
	r := newRunner(t)
	address := reserve(t)
	for name, command := range map[string]string{
		"itself":  server(t, address, "/none"),
		"child":   "sh -c '" + server(t, address, "/none") + "; :'",
		"session": "sh -c 'setsid -w " + server(t, address, "/none") + "; :'",
	} {
		req := request(name, "", command)
		req.Params["ready"] = "tcp:" + address
		r.do(req, agents.Start, "ok")
		if got := r.do(req, agents.ValidateAll, "ok"); got.Reason != "" {
			t.Errorf("%s: its own port is no mistake: %s", name, got)
		}
		r.do(req, agents.Start, "ok") // it runs already
		r.do(req, agents.Stop, "ok")
	}
}

func TestAReadyThatTheRunningProcessDoesNotPass(t *testing.T) {
	r := newRunner(t)
	address := reserve(t)
	req := request("web", "", server(t, address, "/none"))
	req.Params["ready"] = "tcp://" + address
	r.started(req)
	req.Params["ready"] = filepath.Join(r.dir, "mistyped")
	if got := r.do(req, agents.ValidateAll, "ok"); !strings.Contains(got.Reason, "the running process does not pass this check") {
		t.Error(got)
	}
}

// Somebody else has begun to serve there since the start: a container's engine, and all is well.
func TestAnswersThatBeginAfterTheStart(t *testing.T) {
	r := newRunner(t)
	address := reserve(t)
	req := request("container", "", "sleep 1000.7")
	req.Params["ready"] = "tcp:" + address
	engine := make(chan net.Listener, 1)
	go func() {
		running := req
		running.Action = agents.Monitor
		for r.Run(context.Background(), running).Code != agents.OK {
		}
		l, err := listen(address)
		if err != nil {
			t.Error(err)
		}
		engine <- l
	}()
	r.started(req)
	if l := <-engine; l != nil {
		l.Close()
	}
}

// reserve finds a port on which nobody listens, and keeps it for sockets that share it
// (SO_REUSEPORT).
func reserve(t *testing.T) (address string) {
	t.Helper()
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { unix.Close(fd) })
	if err := errors.Join(share(fd), unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}})); err != nil {
		t.Fatal(err)
	}
	at, err := unix.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("127.0.0.1:%d", at.(*unix.SockaddrInet4).Port)
}

func share(fd int) error { return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) }

func listen(address string) (net.Listener, error) {
	c := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) (err error) {
		return errors.Join(c.Control(func(fd uintptr) { err = share(int(fd)) }), err)
	}}
	return c.Listen(context.Background(), "tcp", address)
}

// server is the command of a service at an address, which is ill while a file exists. It ends with
// its parent.
func server(t *testing.T, address, ill string) string {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return self + " serve " + address + " " + ill
}

func serve(address, ill string) {
	_ = unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0)
	l, err := listen(address)
	if err != nil {
		panic(err)
	}
	panic(http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if _, err := os.Stat(ill); err == nil {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})))
}

func TestThePidFileOfAnotherProgram(t *testing.T) {
	r := newRunner(t)
	req := request("job", "", "sleep 1000.7")
	req.Params["pidfile"] = filepath.Join(t.TempDir(), "nginx.pid")
	for text, warned := range map[string]bool{fmt.Sprintln(os.Getpid()): true, "2147483647\n": false, "0\n": false, "": false} {
		if err := os.WriteFile(req.Params["pidfile"], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got := r.do(req, agents.ValidateAll, "ok")
		if strings.Contains(got.Reason, fmt.Sprintf("(process %d), but the agent would overwrite", os.Getpid())) != warned || !warned && got.Reason != "" {
			t.Errorf("%q: %s", text, got)
		}
	}
	r.do(req, agents.Start, "ok")
	if got := r.do(req, agents.ValidateAll, "ok"); got.Reason != "" {
		t.Errorf("its own file is no mistake: %s", got)
	}
	r.do(req, agents.Stop, "ok")
}
