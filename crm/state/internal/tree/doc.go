// Package tree looks up resources, their children, values and constraints in a decoded configuration.
//
// Package state uses it to apply log entries, so its results must remain stable: changing them would change
// how existing logs are replayed.
package tree
