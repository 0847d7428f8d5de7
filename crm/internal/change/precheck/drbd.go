package precheck

import (
	"os"
	"path/filepath"
	"regexp"
)

// When a primary loses the connection to its peer and goes on, the peer has older data from then on
// and does not know. If the primary is lost as well, that data would be promoted. DRBD prevents it
// where it has its peer fenced first, or needs a majority for writing (drbd.conf(5), "fencing" and
// "quorum").
var drbdIsSafe = regexp.MustCompile(`(?m)^[^#\n]*\b(fencing\s+resource-(and-stonith|only)|quorum\s+(majority|all|\d+))\s*;`)

// remarkOnDRBD looks through the folder in which DRBD's configuration is, which may be in any of
// its files.
func remarkOnDRBD(etc string) string {
	files, _ := filepath.Glob(filepath.Join(etc, "drbd.d", "*")) // the pattern is right
	for _, path := range append(files, filepath.Join(etc, "drbd.conf")) {
		if text, err := os.ReadFile(path); err == nil && drbdIsSafe.Match(text) {
			return ""
		}
	}
	return filepath.Join(etc, "drbd.d") + " has neither 'fencing resource-and-stonith' nor 'quorum': after a lost connection, older data may be promoted"
}
