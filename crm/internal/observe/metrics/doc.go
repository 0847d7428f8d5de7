// Package metrics is the vocabulary of what nodes measure: the metrics, one moment of a node, and series over time.
//
// Package meter takes the figures, package rings keeps them on the disk, and package gauge runs both and asks the
// other members. Nothing of it is in the log. The package is pure.
package metrics
