package crmsh

import (
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crmtext"
)

// Split divides a line into words. Quotes and backslashes work as in a POSIX shell,
// also in the middle of a word: node_list="n1 n2". A "#" at the beginning of a word
// starts a comment, unless a lower-case letter follows, as in rules (#uname).
func Split(text string) ([]string, error) {
	words, _, err := crmtext.Split(text)
	return words, err
}
