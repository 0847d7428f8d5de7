package daemon

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/membership/identity"
)

// A joiner may repeat its request, and remains what it was admitted as.
func TestARepeatedJoinGetsAnObserverNoKey(t *testing.T) {
	first, second := newPlace(t, "n1"), newPlace(t, "n2")
	if err := InitCluster(first, "test", time.Now()); err != nil {
		t.Fatal(err)
	}
	text, _, err := openMember(t.Context(), t, first).CreateToken(t.Context(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	token, err := identity.ParseToken(text)
	if err != nil {
		t.Fatal(err)
	}
	me, err := identity.NewApplicant(second.StateDir, second.Node, second.Addresses, second.Version)
	if err != nil {
		t.Fatal(err)
	}
	for _, me.Observer = range []bool{true, false} {
		if answer, err := identity.Join(t.Context(), token, me); err != nil || answer.Identity.CanAdmit() {
			t.Fatalf("asking as an observer: %v; it has the key, or the error %v", me.Observer, err)
		}
	}
}
