// Package roll is the record of a rolling change. Pure.
package roll

// Roll is a rolling change.
type Roll struct{}
