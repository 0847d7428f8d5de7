package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/replaced"
)

// A replaced word must not be a command, and the commands in its advice must be.
func TestReplacedWordsPointToCommands(t *testing.T) {
	root := newRoot(testApp())
	exists := func(line string) bool {
		cmd, rest, err := root.Find(strings.Fields(line)[1:])
		return err == nil && (len(rest) == 0 || !cmd.HasSubCommands())
	}
	for word, advice := range replaced.Words() {
		if exists(word) {
			t.Errorf("%s is a command", word)
		}
		for _, line := range regexp.MustCompile(`crm( [a-z][a-z_-]*)+`).FindAllString(advice, -1) {
			if !exists(line) {
				t.Errorf("%s: there is no %s", word, line)
			}
		}
	}
	for command, words := range replaced.Arguments() {
		for pattern, advice := range words {
			regexp.MustCompile(pattern)
			for _, line := range append(regexp.MustCompile(`crm( [a-z][a-z_-]*)+`).FindAllString(advice, -1), command) {
				if !exists(line) {
					t.Errorf("%s %s: there is no %s", command, pattern, line)
				}
			}
		}
	}
}
