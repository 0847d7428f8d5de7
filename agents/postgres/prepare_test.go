package postgres

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// While pg_basebackup runs, each login to the primary takes longer than a replica would wait.
func TestACopyWaitsForSlowLogins(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.shell(fmt.Sprintf(`touch n1/delay; mkdir bin; ln -s %[1]s/* bin; rm bin/pg_basebackup; cat >bin/pg_basebackup <<'EOF'
#!/bin/sh
delay() { echo "pre_auth_delay = $1" >%[2]s/delay; kill -HUP $(head -1 %[2]s/data/postmaster.pid); }
trap 'delay 0' EXIT
delay 4
%[1]s/pg_basebackup "$@"
EOF
chmod +x bin/pg_basebackup`, w.bin, filepath.Join(w.dir, "n1")))
	w.configure("n1", "include = 'delay'")
	w.bin = filepath.Join(w.dir, "bin")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.until("the copy ends", func() bool { return !strings.Contains(w.run("n2", agents.Monitor).Reason, "being copied") })
	if r := w.run("n2", agents.Monitor); strings.Contains(r.Reason, "pg_basebackup") {
		t.Fatal(r)
	}
	w.awaitStream("n1", "n2")
}
