package main

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// An answer may overtake an earlier question's, and a pause before the event is no outage.
func TestLongestGap(t *testing.T) {
	var answers []hosts.Answer
	for _, ms := range []int64{0, 900, 910, 1320, 1210, 1330} {
		answers = append(answers, hosts.Answer{At: time.UnixMilli(ms)})
	}
	if got := longestGap(answers, time.UnixMilli(915)); got != 300*time.Millisecond {
		t.Errorf("got %v", got)
	}
}
