// Package rules has the one table of the rules that judge every change, and those rules that hold for any resource.
// Databases, virtual servers and tracked scripts bring their own.
package rules
