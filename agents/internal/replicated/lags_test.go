package replicated

import (
	"maps"
	"testing"
	"time"
)

func TestLagsCountOnlyWhileTheyAreRecent(t *testing.T) {
	var l Lags
	now := time.Now()
	l.Note(map[string]Lag{"n2": {Time: time.Second}, "n3": {Bytes: 1, Time: time.Second}}, now)
	if got := l.At(now); !maps.Equal(got, map[string]Lag{"n2": {}, "n3": {Bytes: 1, Time: time.Second}}) {
		t.Errorf("at once: %v", got)
	}
	if got := l.At(now.Add(lagsLast)); got != nil {
		t.Errorf("after the primary has fallen silent: %v", got)
	}
}
