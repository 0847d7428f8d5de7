package alert

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// The tasks of events of the kind Servers.
const (
	ServerFailed = "server-failed" // at least one has failed
	ServerGood   = "server-good"   // some have returned, and none has failed
	ServersLost  = "servers-lost"  // no good one is left
)

// servers tells of the verdicts that an entry has changed: one event for each virtual server,
// however many of its servers are concerned.
func servers(before, after *state.State) []Event {
	var events []Event
	for _, name := range slices.Sorted(maps.Keys(after.Verdicts)) {
		old, now := before.Verdicts[name], after.Verdicts[name]
		if maps.Equal(old, now) {
			continue
		}
		e := Event{Kind: Servers, Resource: name, Task: ServerGood}
		var news []string
		good := 0
		for _, server := range slices.Sorted(maps.Keys(now)) {
			was, known := old[server]
			v := now[server]
			if v.Good {
				good++
			}
			switch failedBefore := known && !was.Good; {
			case v.Good && failedBefore:
				e.Good, news = strings.TrimSpace(e.Good+" "+server), append(news, server+" is good again")
			case !v.Good && !failedBefore:
				e.Task, e.RC = ServerFailed, 1
				e.Failed, news = strings.TrimSpace(e.Failed+" "+server), append(news, server+" failed: "+v.Why)
			}
		}
		if len(news) == 0 {
			continue
		}
		if good == 0 {
			e.Task = ServersLost
		}
		for node := range after.Instances(name) {
			e.Node = max(e.Node, node)
		}
		e.Text = fmt.Sprintf("%s has %d of %d servers: %s", name, good, len(now), strings.Join(news, "; "))
		events = append(events, e)
	}
	return events
}
