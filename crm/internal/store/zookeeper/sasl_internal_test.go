package zookeeper

import (
	"strconv"
	"testing"
	"time"
)

func TestFailedLoginsAreLimited(t *testing.T) {
	l, now, ann := loginLimiter{expiry: map[loginSource]time.Time{}}, time.Now(), loginSource{user: "ann"}
	for i := range 2 * loginBurst {
		if want := i < loginBurst; l.admit(now, ann, false) != want || l.admit(now, ann, true) != want {
			t.Errorf("attempt %d: admission should be %v", i, want)
		}
	}
	if !l.admit(now, loginSource{user: "bob"}, false) {
		t.Error("another user is delayed")
	}
	if now = now.Add(loginInterval); !l.admit(now, ann, true) || l.admit(now, ann, true) {
		t.Error("an interval must admit exactly one failure")
	}
	for i := range 2 * maxLoginSources {
		l.admit(now, loginSource{user: strconv.Itoa(i)}, true)
	}
	if len(l.expiry) > maxLoginSources+1 || l.admit(now, loginSource{user: "new"}, true) {
		t.Errorf("%d sources evade the limit", len(l.expiry))
	}
}
