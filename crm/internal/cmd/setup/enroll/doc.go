// Package enroll turns another machine into a node, through the administrator's own ssh.
//
// [Host.Inspect] reads the facts about a machine and changes nothing. [Planner.Plan] derives a [Step]
// from them, and [Host.Install] and [Host.Join] carry it out. No progress is recorded: a repeated run
// inspects the machine again and does what is still missing.
//
// Join tokens and passwords are sent on standard input, so they appear in no process list.
package enroll
