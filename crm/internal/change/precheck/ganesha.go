package precheck

import (
	"os"
	"regexp"
	"strings"
)

// A client of NFS 4 gets the files that it had open back from a server that started anew, if that
// one finds the client in its RecoveryRoot, and has the Server_Scope of the one before
// (ganesha-core-config(8); RFC 8881, sections 2.10.4 and 8.4.2). By default, the first is a folder of
// the node's own disk, and the second contains the node's name.
var ganeshaNeeds = []string{"RecoveryRoot", "Server_Scope"}

// remarkOnGanesha says what is missing for clients to go on when another node takes over.
func remarkOnGanesha(path string) string {
	text, err := os.ReadFile(path)
	if err != nil || ganeshaSays(string(text), "%include") {
		return "" // it may stand there
	}
	var missing []string
	for _, name := range ganeshaNeeds {
		if !ganeshaSays(string(text), name) {
			missing = append(missing, name)
		}
	}
	if len(missing) == 0 {
		return ""
	}
	return path + " does not set " + strings.Join(missing, " and ") + ": when another node takes over, clients lose the files that they have open"
}

// ganeshaSays looks for a setting outside of comments.
func ganeshaSays(text, name string) bool {
	return regexp.MustCompile(`(?im)^[^#]*(^|[\s{;])` + name + `\b`).MatchString(text)
}
