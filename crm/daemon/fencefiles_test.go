package daemon

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"golang.org/x/sys/unix"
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
	if err := second.awaitOldAgents(soon); err == nil || !strings.Contains(err.Error(), "has not exited") {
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

// TestFencingNotes: a note is read by the next daemon, whatever the state directory is
// called. A damaged one, or one that names another target than its file does, is removed.
func TestFencingNotes(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state[1]")
	for _, err := range []error{
		os.Mkdir(dir, 0o700),
		writeNote(dir, state.Fencing{Target: "n2", Boot: 7}),
		writeNote(dir, state.Fencing{Target: "n3", Boot: 1}),
		removeNote(dir, "n3"),
		removeNote(dir, "n3"),
		os.WriteFile(notePath(dir, "n4"), []byte(`{"tar`), 0o600),
		os.WriteFile(notePath(dir, "n5"), []byte(`{"target":"n2"}`), 0o600),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if notes := readNotes(dir); len(notes) != 1 || notes[0].Target != "n2" || notes[0].Boot != 7 {
		t.Errorf("notes: %+v", notes)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 || left[0].Name() != "shot-n2.json" {
		t.Errorf("files left: %v, %v", left, err)
	}
}
