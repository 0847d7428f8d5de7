// Package compat tests backward compatibility with earlier releases of Holdfast. It checks that their
// exported Go names, commands, flags and JSON still work, and that the current code can read the files that
// they wrote. testdata/README.md says how the fixtures were recorded.
package compat
