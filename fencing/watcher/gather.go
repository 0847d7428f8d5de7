package watcher

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/fencing/selffence"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// gather waits until this node can be watched: a message would be read on a
// majority of the disks, or, where that is not needed to know the watchdog's timeout,
// the cluster vouches for it. It returns
// the watchdog's timeout, and what it found. To start a watchdog is to feed it, so
// that needs evidence as well; and a message may have come while nobody watched. A
// timeout of 0 means that this node was told to leave before.
func (r *run) gather(ctx context.Context, leave <-chan bool) (time.Duration, []selffence.Event, error) {
	found := map[int]selffence.Looked{}
	tick := time.NewTicker(loop)
	defer tick.Stop()
	if r.cfg.Timeout > 0 {
		r.ask(ctx)
	}
	for {
		select {
		case l := <-r.looks:
			if l.err != nil {
				delete(found, l.Disk)
				continue
			}
			found[l.Disk] = l.Looked
			timeout, err := agreed(found)
			if err != nil || len(found) > len(r.cfg.Disks)/2 {
				events := lists.Map(slices.Sorted(maps.Keys(found)), func(disk int) selffence.Event { return found[disk] })
				return timeout, events, err
			}
		case asked := <-r.vouched:
			if r.asking = false; !asked.IsZero() {
				return r.cfg.Timeout, []selffence.Event{selffence.Vouched{Asked: asked}}, nil
			}
		case <-tick.C:
			if r.cfg.Timeout > 0 {
				r.ask(ctx)
			}
		case <-leave:
			return 0, nil, nil
		case <-ctx.Done():
			return 0, nil, ctx.Err()
		}
	}
}

// obeyed returns the message that an earlier process of this boot began to obey, if a slot
// says "ending". Where the message was cleared since, it is a reset.
func obeyed(found []selffence.Event) (sbd.Message, bool) {
	for _, event := range found {
		if l, ok := event.(selffence.Looked); ok && l.Sight.Said == sbd.Ending {
			if m := l.Sight.Message; m.Kind == sbd.Off || m.Kind == sbd.Crashdump {
				return m, true
			}
			return sbd.Message{Kind: sbd.Reset}, true
		}
	}
	return sbd.Message{}, false
}

// agreed is the watchdog's timeout, of disks that all have the same ones.
func agreed(found map[int]selffence.Looked) (time.Duration, error) {
	var first sbd.Header
	for _, l := range found {
		h := l.Sight.Header
		h.UUID, h.SectorSize, h.Slots = [16]byte{}, 0, 0
		if first != (sbd.Header{}) && h != first {
			return 0, errors.New("the disks have different timeouts: recreate the slots on all of them with one crm sbd create")
		}
		first = h
	}
	if first.Watchdog < 3*first.Loop {
		return 0, fmt.Errorf("a watchdog timeout of %v is too short to survive one slow disk read: recreate the slots with crm sbd create --watchdog 15s", first.Watchdog)
	}
	return first.Watchdog, nil
}
