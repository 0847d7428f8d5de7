package daemon

import (
	"testing"
	"time"
)

func TestAWatchdogThatDoesNotWorkIsAWarning(t *testing.T) {
	typo, now := selfFencing{watchdog: "/dev/watchdog7"}, time.Unix(1_800_000_000, 0)
	fault := &selfFencingFault{typo, "there is none", now}
	for name, x := range map[string]struct {
		want  selfFencing
		after time.Duration
		warns bool
	}{
		"until the next attempt":      {typo, selfFencingRetry, true},
		"the next attempt has worked": {typo, 2 * selfFencingRetry, false},
		"the path is corrected":       {selfFencing{watchdog: "/dev/watchdog"}, 0, false},
	} {
		if text := fault.text(x.want, now.Add(x.after)); (text != "") != x.warns {
			t.Errorf("%s: %q", name, text)
		}
	}
}
