// Package explain says why a resource is where it is, and what would let it run elsewhere.
package explain
