package apitypes

// AlertTest is what came of a test message to one recipient.
type AlertTest struct {
	Alert     string `json:"alert"`
	Kind      string `json:"kind"`
	Recipient string `json:"recipient,omitempty"`
	TookMS    int64  `json:"took-ms"`
	Error     string `json:"error,omitempty"`
}

// AlertTestRequest names an alert; empty: all of them.
type AlertTestRequest struct {
	Alert string `json:"alert,omitempty"`
}

// MaintenanceRequest is what is wanted of the whole cluster.
type MaintenanceRequest struct {
	Off bool `json:"off,omitempty"` // maintenance is over
}

// ShutdownRequest is what is wanted of a stop of the whole cluster.
type ShutdownRequest struct {
	Cancel bool `json:"cancel,omitempty"` // cancel the operation in progress
	Force  bool `json:"force,omitempty"`  // though a node is lost, or something keeps running
}

// NodeRequest are the arguments of a verb on a node.
type NodeRequest struct {
	UntilReboot bool   `json:"until-reboot,omitempty"` // standby
	Force       bool   `json:"force,omitempty"`        // standby, online: though a service may fail where it goes
	Reason      string `json:"reason,omitempty"`       // fence
	Off         bool   `json:"off,omitempty"`          // fence: leave it off
	Typed       string `json:"typed,omitempty"`        // confirm-off: the node's name, as a person typed it
	Forced      int    `json:"forced,omitempty"`       // confirm-off: how often the person insisted
	AcceptLoss  bool   `json:"accept-loss,omitempty"`  // confirm-off, of two nodes: what only the other one knows is lost
	AcceptHalt  bool   `json:"accept-halt,omitempty"`  // fence: though nothing can be decided until it is back
}

// ResourceRequest are the arguments of a verb on a resource.
type ResourceRequest struct {
	Node      string `json:"node,omitempty"`      // move, ban, prefer, clear, cleanup, restart
	For       int64  `json:"for,omitempty"`       // ban, prefer: seconds; 0: until cleared
	Score     string `json:"score,omitempty"`     // prefer: default 100
	Operation string `json:"operation,omitempty"` // cleanup: "monitor_10000"
	Forget    bool   `json:"forget,omitempty"`    // cleanup: probe it again
	Off       bool   `json:"off,omitempty"`       // maintenance
	Force     bool   `json:"force,omitempty"`     // move, ban, prefer, clear, restart: though it may fail where it starts; stop: though it harms another resource

	Rolling *RollingRestart `json:"rolling,omitempty"` // restart
}

// ServerRequest are the arguments of a verb on a server of a virtual server.
type ServerRequest struct {
	For    int64 `json:"for,omitempty"`    // drain: seconds; 0: until "ready"
	Weight *int  `json:"weight,omitempty"` // weight; absent: as configured
	Force  bool  `json:"force,omitempty"`  // also if new connections would reach no server, or one that fails a check
}
