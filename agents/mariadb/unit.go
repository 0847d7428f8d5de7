package mariadb

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Administrators give mariadb.service a time zone, another allocator (LD_PRELOAD) or options (MYSQLD_OPTS) in drop-ins.
// The cluster's server takes the unit's place, so it gets them too.

// packageUnit gives a server its limits.
var packageUnit = program.Unit{
	Names:    []string{"mariadb.service"},
	Packaged: "LimitNOFILE=32768 LimitNOFILESoft=32768 LimitMEMLOCK=524288 LimitMEMLOCKSoft=524288 UMask=0007 AmbientCapabilities=cap_ipc_lock",
}

// environment is a unit's variables.
type environment map[string]string

// packagedUnit is the environment of mariadb.service. A server with a configuration or programs of its own is another one.
func (s *settings) packagedUnit(ctx context.Context) environment {
	if s.config != "" || s.bin != "" {
		return nil
	}
	shown, _ := exec.CommandContext(ctx, "systemctl", "show", "--property=Environment,EnvironmentFiles", "mariadb.service").Output() // nothing without systemd
	return environmentOf(string(shown))
}

// environmentOf reads those properties, and the files that they name. The files win, see systemd.exec(5).
func environmentOf(properties string) environment {
	env := environment{}
	var files []string
	for line := range strings.Lines(properties) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), "="); name {
		case "Environment":
			env, _ = program.Variables(value) // systemd quotes them
		case "EnvironmentFiles":
			pattern, _, _ := strings.Cut(value, " (ignore_errors=")
			found, _ := filepath.Glob(pattern) // a bad pattern finds nothing
			files = append(files, found...)
		}
	}
	for _, file := range files {
		text, _ := os.ReadFile(file) // it was there a moment ago
		for line := range strings.Lines(strings.ReplaceAll(string(text), "\\\n", "")) {
			name, value, assigns := strings.Cut(line, "=")
			name = strings.TrimSpace(name)
			if words, err := program.Words(value); assigns && err == nil && name != "" && !strings.ContainsAny(name, "#; \t") {
				env[name] = strings.Join(words, " ")
			}
		}
	}
	return env
}

// options are those that the unit puts on the server's command line.
func (e environment) options() []string {
	words, _ := program.Words(e["MYSQLD_OPTS"]) // systemd would not take them either
	return words
}

// owner runs the server's programs, in the unit's environment.
func (s *settings) owner() (replicated.Owner, error) {
	o, err := replicated.OwnerOf(s.user)
	for name, value := range s.unit {
		o.Env = append(o.Env, name+"="+value)
	}
	return o, err
}
