package follow

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestACostlyDecisionWaitsForRestButNotForEver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		changed := make(chan struct{})
		close(changed)
		if !new(pace).await(t.Context(), changed) {
			t.Error("a cheap decision is refused")
		}
		p := pace{cost: time.Second}
		if !p.await(t.Context(), nil) {
			t.Error("no decision although the state rests")
		}
		for range 2 * mostDenied { // gaps between batches
			p.look()
			if p.look(); p.await(t.Context(), changed) {
				t.Fatal("a decision in a gap")
			}
		}
		p.look()
		for looks := 0; ; looks++ { // nothing is in flight, and others keep writing
			if p.look(); p.await(t.Context(), changed) {
				break
			} else if looks == mostDenied {
				t.Fatal("no decision at all")
			}
		}
	})
}
