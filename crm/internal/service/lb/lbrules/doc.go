// Package lbrules contains the safety rules that check a proposed change for its effect on load balancers
// (virtual servers) and their connections.
package lbrules
