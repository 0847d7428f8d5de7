package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// versions are those that the agent knows. packaging/tested-versions.txt has the oldest and the newest.
var versions = replicated.Versions{Product: "PostgreSQL", Oldest: "13", Newest: "18"}

// unsupported says why the installed server is not started, or is "". One that runs is never stopped for it.
func (s *settings) unsupported(ctx context.Context) string {
	o, err := ownerOf(s.user)
	if err != nil {
		return ""
	}
	out, err := o.Command(ctx, s.program("postgres"), "--version").Output()
	if err != nil { // a start fails in the same way, and tells why
		return ""
	}
	_, version, _ := strings.Cut(strings.TrimSpace(string(out)), ") ") // postgres (PostgreSQL) 15.8 (Debian 15.8-0+deb12u1)
	version, _, _ = strings.Cut(version, " ")
	if why := versions.Refuses(version, s.allowUntested); why != "" {
		return why
	}
	if data := s.version(); hasData(s.data) && data != "" && version != "" && !strings.HasPrefix(version, data) {
		return fmt.Sprintf("the data is from PostgreSQL %s, but the programs are version %s: set bin to the matching programs, or run pg_upgrade", data, version)
	}
	return ""
}
