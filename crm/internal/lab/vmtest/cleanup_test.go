package vmtest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"
)

// TestLabInterrupted interrupts 'crm lab up' at each stage. newLab checks the cleanup after 'crm lab down'.
func TestLabInterrupted(t *testing.T) {
	for _, stage := range []struct{ name, nodes string }{
		{"creating the disks", "3"}, {"booting", "3"}, {"creating the cluster", "1"}, {"adding", "2"}, {"applying", "1"},
	} {
		t.Run(stage.name, func(t *testing.T) {
			l := newLab(t)
			leftovers := l.watchLeftovers()
			l.start("up --vm --nodes", stage.nodes, stackFile(t)).awaitOutput(stage.name).signal(os.Interrupt).finish(69, "interrupted: lab "+l.name+" was removed completely")
			leftovers.check()
		})
	}
}

// TestLabKilled kills 'crm lab up' or the keeper, or removes the lab, while the machines are booting.
func TestLabKilled(t *testing.T) {
	booting := func(l testLab) *background {
		return l.start("up --vm").await("QEMU runs", func() bool {
			log, _ := os.ReadFile(l.dir() + "/log")
			return strings.Count(string(log), "powered on") == 3
		})
	}
	t.Run("command", func(t *testing.T) {
		l := newLab(t)
		leftovers := l.watchLeftovers()
		booting(l).signal(os.Kill).finish(-1, "")
		leftovers.check()
	})
	t.Run("down", func(t *testing.T) {
		l := newLab(t)
		up := booting(l)
		l.expect(102, "still starting", "status")
		l.expect(0, "^removed", "down")
		up.finish(69, "interrupted")
	})
	t.Run("keeper", func(t *testing.T) {
		l := newLab(t)
		up := booting(l)
		text, err := os.ReadFile(l.dir() + "/pid")
		l.check(err)
		pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
		l.check(err)
		l.check(unix.Kill(pid, unix.SIGKILL))
		up.finish(69, "crm lab down")
		l.expect(0, "^removed", "down")
	})
}

// TestLabImageBuild configures apt with a local mirror that hangs or is empty.
func TestLabImageBuild(t *testing.T) {
	withMirror := func(t *testing.T, mirror http.HandlerFunc) testLab {
		l, server, cache := newLab(t), httptest.NewServer(mirror), t.TempDir()
		t.Cleanup(func() {
			server.Close()
			if left, _ := os.ReadDir(cache); len(left) > 0 {
				t.Errorf("the cache contains %v", left)
			}
		})
		conf := fmt.Sprintf("Dir::Etc::sourcelist %q; Dir::Etc::sourceparts %q; Acquire::http::User-Agent \"configured\"; Acquire::http::Proxy::127.0.0.1 \"DIRECT\";\n",
			l.file("sources.list", "deb "+server.URL+" stable main\n"), t.TempDir())
		l.env = []string{"HOLDFAST_LAB_CACHE=" + cache, "APT_CONFIG=" + l.file("apt.conf", conf)}
		return l
	}
	t.Run("interrupted", func(t *testing.T) {
		var asked atomic.Bool
		l := withMirror(t, func(_ http.ResponseWriter, r *http.Request) {
			if !strings.HasPrefix(r.UserAgent(), "configured") {
				t.Errorf("apt's options were not used: the user agent is %q", r.UserAgent())
			}
			asked.Store(true)
			<-r.Context().Done()
		})
		first := l.start("up --vm").awaitOutput("[1/4] downloading").await("apt contacts the mirror", asked.Load)
		l.start("image").awaitOutput("waiting for another process").signal(os.Interrupt).finish(69, "interrupted")
		first.signal(os.Interrupt).finish(69, "interrupted")
	})
	t.Run("failed", func(t *testing.T) {
		withMirror(t, http.NotFound).expect(69, "(?s)could not build the guest image.*404", "image --package lvm2")
	})
	t.Run("cached", func(t *testing.T) {
		newLab(t).expect(0, `"cached": ?true`, "image --package systemd -o json")
	})
}
