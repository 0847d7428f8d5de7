package alert

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// The tasks of events of the kind Servers.
const (
	ServerFailed = "server-failed" // at least one has failed
	ServerGood   = "server-good"   // some have returned, and none has failed
	ServersLost  = "servers-lost"  // no good one is left in rotation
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
		e := serversEvent(name, old, now)
		if e.Text == "" {
			continue
		}
		if e.Task == ServerFailed && !anyTakesConnections(now, after.Settings.Servers[name], time.UnixMilli(after.Clock)) {
			e.Task, e.Text = ServersLost, e.Text+"; the good ones are drained or have the weight 0"
		}
		for node := range after.Instances(name) {
			e.Node = max(e.Node, node)
		}
		events = append(events, e)
	}
	return events
}

// serversEvent has no text if there is nothing to tell. A clone that stops and starts on a node is news
// only if that server has failed, or if it was the last good one or is the first again.
func serversEvent(name string, old, now map[string]state.Verdict) Event {
	e := Event{Kind: Servers, Resource: name, Task: ServerGood}
	var news []string
	goodBefore, _ := countServers(old)
	good, all := countServers(now)
	for _, server := range slices.Sorted(maps.Keys(now)) {
		was, known := old[server]
		v := now[server]
		switch failedBefore := known && hasFailed(was); {
		case v.Good && (failedBefore || known && goodBefore == 0):
			e.Good, news = strings.TrimSpace(e.Good+" "+server), append(news, server+" is good again")
		case hasFailed(v) && !failedBefore:
			e.Task, e.RC = ServerFailed, 1
			e.Failed, news = strings.TrimSpace(e.Failed+" "+server), append(news, server+" failed: "+v.Why)
		case v.Away && was.Good && good == 0:
			e.RC, news = 1, append(news, "its clone has stopped on "+server)
		}
	}
	if good == 0 {
		e.Task = ServersLost
	}
	if len(news) > 0 && all == 0 {
		e.Text = fmt.Sprintf("%s has no server: %s", name, strings.Join(news, "; "))
	} else if len(news) > 0 {
		e.Text = fmt.Sprintf("%s has %d of %d servers: %s", name, good, all, strings.Join(news, "; "))
	}
	return e
}

// anyTakesConnections says whether a good server is left that no operator has taken out of rotation.
func anyTakesConnections(verdicts map[string]state.Verdict, settings map[string]state.ServerSetting, now time.Time) bool {
	for name, v := range verdicts {
		if set := settings[name]; v.Good && !set.Drain.Holds(now) && (!set.Weight.On || set.Weight.Value > 0) {
			return true
		}
	}
	return false
}

func hasFailed(v state.Verdict) bool { return !v.Good && (!v.Away || v.Why != "") }

func countServers(verdicts map[string]state.Verdict) (good, all int) {
	for _, v := range verdicts {
		if v.Good {
			good++
		}
		if v.Good || hasFailed(v) {
			all++
		}
	}
	return good, all
}
