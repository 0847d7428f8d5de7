package postgres

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/program"
)

// packageUnit is the unit that would run this server without the cluster: Debian's, the PostgreSQL project's for RHEL, or RHEL's own.
func (s *settings) packageUnit() program.Unit {
	names := []string{"postgresql-" + s.version() + ".service", "postgresql.service"}
	if m := debian.FindStringSubmatch(s.data); m != nil {
		names = []string{"postgresql@" + m[1] + "-" + m[2] + ".service"}
	}
	return program.Unit{Names: names, Packaged: "OOMScoreAdjust=-900"}
}

// assignment is a line of Debian's file "environment".
var assignment = regexp.MustCompile(`(?m)^[ \t]*([A-Za-z_]\w*)[ \t]*[= \t][ \t]*(?:'((?:[^'\n]|'')*)'|([^\s#']+))`)

// serverEnvironment is what pg_ctlcluster(1) gives a server: the file "environment" beside the configuration, and the
// variable by which only the postmaster is spared by the out-of-memory killer.
func (s *settings) serverEnvironment() []string {
	env := []string{"PGCONNECT_TIMEOUT=5", "PG_OOM_ADJUST_FILE=/proc/self/oom_score_adj"}
	text, _ := os.ReadFile(filepath.Join(filepath.Dir(s.configFile()), "environment")) // other distributions have none
	for _, m := range assignment.FindAllStringSubmatch(string(text), -1) {
		env = append(env, m[1]+"="+strings.ReplaceAll(m[2], "''", "'")+m[3])
	}
	return env
}
