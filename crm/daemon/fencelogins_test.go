package daemon

import (
	"slices"
	"testing"
	"time"
)

func TestAFenceDeviceIsAskedWhenItsSecretChangesAndSeldomAfterThat(t *testing.T) {
	params := func(ip, password string) map[string]string { return map[string]string{"ip": ip, "password": password} }
	var l fenceLogin
	var asked []int
	for minute := range 100 {
		ip, password, now := "a", "right", time.Unix(int64(60*minute), 0)
		if minute >= 5 {
			ip = "b"
		}
		if minute >= 10 && minute < 60 {
			password = "wrong"
		}
		if l.due(params(ip, "secret:ipmi"), params(ip, password), now) {
			asked = append(asked, minute)
			l.tried(map[string]string{"wrong": "login refused"}[password], now)
		}
	}
	if want := []int{10, 11, 13, 17, 25, 41, 57, 60}; !slices.Equal(asked, want) || l.failure != "" {
		t.Errorf("asked in the minutes %v, want %v; failure %q", asked, want, l.failure)
	}
}
