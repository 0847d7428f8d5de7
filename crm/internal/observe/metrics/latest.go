package metrics

import (
	"math"
	"time"
)

// Interval is the time between two measurements.
const Interval = 10 * time.Second

// Latest is the newest measurement of each node.
type Latest struct {
	Nodes   []Sample          `json:"nodes"`             // ordered by name
	Missing map[string]string `json:"missing,omitempty"` // by node, why it has none
}

// Sample is one measurement of a node.
type Sample struct {
	Node       string             `json:"node"`
	At         time.Time          `json:"at"`
	Stale      bool               `json:"stale,omitempty"` // the node is lost or no longer measures, and this is the last that is known
	Values     Reading            `json:"values"`
	Disks      map[string]Reading `json:"disks,omitempty"` // by mount point
	Interfaces map[string]Reading `json:"interfaces,omitempty"`
	Resources  map[string]Reading `json:"resources,omitempty"`
}

// Reading has the values of one node, disk, interface or resource. What could not be measured is left out.
type Reading map[Metric]float64

// Get is NaN for what was not measured.
func (r Reading) Get(m Metric) float64 {
	if v, ok := r[m]; ok {
		return v
	}
	return math.NaN()
}

// Text is a value for people.
func (r Reading) Text(m Metric) string { return m.Info().Unit.Format(r.Get(m)) }

// Of returns the readings of a kind by name. That of the node has the name "".
func (s Sample) Of(k Kind) map[string]Reading {
	return [...]map[string]Reading{Node: {"": s.Values}, Disk: s.Disks, Interface: s.Interfaces, Resource: s.Resources}[k]
}
