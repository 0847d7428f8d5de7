package dashboard

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/api"
)

// A virtual server runs although all of its servers have failed. To its users that is an outage.

var noServer = badge{bad, "No server"}

// lastServer is the server that failed last, if a virtual server has no good one left.
func lastServer(st *api.Status, resource string) (last balance.ServerStatus, none bool) {
	at := slices.IndexFunc(st.VirtualServers, func(v api.VirtualServer) bool { return v.Resource == resource })
	if at < 0 {
		return last, false
	}
	for _, s := range st.VirtualServers[at].Servers {
		switch {
		case s.State != balance.Failed && s.InRotation:
			return last, false
		case s.State == balance.Failed && s.Since >= last.Since:
			last, none = s, true
		}
	}
	return last, none
}

func noServerNotice(st *api.Status, row resourceRow) notice {
	last, _ := lastServer(st, row.primitive)
	n := notice{Tone: bad, Text: row.ID + " has no healthy server", Detail: last.Name + " failed last: " + last.Reason, Resource: row.primitive}
	n.Remedies = []button{{Label: "Details", Title: "The servers of " + row.ID, Link: link("resource", "name", row.ID)}}
	if last.Since > 0 {
		n.Since = time.UnixMilli(last.Since)
	}
	return n
}
