package nss

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestDirectoryOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cache{}
		for n, step := range []struct {
			key, answer string
			err         error
			wait        time.Duration
			want        string
			delay       time.Duration
		}{
			{"ada", "first", nil, Timeout, "first", 0},
			{"ada", "", errTimeout, Timeout, "first", refreshWait},
			{"ada", "", ErrNotFound, Timeout, "first", 0},
			{"ada", "second", nil, Timeout, "second", 0},
			{"local", "", errTimeout, localWait, "", localWait},
			{"local", "", errTimeout, localWait, "", refreshWait},
			{"new", "", errTimeout, Timeout, "", Timeout},
			{"new", "found", nil, Timeout, "found", 0},
		} {
			c.getent = func(context.Context, string, ...string) (string, error) {
				if step.err == errTimeout {
					time.Sleep(Timeout) // virtual time
				}
				return step.answer, step.err
			}
			began := time.Now()
			for range 3 { // only the first call may wait
				got, err := c.get(query{"passwd", step.key}, step.wait)
				if got != step.want || errors.Is(err, errTimeout) != (got == "") || time.Since(began) != step.delay {
					t.Errorf("step %d: got %q, %v after %v; want %q after %v", n, got, err, time.Since(began), step.want, step.delay)
				}
			}
			time.Sleep(2 * maxAge)
			synctest.Wait()
		}
	})
}
