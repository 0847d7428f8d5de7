// Package registry looks up a resource agent by its class and type.
//
// Agents do not register themselves globally. The code that builds a daemon, demo or test fills a [Set] with
// the available agents.
//
//	set := registry.Set{VIP: vip.New(...), Process: p, OCF: o}
//	agent, err := set.Lookup(agents.Spec{Class: "holdfast", Type: "vip"})
//
// Looking up an unavailable class returns an error. The error for a misspelled name suggests the correct one.
package registry
