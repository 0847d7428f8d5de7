package daemon

import (
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/echo"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	reachEvery   = time.Second
	reachTimeout = 900 * time.Millisecond
)

// pingService checks the addresses that resources must reach.
type pingService struct {
	local.Node
	setAttribute func(ctx context.Context, node, name, value string) error
	latest       atomic.Value // the results of the last round
}

// unreached returns the addresses that did not answer in the last round.
func (s *pingService) unreached() (addresses []string) {
	rounds, _ := s.latest.Load().(map[string]reach.Result)
	for address, result := range rounds {
		if result == reach.No {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// run pings the addresses that resources must reach, and keeps this node's results in its attributes.
func (s *pingService) run(ctx context.Context) {
	tick := time.NewTicker(reachEvery)
	defer tick.Stop()
	var config *policy.Config
	var addresses []string
	tallies := map[string]reach.Tally{}
	for notify.Wait(ctx, tick.C) == nil {
		changed := s.Machine.Changed()
		if now := s.Machine.State().Config.Policy; now != config {
			config, addresses = now, reach.Addresses(reach.Needs(now))
		}
		// While the log takes nothing, the other nodes' results are out of date too. So all begin to count anew.
		if rounds := pingAll(ctx, addresses); ctx.Err() != nil || !s.reportReaches(ctx, rounds, tallies) {
			clear(tallies)
		} else if len(addresses) == 0 { // only the log can bring work; an idle daemon sleeps
			select {
			case <-ctx.Done():
			case <-changed:
			}
		}
	}
}

// pingAll makes one round.
func pingAll(ctx context.Context, addresses []string) map[string]reach.Result {
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	var mu sync.Mutex
	var pings sync.WaitGroup
	rounds := map[string]reach.Result{}
	for _, address := range addresses {
		pings.Go(func() {
			result := reach.No
			if err := echo.Ask(ctx, address); err == nil {
				result = reach.Yes
			} else if errors.Is(err, echo.ErrNoSocket) {
				result = reach.Unable
			}
			mu.Lock()
			defer mu.Unlock()
			rounds[address] = result
		})
	}
	pings.Wait()
	return rounds
}

// reportReaches counts a round, and reports whether the log has this node's results now.
func (s *pingService) reportReaches(ctx context.Context, rounds map[string]reach.Result, tallies map[string]reach.Tally) bool {
	s.latest.Store(rounds)
	me := s.Machine.State().Nodes[s.Name]
	if !s.View().Quorum || me == nil || me.Phase != state.PhaseMember {
		return false
	}
	told, due := reach.Reported(me.Attributes), map[string]reach.Result{}
	for address := range told {
		due[address] = ""
	}
	for address, round := range rounds {
		t := tallies[address]
		due[address] = t.Take(round, told[address])
		tallies[address] = t
	}
	maps.DeleteFunc(tallies, func(address string, _ reach.Tally) bool { return rounds[address] == "" })
	for address, result := range due {
		if result == told[address] {
			continue
		}
		s.Log.Info("the ping status of an address changed", "address", address, "reached", result)
		if err := s.setAttribute(ctx, s.Name, reach.Attribute(address), string(result)); err != nil {
			return false
		}
	}
	return true
}
