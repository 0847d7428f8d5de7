package alert

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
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
		if maps.Equal(old, now) && before.Config.Version == after.Config.Version && maps.Equal(before.Settings.Servers[name], after.Settings.Servers[name]) {
			continue
		}
		e := serversEvent(name, old, now, serving(before, name), serving(after, name))
		if e.Text == "" {
			continue
		}
		for node := range after.Instances(name) {
			e.Node = max(e.Node, node)
		}
		events = append(events, e)
	}
	return events
}

// serversEvent has no text if there is nothing to tell. A clone that stops and starts on a node is news
// only if that server has failed, or if it was the last one in rotation or is the first again. So is
// an operator's change that ends the outage of failed servers.
func serversEvent(name string, old, now map[string]state.Verdict, served, serves []string) Event {
	e := Event{Kind: Servers, Resource: name, Task: ServerGood}
	var news []string
	goodBefore, allBefore := countServers(old)
	good, all := countServers(now)
	for _, server := range slices.Sorted(maps.Keys(now)) {
		was, known := formerVerdict(old, server, now[server])
		v, first := now[server], len(served) == 0 && slices.Contains(serves, server)
		switch failedBefore := known && hasFailed(was); {
		case v.Good && (failedBefore || first && known && !was.Good):
			e.Good, news = strings.TrimSpace(e.Good+" "+server), append(news, server+" is healthy again")
		case first && goodBefore < allBefore:
			e.Good, news = strings.TrimSpace(e.Good+" "+server), append(news, server+" accepts connections")
		case hasFailed(v) && !failedBefore:
			e.Task, e.RC = ServerFailed, 1
			e.Failed, news = strings.TrimSpace(e.Failed+" "+server), append(news, server+" failed: "+v.Why)
		case v.Away && was.Good && len(serves) == 0:
			e.RC, news = 1, append(news, "the backend clone has stopped on "+server)
		}
	}
	if len(serves) == 0 {
		e.Task = ServersLost
	}
	if len(news) > 0 && len(serves) == 0 && good > 0 {
		news = append(news, "the healthy servers are drained or have weight 0")
	}
	if len(news) > 0 && all == 0 {
		e.Text = fmt.Sprintf("%s has no server: %s", name, strings.Join(news, "; "))
	} else if len(news) > 0 {
		e.Text = fmt.Sprintf("%s has %d of %d servers: %s", name, good, all, strings.Join(news, "; "))
	}
	return e
}

// formerVerdict is the earlier verdict on a server, which may have had another name.
func formerVerdict(old map[string]state.Verdict, name string, now state.Verdict) (state.Verdict, bool) {
	was, known := old[name]
	if was.Server != now.Server && now.Server != "" {
		for _, other := range slices.Sorted(maps.Keys(old)) {
			if old[other].Server == now.Server {
				return old[other], true
			}
		}
	}
	return was, known
}

// serving are the good servers of a virtual server that are not drained and have a weight.
func serving(st *state.State, resource string) (names []string) {
	view := lb.View{State: st, Now: time.UnixMilli(st.Clock)}
	weights := map[string]int{}
	if r := view.Find(resource); r != nil {
		s, _ := view.InUse(r)
		for _, server := range s.Servers {
			weights[server.Name] = server.Weight
		}
	}
	for name, v := range st.Verdicts[resource] {
		weight, written := weights[name]
		set := st.Settings.Servers[resource][name]
		if set.Weight.On {
			weight, written = set.Weight.Value, true
		}
		if v.Good && !set.Drain.Holds(view.Now) && (!written || weight > 0) {
			names = append(names, name)
		}
	}
	return names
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
