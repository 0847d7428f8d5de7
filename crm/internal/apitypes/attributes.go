package apitypes

import "time"

// StoppingAttribute is set by 'pcs cluster stop --all' while it waits for the same command on the other
// nodes. Its value is the incarnation of the node's daemon.
const StoppingAttribute = "holdfast-stopping"

// Attribute is an attribute of a node, or of the whole cluster when Node is
// empty. A lasting one outlives the node's boot.
type Attribute struct {
	Node    string  `json:"node,omitempty"`
	Name    string  `json:"name"`
	Lasting bool    `json:"lasting,omitempty"`
	Value   *string `json:"value"` // nil: it is not set

	// Utilization: how much the node has of something, or how much Resource needs of it.
	Utilization bool   `json:"utilization,omitempty"`
	Resource    string `json:"resource,omitempty"`

	// DelayMS: a change takes effect after so many milliseconds, unless the value has changed back
	// by then. Only for what a node keeps until it boots.
	DelayMS int64 `json:"delay-ms,omitempty"`
	// Add, instead of Value, is added to the number that an attribute of a node holds.
	Add *int64 `json:"add,omitempty"`
}

// Key says which attribute a is, without what is to become of it.
func (a Attribute) Key() Attribute {
	a.Value, a.Add, a.DelayMS = nil, nil, 0
	return a
}

func (a Attribute) Delay() time.Duration { return time.Duration(a.DelayMS) * time.Millisecond }
