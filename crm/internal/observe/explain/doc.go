// Package explain reports why a resource was placed on its node, and which changes would allow it to run
// elsewhere.
package explain
