// Package paste cleans up configuration text that was copied from a terminal or document before it is
// imported. It removes prompts and command output, and replaces typographic quotes and dashes.
//
// Line numbers are preserved, and every change is reported in a note.
package paste
