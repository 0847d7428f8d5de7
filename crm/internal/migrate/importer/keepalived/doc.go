// Package keepalived translates keepalived.conf(5) into HCL.
//
// It preprocesses and parses each file, discards statements that keepalived itself ignores, and merges the
// files. From the result it generates resource groups, load balancers and an alert.
//
// Each file is the configuration of one node, or of several if it uses keepalived's @ID prefix, which
// restricts a line to one node. If several nodes define the same object, the first node's definition is used.
// Each node's priority becomes a location preference. An imported object runs only on the nodes whose files
// defined it.
//
// Every statement is either translated or reported in a note: translating marks a statement as used, and the
// rest is reported at the end. Malformed input gives one error with its line. Passwords are dropped while the
// text is split into words, so no later step can print them.
//
// The package runs no script, and reads included files only through its caller.
package keepalived
