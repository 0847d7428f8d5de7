package balance

import "context"

// Cluster is what a director needs of the cluster's state. Only Record may block.
type Cluster interface {
	// Instances gives the name and address of each node on which a clone runs now. The connections
	// to a node that leaves this list are reset.
	Instances(clone string) []Server
	// Settings are those of the operators, by server name. Expired drains are left out.
	Settings(resource string) map[string]Setting
	// Verdicts are those in the replicated log, by server name.
	Verdicts(resource string) map[string]Verdict
	// Record replaces the verdicts in the log. It may fail or block without quorum.
	Record(ctx context.Context, resource string, all map[string]Verdict) error
	// RunsElsewhere reports whether another node is the director.
	RunsElsewhere(resource string) bool
	// Changed is closed at the next change of the cluster's state.
	Changed() <-chan struct{}
}

// Setting is what an operator has set for one server, and what the cluster knows of a clone's instance there.
type Setting struct {
	Drained bool `json:"drained,omitempty"`
	Weight  *int `json:"weight,omitempty"` // nil: as configured

	Stopping bool   `json:"stopping,omitempty"` // the instance is being stopped, so failed checks do not count
	Trouble  string `json:"trouble,omitempty"`  // it has just failed, or its node is lost

	doubted bool // the latest answer of a check was bad; only the director knows
}

// Verdict is what the checks say of a server. A server that has not been judged yet has none.
type Verdict struct {
	Good  bool   `json:"good"`
	Since int64  `json:"since"` // Unix milliseconds
	Why   string `json:"why,omitempty"`

	// Away says that the server's clone has stopped on that node, or that a failed server was given another
	// address. That counts as no verdict, and is kept so that its return can be told. Why is set if the
	// server, the instance or the node had failed.
	Away bool `json:"away,omitempty"`

	Server string `json:"server,omitempty"` // its address and port
	Checks string `json:"checks,omitempty"` // a digest of what was asked, and where
}

// Join connects the agent to the cluster's state, which must be up to date. Until then a virtual
// server that was found running goes by what this node knew last.
func (a *Agent) Join(c Cluster) {
	a.joined.Store(&c)
	a.poke("")
}

// cluster is nil before Join.
func (a *Agent) cluster() Cluster {
	if c := a.joined.Load(); c != nil {
		return *c
	}
	return nil
}
