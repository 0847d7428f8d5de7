// Package script lists the commands that a shell script would run, without running
// anything.
//
// It follows quotes, variables, arithmetic, arrays, here-documents, functions, aliases, eval, command
// substitutions, and for loops whose iterations are known. Anything that depends on the machine (the
// environment, the output of a command, the result of a test) is unknown. Unknown values matter only for
// commands that change the cluster. Such a command causes an error if one of its arguments is unknown, and a
// warning if it runs only under an unknown condition.
package script
