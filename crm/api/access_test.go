package api

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// openToAll serves a socket that any user can reach.
func openToAll(t *testing.T) *Client {
	t.Helper()
	if os.Geteuid() != 0 {
		testenv.Missing(t, "needs root, to be somebody else")
	}
	c := serveBy(t, newFakeDaemon(t, "n1"), (*Server).Serve)
	folder := filepath.Dir(filepath.Dir(c.socket)) // made for its owner alone
	if err := errors.Join(os.Chmod(c.socket, 0o666), os.Chmod(folder, 0o755)); err != nil {
		t.Fatal(err)
	}
	return c
}

// asNobody opens a connection of the user nobody, which lasts until the test ends.
func asNobody(t *testing.T, c *Client) net.Conn {
	t.Helper()
	conn, err := dialAs(c.socket, 65534)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

// statusOn asks for the status on a connection, and gives the whole answer.
func statusOn(conn net.Conn) string {
	_, _ = io.WriteString(conn, "GET /v1/status HTTP/1.0\r\n\r\n") // it may be turned away already
	text, _ := io.ReadAll(conn)
	return string(text)
}

func TestTheKernelSaysWhoCalls(t *testing.T) {
	c := openToAll(t)
	if text := statusOn(asNobody(t, c)); !strings.Contains(text, "403") || !strings.Contains(text, "needs the role look; nobody@n1 has no role") {
		t.Error(text)
	}
	if _, err := c.Commit(t.Context(), document(withRoles+`acl_user "nobody" { roles = [look] }`)); err != nil {
		t.Fatal(err)
	}
	if text := statusOn(asNobody(t, c)); !strings.Contains(text, "200 OK") {
		t.Error(text)
	}
}

func TestAUserCannotTakeAllConnections(t *testing.T) {
	c := openToAll(t)
	for range connectionsPerUser {
		asNobody(t, c)
	}
	if text := statusOn(asNobody(t, c)); !strings.Contains(text, "too many connections") {
		t.Error(text)
	}
	if list, err := c.Refusals(t.Context()); err != nil || len(list) != 1 {
		t.Errorf("root got %v, %v", list, err)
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
