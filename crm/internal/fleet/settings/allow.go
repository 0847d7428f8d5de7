package settings

import (
	"path"
	"slices"
	"strings"
)

// Allows reports whether a member of these groups may run a command by Allow.
func (f Fleet) Allows(groups, command []string) bool {
	return slices.ContainsFunc(groups, func(group string) bool {
		return slices.ContainsFunc(f.Allow[group], func(pattern string) bool { return matches(strings.Fields(pattern), command) })
	})
}

// matches compares word by word, as a shell compares names of files. A last word "*" stands for any further ones.
// A wildcard never leads out of a folder.
func matches(pattern, command []string) bool {
	for i, want := range pattern {
		if want == "*" && i == len(pattern)-1 {
			return true
		}
		if i == len(command) {
			return false
		}
		if fits, _ := path.Match(want, command[i]); want != command[i] && (!fits || slices.Contains(strings.Split(command[i], "/"), "..")) {
			return false
		}
	}
	return len(pattern) == len(command)
}
