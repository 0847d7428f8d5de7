package etcd

import (
	"errors"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/crypto/bcrypt"
)

func TestFailedLoginsDelayOnlyTheirSource(t *testing.T) {
	hash, err := bcrypt.GenerateFromPassword([]byte("right"), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		l, began, failing := newLogins(), time.Now(), loginSource{netip.IPv6Loopback(), "app"}
		var checked atomic.Int32
		var all sync.WaitGroup
		for range 100 {
			all.Go(func() {
				if err := l.verify(t.Context(), failing, hash, "wrong"); errors.Is(err, rpctypes.ErrGRPCAuthFailed) {
					checked.Add(1)
				} else if !errors.Is(err, rpctypes.ErrGRPCRequestTooManyRequests) {
					t.Errorf("a wrong password gets %v", err)
				}
			})
		}
		synctest.Wait()
		for _, other := range []loginSource{{failing.address, "root"}, {failing.address.Next(), "app"}} {
			if err := l.verify(t.Context(), other, hash, "right"); err != nil || time.Since(began) > 0 {
				t.Errorf("%v gets %v after %v", other, err, time.Since(began))
			}
		}
		if all.Wait(); checked.Load() < 15 || checked.Load() > 16 {
			t.Errorf("%d passwords were checked in %v", checked.Load(), time.Since(began))
		}
		if err := l.verify(t.Context(), failing, hash, "right"); err != nil {
			t.Errorf("the right password then gets %v", err)
		}
	})
}
