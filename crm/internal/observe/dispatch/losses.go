package dispatch

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

// lossTold is how long a loss is told if nothing reaches that recipient afterwards.
const lossTold = time.Hour

// Losses remembers the recipients whose latest alert was given up. They cannot be told, so the status has to.
type Losses struct {
	mu   sync.Mutex
	last map[string]loss // by the recipient's key
}

type loss struct {
	alert string
	at    time.Time
}

func (l *Losses) note(to recipient, lost bool, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.last == nil {
		l.last = map[string]loss{}
	}
	if delete(l.last, to.key); lost && to.wants == wantsAlerts {
		l.last[to.key] = loss{to.call.Alert.Name, now}
	}
}

// keep forgets the losses of recipients that are no longer configured.
func (l *Losses) keep(configured func() []recipient) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.last) > 0 {
		all := configured()
		maps.DeleteFunc(l.last, func(key string, _ loss) bool {
			return !slices.ContainsFunc(all, func(to recipient) bool { return to.key == key })
		})
	}
}

// Warnings has a line for each alert with a recent loss. The error stays in the log, since it may name an address.
func (l *Losses) Warnings(now time.Time) (lines []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, one := range l.last {
		if now.Sub(one.at) < lossTold {
			lines = append(lines, fmt.Sprintf("it could not deliver an event to the alert %s within the last hour; run 'crm alert test %[1]s' there", one.alert))
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
