package postgres

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/agents"
)

// A running server skips an invalid value in its configuration, and does not start with it again.
// pg_file_settings has the same error for such a value as for one that only needs a restart, so
// "postgres -C", which reads the files as a start does, has to tell them apart.

// verdict is what "postgres -C" said of a configuration with these errors in pg_file_settings.
type verdict struct{ errors, why string }

// misconfigured describes any error in the configuration of a running server, or is "".
func (a *Agent) misconfigured(ctx context.Context, op operation, c session) string {
	rows, err := c.rows(ctx, "SELECT sourcefile, sourceline, name, setting FROM pg_file_settings WHERE error IS NOT NULL")
	if err != nil || len(rows) == 0 {
		return ""
	}
	if why := c.configError(ctx); why != "" {
		return why
	}
	if last := op.hold.verdict.Load(); last != nil && last.errors == fmt.Sprint(rows) { // a watch asks four times a second
		return last.why
	}
	v := verdict{fmt.Sprint(rows), op.s.unstartable(ctx, a.ownConfig(op.s))}
	if ctx.Err() == nil {
		op.hold.verdict.Store(&v)
	}
	return v.why
}

// unstartable describes the error for which a server would not start with a configuration file, or is "".
func (s *settings) unstartable(ctx context.Context, config string) string {
	o, err := ownerOf(s.user)
	if err != nil {
		return ""
	}
	out, err := o.Tell(ctx, s.program("postgres"), "-C", "port", "-D", s.data, "--config-file="+config)
	said := fatalError(strings.Split(out, "\n"))
	if err == nil || said == nil {
		return ""
	}
	return s.placed(said[0]) + ": until that is corrected the server " + agents.CannotRestart
}

var aboutParameter = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`parameter "([\w.]+)"`) })

// placed puts file and line before a server's message about a parameter.
func (s *settings) placed(text string) string {
	m := aboutParameter().FindStringSubmatch(text)
	if m == nil || strings.Contains(text, " in file ") {
		return text
	}
	for _, file := range []string{filepath.Join(s.data, "postgresql.auto.conf"), s.configFile()} {
		if _, place := findSetting(file, strings.ToLower(m[1]), 0); place != "" {
			return place + ": " + text
		}
	}
	return text
}
