// Package script lists the commands that a shell script would run, without running
// anything.
//
// It follows quotes, variables, arrays, here-documents, functions, and for loops
// over known lists. What depends on the machine (the environment, the output of a
// command, the result of a test) is unknown. That is harmless until a command that
// changes the cluster depends on it: an unknown value is then an error, and a
// condition draws a remark.
package script
