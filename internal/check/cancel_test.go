package check

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestACancelledMarkedProgramHasEnded(t *testing.T) {
	link := filepath.Join(t.TempDir(), "process")
	c := Check{argv: []string{"sh", "-c", `ln -s /proc/$$ "$0"; exec sleep 300`, link}, mark: program.Mark{Variable: "HOLDFAST_TRACK", Value: link}}
	ctx, cancel := context.WithCancel(t.Context())
	after := make(chan error, 1)
	go func() {
		_, _ = c.askProgram(ctx, Target{})
		_, err := os.Stat(link)
		after <- err
	}()
	testenv.Await(t, "the program runs", func() bool { _, err := os.Stat(link); return err == nil })
	if cancel(); <-after == nil {
		t.Error("the program still exists")
	}
}
