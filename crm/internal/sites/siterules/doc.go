// Package siterules contains the rules that check a proposed change for its effect on tickets and sites. It performs no I/O.
package siterules
