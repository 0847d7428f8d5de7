package api

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// TestAnotherUserAtTheSocket: where somebody has opened the control socket to all, the
// kernel says who calls, and only root may do anything.
func TestAnotherUserAtTheSocket(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("left out: needs root, to be somebody else")
	}
	c := serve(t, newFakeDaemon(t, "n1"))
	folder := filepath.Dir(filepath.Dir(c.socket)) // made for its owner alone
	if err := errors.Join(os.Chmod(c.socket, 0o666), os.Chmod(folder, 0o755)); err != nil {
		t.Fatal(err)
	}
	conn, err := dialAs(c.socket, 65534)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://crm/v1/status", nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := req.Write(conn); err != nil {
		t.Fatal(err)
	}
	resp, err := http.ReadResponse(bufio.NewReader(conn), req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if text, _ := io.ReadAll(resp.Body); resp.StatusCode != http.StatusForbidden || !strings.Contains(string(text), "needs the role look") {
		t.Errorf("%s: %s", resp.Status, text)
	}
}

// dialAs connects to a socket as another user. Credentials belong to a thread, and a
// connection has those of the thread that made it.
func dialAs(socket string, uid uintptr) (net.Conn, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	become := func(uid uintptr) error {
		if _, _, err := unix.RawSyscall(unix.SYS_SETRESUID, ^uintptr(0), uid, ^uintptr(0)); err != 0 {
			return err
		}
		return nil
	}
	if err := become(uid); err != nil {
		return nil, err
	}
	conn, err := net.Dial("unix", socket)
	return conn, errors.Join(err, become(0))
}
