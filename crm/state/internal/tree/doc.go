// Package tree looks things up in a decoded configuration: resources with their parts, values, and constraints.
//
// Apply uses it, so a change of an answer is a change of what old entries of the log mean.
package tree
