package api

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"
)

// accessTable is the table of the documentation, made from the code.
func accessTable() string {
	var b strings.Builder
	b.WriteString("| route |")
	for _, c := range Callers() {
		fmt.Fprintf(&b, " %s |", c)
	}
	b.WriteString("\n|---|" + strings.Repeat("---|", len(Callers())) + "\n")
	for _, r := range Routes() {
		fmt.Fprintf(&b, "| `%s` |", r.Pattern)
		for _, c := range Callers() {
			if slices.Contains(r.Callers, c) {
				b.WriteString(" yes |")
			} else {
				b.WriteString(" |")
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}

func TestThePageSaysWhoMayUseWhat(t *testing.T) {
	page, err := os.ReadFile("../../docs/api.md")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(page), accessTable()) {
		t.Errorf("the page needs this table:\n%s", accessTable())
	}
}

// TestEachRouteIsForThoseInTheTable asks for every route as every kind of caller. The
// handlers are replaced: only access control is tested here.
func TestEachRouteIsForThoseInTheTable(t *testing.T) {
	s := NewServer(newFakeDaemon(t, "n1"), hclog.NewNullLogger())
	table := s.table()
	for i := range table {
		table[i].answer = func(http.ResponseWriter, *http.Request) {}
	}
	mux := s.mux(table)
	for _, r := range table {
		method, path, _ := strings.Cut(r.pattern, " ")
		for _, c := range append(Callers(), UnknownCaller) {
			ctx := context.WithValue(t.Context(), peerKey{}, peer{kind: c})
			w := httptest.NewRecorder()
			mux.ServeHTTP(w, httptest.NewRequestWithContext(ctx, method, path, nil))
			want := http.StatusForbidden
			if slices.Contains(r.callers, c) {
				want = http.StatusOK
			}
			if w.Code != want {
				t.Errorf("%s as %s: %d, want %d", r.pattern, c, w.Code, want)
			}
		}
	}
}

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
	if text, _ := io.ReadAll(resp.Body); resp.StatusCode != http.StatusForbidden || !strings.Contains(string(text), "not open to this other user") {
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
