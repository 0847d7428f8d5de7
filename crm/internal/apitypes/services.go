package apitypes

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/balance"
)

// Replication says which replicas stand behind the primary of a built-in database agent.
type Replication struct {
	Resource string `json:"resource"`
	Primary  string `json:"primary"`
	// Synchronous says that a commit waits for one of Replicas.
	Synchronous bool     `json:"synchronous"`
	Replicas    []string `json:"replicas,omitempty"` // those that may take over
	// All says that a commit waits for each of several Replicas.
	All bool `json:"all,omitempty"`
}

// String is the line of the status.
func (r Replication) String() string {
	text, replicas := r.Resource+": primary on "+r.Primary, strings.Join(r.Replicas, ", ")
	switch {
	case len(r.Replicas) == 0:
		return text + ", no replica may take over"
	case !r.Synchronous:
		return fmt.Sprintf("%s, asynchronous; may take over: %s", text, replicas)
	case len(r.Replicas) == 1:
		return fmt.Sprintf("%s, synchronous replica on %s", text, replicas)
	case r.All:
		return fmt.Sprintf("%s, synchronous replicas on %s (a commit waits for all of them)", text, replicas)
	}
	return fmt.Sprintf("%s, synchronous replicas on %s (a commit waits for one of them)", text, replicas)
}

// CheckResult is what came back when a health check was run once.
type CheckResult struct {
	Resource string `json:"resource"`
	Server   string `json:"server,omitempty"` // of a virtual server
	Node     string `json:"node"`             // which asked
	Result   string `json:"result"`           // CheckPassed, CheckFailed or CheckNotMade
	Asked    string `json:"asked"`
	Answer   string `json:"answer"`
	TookMS   int64  `json:"took-ms"`
}

// The results of a health check.
const (
	CheckPassed  = "passed"
	CheckFailed  = "failed"
	CheckNotMade = "not made" // the question could not be put
)

// VirtualServer is a virtual server with the condition of its servers.
type VirtualServer struct {
	Resource string   `json:"resource"`
	Address  string   `json:"address"`
	Listen   []string `json:"listen"` // "tcp:443"
	Method   string   `json:"method"`
	Clone    string   `json:"clone,omitempty"`    // whose nodes are the servers
	Director string   `json:"director,omitempty"` // "" while it is stopped
	Checks   int      `json:"checks"`             // that every server must pass
	Adopts   bool     `json:"adopts,omitempty"`   // TCP connections outlive a change of director
	balance.Status

	// Outdated says that the configuration has a change that the director has not been given, as in
	// maintenance. All other fields describe what the director goes by.
	Outdated bool `json:"outdated,omitempty"`

	// Deleted says that the configuration no longer has it, and that it has yet to stop.
	Deleted bool `json:"deleted,omitempty"`

	// Counted says that the director has answered. Otherwise the servers are described as the log
	// knows them, without connections, and Silent may say why.
	Counted bool   `json:"counted"`
	Silent  string `json:"silent,omitempty"`

	// Faults are what the director's firewall or forwarding does wrong.
	Faults []string `json:"faults,omitempty"`

	Settings []ManualRule `json:"settings,omitempty"` // drains and weights
}
