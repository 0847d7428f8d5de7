// Package shell implements the interactive shell that crm starts when run without arguments. As in
// Pacemaker's crmsh, users navigate the command tree as nested levels.
//
//	crm(live/n1)# resource
//	crm(live/n1)resource# stop web
//	crm(live/n1)resource# cd ../configure
//	crm(live/n1)configure# primitive ip IPaddr2 ip=10.0.0.100
//	crm(live/n1)configure*# commit
//
// A [Session] tracks the current level and interprets each line as a built-in (up, cd, ls, help, quit), a
// level to enter, or a command. Commands may be abbreviated to a unique prefix, and the expansion is printed.
// The "configure" level edits a working copy kept by the [Host], and prompts before leaving with uncommitted
// changes.
//
// All commands come from the cobra command tree, so the shell offers exactly the same commands as the command
// line.
package shell
