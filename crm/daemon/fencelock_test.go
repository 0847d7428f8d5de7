package daemon

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
)

// TestAnEarlierDaemonsFenceAgentIsWaitedFor: an "on" that it left under way could take
// effect after this one's.
func TestAnEarlierDaemonsFenceAgentIsWaitedFor(t *testing.T) {
	dir := t.TempDir()
	pipe := filepath.Join(dir, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "fence_slow"), []byte("#!/bin/sh\necho begun >"+pipe+"\nread -r end <"+pipe+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	daemon := func() *Daemon {
		lock, err := fenceLock(dir)
		if err != nil {
			t.Fatal(err)
		}
		return &Daemon{fenceLock: lock}
	}
	first := daemon()
	if err := first.awaitOldAgents(t.Context()); err != nil {
		t.Fatal(err)
	}
	runner := agent.DefaultRunner()
	runner.Path, runner.Held = []string{dir}, first.fenceLock
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		runner.Run(t.Context(), agent.Request{Agent: "fence_slow", Action: fencing.On, Timeout: time.Minute})
	}()
	if _, err := os.ReadFile(pipe); err != nil { // it has begun
		t.Fatal(err)
	}
	// The daemon is gone, its agent is not. Its file stays open for Go, which does not
	// know that the agent has been started with it by now.
	null, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	if err := unix.Dup3(int(null.Fd()), int(first.fenceLock.Fd()), unix.O_CLOEXEC); err != nil {
		t.Fatal(err)
	}

	second := daemon()
	defer second.fenceLock.Close()
	soon, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if err := second.awaitOldAgents(soon); err == nil || !strings.Contains(err.Error(), "does not end") {
		t.Errorf("an agent is still at work: %v", err)
	}
	if err := os.WriteFile(pipe, []byte("end\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	<-ended
	first.fenceLock.Close()
	if err := second.awaitOldAgents(t.Context()); err != nil {
		t.Error(err)
	}
}
