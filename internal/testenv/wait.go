package testenv

import (
	"os"
	"testing"
	"time"
)

// Hang is how long a test waits before it reports a hang. It is far longer than anything takes on a busy
// machine. A test that promises a duration checks it separately, with Within.
const Hang = 3 * time.Minute

// Await polls until the condition holds, and fails the test after Hang.
func Await(t testing.TB, what string, holds func() bool) {
	t.Helper()
	if !Poll(holds) {
		t.Fatalf("still waiting after %v: %s", Hang, what)
	}
}

// Poll is Await for callers that report a hang themselves.
func Poll(holds func() bool) bool { return PollFor(Hang, holds) }

// PollFor is Poll for a procedure that can take longer than Hang. The interval grows with the time already
// waited, so that short waits are precise and long waits use little CPU.
func PollFor(limit time.Duration, holds func() bool) bool {
	for began := time.Now(); !holds(); {
		waited := time.Since(began)
		if waited > limit {
			return false
		}
		<-time.After(min(max(waited/8, 2*time.Millisecond), 200*time.Millisecond))
	}
	return true
}

// Soak reports whether the tests run one at a time on an idle machine, with all rounds and strict time limits.
func Soak() bool { return os.Getenv("HOLDFAST_ACCEPTANCE") == "full" }

// Within logs how long something took. Under Soak, the test fails if that exceeds the limit.
// On a busy machine elapsed time measures the other programs, so the limit does not apply there.
func Within(t testing.TB, what string, took, limit time.Duration) {
	t.Helper()
	report := t.Logf
	if Soak() && took > limit {
		report = t.Errorf
	}
	report("%s: %v (limit on an idle machine: %v)", what, took.Round(time.Millisecond), limit)
}
