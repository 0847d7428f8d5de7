// Package compat tests that what the first release offered still works: its exported Go
// names, its commands and flags, and the files that it wrote. testdata/README.md says how
// the fixtures were recorded.
package compat
