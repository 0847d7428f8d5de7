// Package script lists the commands that a shell script would run, without running
// anything.
//
// It follows quotes, variables, arithmetic, arrays, here-documents, functions, aliases, eval, command
// substitutions, and for loops whose iterations are known. Anything that depends on the machine (the
// environment, the output of a command, the result of a test) is unknown. That is harmless until a command
// that changes the cluster depends on it: an unknown value is then an error, and a condition produces a
// warning.
package script
