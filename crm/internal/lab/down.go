package lab

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// downLimit is how long a keeper may need to end its hosts, before it is killed.
const downLimit = 30 * time.Second

// Down ends a lab and removes all that it had, also if its keeper has crashed or hangs.
func Down(ctx context.Context, name string) (*Removed, error) {
	c, err := NewClient(name)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if os.Geteuid() != 0 {
		return nil, notRoot()
	}
	limited, cancel := context.WithTimeout(ctx, downLimit)
	defer cancel()
	removed, err := ask[Removed](limited, c, http.MethodPost, "down", struct{}{})
	if err != nil && !c.place.exists() {
		return nil, err
	}
	if err != nil && c.place.starting() {
		_ = unix.Kill(c.place.pid(), unix.SIGTERM) // if this fails, takeOver kills the keeper
	}
	lock, err := c.place.takeOver(ctx, limited)
	if err != nil {
		return removed, err
	}
	defer lock.Close()
	left, err := c.place.clean()
	if removed != nil {
		return removed, err
	}
	return left, err
}

// takeOver waits until the keeper has ended, and takes the lock. A keeper that has not
// ended in time is killed.
func (p place) takeOver(ctx, inTime context.Context) (*os.File, error) {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	late := inTime.Done()
	for {
		if lock, err := p.lock(); lock != nil || err != nil {
			return lock, err
		}
		select {
		case <-tick.C:
		case <-late:
			late = nil
			if pid := p.pid(); pid > 0 { // it has the lock, so the number is still its own
				if err := unix.Kill(pid, unix.SIGKILL); err != nil {
					return nil, fmt.Errorf("cannot stop the supervisor process of lab %s: %w", p.name(), err)
				}
			}
		case <-ctx.Done():
			return nil, fail(api.Unavailable, "interrupted: lab %s may not have been removed completely", p.name())
		}
	}
}

// starting reports whether the keeper is still creating the lab, and does not accept requests yet.
func (p place) starting() bool {
	_, err := os.Stat(p.socket())
	args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", p.pid()))
	return err != nil && string(args) == "crm\x00lab\x00keep\x00"+p.name()+"\x00"
}

// pid is the keeper's, 0 if it did not get so far as to write it down.
func (p place) pid() int {
	text, err := os.ReadFile(p.keeper())
	if err != nil {
		return 0
	}
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return pid
}

// clean removes what a keeper has left that was killed. Most of that has vanished with
// it, or was removed by its guard. The caller has the lock.
func (p place) clean() (*Removed, error) {
	r := &Removed{Name: p.name()}
	var err error
	if r.What, err = hosts.Sweep(p.pid()); err != nil {
		return r, fmt.Errorf("cannot clean up lab %s: %w", p.name(), err)
	}
	if err := os.RemoveAll(string(p)); err != nil {
		return r, fmt.Errorf("cannot clean up lab %s: %w", p.name(), err)
	}
	r.What = append(r.What, string(p))
	return r, nil
}
