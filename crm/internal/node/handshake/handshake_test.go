package handshake

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestSilentPeersGiveUpTheirSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLimiter()
		var begun atomic.Int32
		for range 3 * slots {
			go l.Dial(t.Context(), func(ctx context.Context) (net.Conn, error) {
				begun.Add(1)
				<-ctx.Done()
				return nil, ctx.Err()
			})
		}
		for _, want := range []int32{slots, 2 * slots, 3 * slots} {
			if synctest.Wait(); begun.Load() != want {
				t.Errorf("%d attempts have begun, want %d", begun.Load(), want)
			}
			<-time.After(slotTime)
		}
	})
}

func TestOnlyTransientFailuresAreRetried(t *testing.T) {
	late := context.DeadlineExceeded
	for name, results := range map[string][]error{
		"idle peer":   {nil},
		"busy peer":   {late, io.EOF, syscall.ECONNRESET, nil},
		"silent peer": {late, late, late, late},
		"no daemon":   {syscall.ECONNREFUSED},
		"wrong key":   {late, errors.New("wrong key")},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			_, err := NewLimiter().DialRetrying(t.Context(), func(context.Context) (net.Conn, error) {
				calls++
				return nil, results[min(calls, len(results))-1]
			})
			if calls != len(results) || !errors.Is(err, results[len(results)-1]) {
				t.Errorf("%s: %v after %d attempts, want %v", name, err, calls, results)
			}
		})
	}
}
