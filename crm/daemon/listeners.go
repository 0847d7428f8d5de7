package daemon

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"golang.org/x/sys/unix"
)

// listenAgain is the pause after a port was in use.
const listenAgain = 5 * time.Second

// unopened is a place at which listening has failed.
type unopened[P any] struct {
	at    P
	err   error
	first bool // it did not fail the last time
}

// keepListening serves at the places that the state asks for, until ctx ends. If one is in use, it keeps
// trying. tell hears of the failures after each attempt.
func keepListening[P comparable](ctx context.Context, m local.Machine, wanted func() []P, listen func(P) (serve func(context.Context), err error), tell func([]unopened[P])) {
	open := map[P]func(){}
	closeOthers := func(kept []P) {
		for place, end := range open {
			if !slices.Contains(kept, place) {
				end()
				delete(open, place)
			}
		}
	}
	defer closeOthers(nil)
	for before := []unopened[P](nil); ctx.Err() == nil; {
		changed, want := m.Changed(), wanted()
		closeOthers(want)
		var again <-chan time.Time
		var failed []unopened[P]
		for _, place := range want {
			if open[place] != nil {
				continue
			}
			serve, err := listen(place)
			if err != nil {
				first := !slices.ContainsFunc(before, func(u unopened[P]) bool { return u.at == place })
				failed, again = append(failed, unopened[P]{place, err, first}), time.After(listenAgain)
				continue
			}
			life, end := context.WithCancel(ctx)
			var server sync.WaitGroup
			server.Go(func() { serve(life) })
			open[place] = func() {
				end()
				server.Wait() // another place may need its port
			}
		}
		tell(failed)
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
		before = failed
	}
}

// listenFloating listens for TCP connections at an IP address and port. The machine need not have the address yet.
// A wildcard address covers only its own IP version.
func listenFloating(address string) (net.Listener, error) {
	network := "tcp4"
	if strings.HasPrefix(address, "[") {
		network = "tcp6"
	}
	config := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) (err error) {
		failed := c.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_FREEBIND, 1) })
		return errors.Join(failed, err)
	}}
	return config.Listen(context.Background(), network, address)
}
