package mariadb

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// A daemon has died while its client made a dump, and no server runs.
func TestAStopEndsTheClientOfACopy(t *testing.T) {
	bin := t.TempDir()
	begun := filepath.Join(bin, "begun")
	script := "#!/bin/sh\necho >" + begun + "\nexec sleep 600\n"
	if err := errors.Join(syscall.Mkfifo(begun, 0o600), os.WriteFile(filepath.Join(bin, "mariadb-dump"), []byte(script), 0o700)); err != nil {
		t.Fatal(err)
	}
	req := agents.Request{Resource: "db", Action: agents.Stop, Timeout: time.Minute, Params: map[string]string{"bin": bin, "data": bin, "socket": bin + "/s"}}
	cfg, ended := Config{RunDir: t.TempDir()}, make(chan error, 1)
	s, _ := read(req.Params)
	op := New(cfg).operation(t.Context(), req, s)
	go func() {
		_, err := op.s.dump(t.Context(), Node{})
		ended <- err
	}()
	if _, err := os.ReadFile(begun); err != nil {
		t.Fatal(err)
	}
	if r := New(cfg).Run(t.Context(), req); r.Status != agents.Done || r.Code != agents.OK {
		t.Fatalf("stop: %s", r)
	}
	if err := <-ended; err == nil {
		t.Error("the dump has run to its end")
	}
}
