// Package preview predicts the actions that the cluster would take after a proposed change.
//
// It applies the real command to a copy of the cluster state and calls the same planning function as the
// leader's controller, so previews and real decisions share one implementation.
package preview
