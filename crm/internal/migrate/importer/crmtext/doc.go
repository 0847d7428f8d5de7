// Package crmtext reads the configuration syntax of crmsh, versions 2 to 5.
//
// [Parse] turns the words of one line into a [Statement]. Package crmsh uses Parse for commands that are
// entered interactively. A [Reader] imports whole files, whose statements may appear in any order.
package crmtext
