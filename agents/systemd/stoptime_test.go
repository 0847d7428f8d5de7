package systemd_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/systemd/fake"
)

// The fake's TimeoutStopSec is 30 s.
func TestTheAdvisedStopTimeoutCoversEveryStep(t *testing.T) {
	h := newHost(t)
	commands := func(n int) any { return make([]struct{ Path string }, n) }
	for seconds, properties := range map[time.Duration]map[string]any{
		40:  nil,
		70:  {"ExecStop": commands(1)},
		100: {"ExecStopPost": commands(1)},
		190: {"ExecStop": commands(2), "ExecStopPost": commands(2)},
		45:  {"TimeoutStopFailureMode": "abort", "TimeoutAbortUSec": uint64(5_000_000)},
	} {
		req := h.add(fake.Unit{Name: fmt.Sprintf("u%d.service", seconds), Properties: properties})
		m, err := h.agent.Metadata(t.Context(), req.Agent)
		if err != nil {
			t.Fatal(err)
		}
		if stop := m.Actions[1]; stop.Name != "stop" || stop.Timeout != seconds*time.Second {
			t.Errorf("%v: %+v, want %d s", properties, stop, seconds)
		}
	}
}

func TestAUnitThatIsNeverKilledDrawsARemark(t *testing.T) {
	h := newHost(t)
	req := h.add(fake.Unit{Name: "web.service", Properties: map[string]any{"TimeoutStopUSec": uint64(math.MaxUint64)}})
	if r := h.do(req, agents.ValidateAll, time.Minute); !strings.HasPrefix(r, "ok") || !strings.Contains(r, "web.service has no stop timeout") {
		t.Error(r)
	}
}

func TestNoRemarkHidesAnother(t *testing.T) {
	h := newHost(t)
	req := h.add(fake.Unit{Name: "web.service", FileState: "enabled", Properties: map[string]any{"TimeoutStopUSec": uint64(math.MaxUint64)}})
	if r := h.do(req, agents.ValidateAll, time.Minute); !strings.Contains(r, "has no stop timeout") || !strings.Contains(r, "started at boot") {
		t.Error(r)
	}
}
