// Package preview says what a change would make the cluster do.
//
// It applies the real command to a copy of the state, and calls the function that the controller calls. There is
// no second implementation of "what would happen".
package preview
