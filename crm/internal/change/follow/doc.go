// Package follow tells what becomes of a change that is in the log, until nothing is left to do for it.
//
// A wait covers one change. It remembers what was running or blocked before, and ignores those older troubles.
package follow
