// Package compat tests that what the releases offered still works: their exported Go names,
// commands and flags, JSON, and the files that they wrote. testdata/README.md says how the
// fixtures were recorded.
package compat
