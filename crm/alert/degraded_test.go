package alert

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

// A degraded resource is told of, and not as a failure.
func TestDegraded(t *testing.T) {
	for rec, want := range map[policy.OpRecord]string{
		{Operation: "monitor", IntervalMS: 1000, RC: 190, ExitReason: "2 of 3 disks"}: "db on n1 is running but degraded: 2 of 3 disks",
		{Operation: "monitor", IntervalMS: 1000, RC: 191, ExpectedRC: 8}:              "db on n1 is running but degraded",
		{Operation: "monitor", IntervalMS: 1000, RC: 190, ExpectedRC: 8}:              "monitor of db on n1 failed: exit code 190, expected 8: it should be promoted, but is not",
		{Operation: "stop", RC: 190, Status: policy.OpError}:                          "stop of db on n1 failed: exit code 190, expected 0",
	} {
		if got := operation("n1", "db", rec).Text; got != want {
			t.Errorf("%+v: %q, want %q", rec, got, want)
		}
	}
}
