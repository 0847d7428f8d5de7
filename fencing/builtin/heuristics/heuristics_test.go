package heuristics

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func ask(t *testing.T, params ...string) error {
	t.Helper()
	m := map[string]string{}
	for i := 0; i < len(params); i += 2 {
		m[params[i]] = params[i+1]
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	return Device{}.Run(ctx, agent.Request{Action: fencing.Off, Params: m}).Err()
}

func TestCommand(t *testing.T) {
	if err := ask(t, "command", "test 1 = 1"); err != nil {
		t.Error(err)
	}
	if err := ask(t, "command", "exit 3"); err == nil || !strings.Contains(err.Error(), "exit status 3") {
		t.Error(err)
	}
	if err := ask(t); err == nil || !strings.Contains(err.Error(), "ping_targets or command") {
		t.Error(err)
	}
}

// TestPing asks this machine, and one whose name can not be one: no packet leaves.
func TestPing(t *testing.T) {
	if os.Geteuid() != 0 {
		testenv.Missing(t, "a raw socket needs root")
	}
	const nobody = "a..b"
	if err := ask(t, "ping_targets", "127.0.0.1, "+nobody); err != nil {
		t.Error("one of two is enough: ", err)
	}
	if err := ask(t, "ping_targets", "127.0.0.1 "+nobody, "ping_needed", "2"); err == nil || !strings.Contains(err.Error(), "reaches only 1 of 2 addresses, but must reach 2") {
		t.Error(err)
	}
	if err := ask(t, "ping_targets", "127.0.0.1", "ping_needed", "2"); err == nil || !strings.Contains(err.Error(), "but 1 addresses are given") {
		t.Error(err)
	}
}
