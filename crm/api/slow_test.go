package api

import (
	"testing"
	"time"
)

func TestAStartThatHangsIsAFinding(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	found := ofSlow([]Operation{
		{Task: "start", Resource: "db:0", Node: "n1", Since: now.Add(-time.Minute)},
		{Task: "start", Resource: "web", Node: "n1", Since: now.Add(-time.Second)},
		{Task: "monitor", Resource: "ip", Node: "n1", Since: now.Add(-time.Minute)}, // it may have a start delay
	}, now)
	if len(found) != 1 || found[0].Text != "start of db on n1 has taken more than 30s so far" {
		t.Errorf("%+v", found)
	}
}
