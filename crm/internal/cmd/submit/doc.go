// Package submit submits a change on behalf of a crm command. It shows the plan, asks for confirmation, and
// reports progress until the change has taken effect.
//
// The daemon decides whether a change is safe. This package only displays the daemon's warnings and errors.
package submit
