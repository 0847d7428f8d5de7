// Package crmtext reads the configuration syntax of crmsh, versions 2 to 5.
//
// [Parse] turns the words of one line into a [Statement]. Package crmsh applies a
// statement to HCL documents when it is typed; a [Reader] collects the statements
// of whole files, in any order, for an import.
package crmtext
