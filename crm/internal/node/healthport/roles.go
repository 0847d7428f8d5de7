// Package healthport serves HTTP health checks that tell external load balancers whether a resource runs on
// this node, and in which role.
//
// The paths match Patroni's. If there are several resources, prefix the path with the resource's name:
//
//	/primary  /read-write  /            200 where the resource is promoted
//	/replica  /replica?lag=16MB         200 where it is a replica within the lag limit
//	/read-only                          200 on either
//	/sync  /async                       200 on a replica for which commits wait, or do not wait
//	/health                             200 where it runs
//	/db/primary                         the same for the resource db
//
// Otherwise the response is 503, with the reason. The endpoint is read-only and exposes nothing else, so it
// uses plain HTTP.
package healthport

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// Node is what this node knows of itself.
type Node interface {
	// Names are the resources of the cluster, and which of them have a promoted role.
	Names() (all, promotable []string)
	// Role is [agents.OK], [agents.RunningMaster] or [agents.NotRunning].
	Role(resource string) agents.Code
	// Behind is how many bytes a replica lacks, as far as its agent can tell.
	Behind(resource string) (lack uint64, known bool)
	// Connected says whether this node belongs to a majority, or runs a resource that needs none.
	Connected(resource string) bool
	// Standing describes this node's replica.
	Standing(resource string) (synchronous, standbyLeader bool)
}

// Answer is the body of each answer.
type Answer struct {
	Resource string `json:"resource,omitempty"`
	Role     string `json:"role,omitempty"` // "primary", "replica", "started" or "stopped"
	Lag      uint64 `json:"lag,omitempty"`
	Error    string `json:"error,omitempty"`
}

// reserved are the paths that take precedence over a resource of the same name.
var reserved = []string{"primary", "master", "read-write", "replica", "read-only", "health"}

var kinds = append([]string{
	"leader", "standby-leader", "sync", "synchronous", "quorum", "async", "asynchronous",
	"read-only-sync", "read-only-quorum", "readiness", "liveness", "patroni",
}, reserved...)

// Handler answers for a node.
func Handler(n Node) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		code, a := answer(n, r)
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		w.WriteHeader(code)
		if r.Method != http.MethodHead {
			_ = json.NewEncoder(w).Encode(a) // the client may have gone
		}
	})
}

func answer(n Node, r *http.Request) (int, Answer) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead && r.Method != http.MethodOptions {
		return http.StatusMethodNotAllowed, Answer{Error: "only GET, HEAD and OPTIONS are supported"}
	}
	all, promotable := n.Names()
	name, kind, named := strings.Cut(strings.Trim(r.URL.Path, "/"), "/")
	if !named {
		name, kind = "", name
		if slices.Contains(all, kind) && !slices.Contains(reserved, kind) {
			name, kind = kind, "health"
		}
	}
	kind = cmp.Or(kind, "primary")
	switch {
	case !slices.Contains(kinds, kind):
		return http.StatusNotFound, Answer{Error: "valid paths are /" + strings.Join(kinds, ", /") + ", optionally prefixed with /RESOURCE"}
	case name == "" && len(promotable) != 1:
		return http.StatusNotFound, Answer{Error: "specify a resource: /RESOURCE/" + kind}
	case name == "":
		name = promotable[0]
	case !slices.Contains(all, name):
		return http.StatusNotFound, Answer{Error: "there is no resource of that name"}
	}
	a := Answer{Resource: name}
	role := n.Role(name)
	switch {
	case !n.Connected(name):
		a.Error = "this node has no quorum"
	case role == agents.RunningMaster:
		a.Role = "primary"
	case role != agents.OK:
		a.Role = "stopped"
	case slices.Contains(promotable, name):
		a.Role = "replica"
	default:
		a.Role = "started"
	}
	ok, synchronous, standbyLeader := false, false, false
	if a.Role == "replica" {
		synchronous, standbyLeader = n.Standing(name)
	}
	switch kind {
	case "primary", "master", "read-write":
		ok = a.Role == "primary"
	case "replica":
		ok = a.Role == "replica" && near(n, &a, r.URL.Query().Get("lag"))
	case "leader":
		ok = a.Role == "primary" || standbyLeader
	case "standby-leader":
		ok = standbyLeader
	case "sync", "synchronous", "quorum":
		ok = synchronous
	case "async", "asynchronous":
		ok = a.Role == "replica" && !synchronous && near(n, &a, r.URL.Query().Get("lag"))
	case "read-only-sync", "read-only-quorum":
		ok = a.Role == "primary" || synchronous
	case "liveness", "patroni":
		ok = true
	case "read-only", "readiness":
		ok = a.Role == "primary" || a.Role == "replica" && near(n, &a, r.URL.Query().Get("lag"))
	case "health":
		ok = a.Error == "" && a.Role != "stopped"
	}
	if ok {
		return http.StatusOK, a
	}
	return http.StatusServiceUnavailable, a
}

// near says whether a replica lacks no more than is allowed.
func near(n Node, a *Answer, limit string) bool {
	lack, known := n.Behind(a.Resource)
	a.Lag = lack
	if limit == "" {
		return true
	}
	most, ok := bytesize.Parse(limit)
	switch {
	case !ok:
		a.Error = "lag must be a size such as 16MB"
	case !known:
		a.Error = "the replication lag is unknown"
	}
	return ok && known && lack <= most
}
