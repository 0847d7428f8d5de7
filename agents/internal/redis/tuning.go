package redis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// reserved are the directives that the agent sets, or reads from the configuration file.
var reserved = []string{
	"append*", "aof-use-rdb-preamble", "no-appendfsync-on-rewrite", "min-replicas-*", "min-slaves-*", "*-read-only", "*-serve-stale-data", "repl-ping-*",
	"repl-diskless-sync-delay", "master*", "primary*", "requirepass", "dir", "dbfilename", "bind", "port", "tls-*",
}

// runtimeSettings returns the arguments of CONFIG SET for each line. The values of a repeated directive are joined.
func runtimeSettings(text string) (map[string]string, error) {
	values := map[string]string{}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		words, err := program.Words(line)
		if err != nil || len(words) < 2 {
			return nil, fmt.Errorf("%s: %q is not a directive with a value", engine.RuntimeSettings, line)
		}
		name := strings.ToLower(words[0])
		if replicated.Named(name, reserved...) {
			return nil, fmt.Errorf("%s: the agent depends on %s, so it cannot be changed there", engine.RuntimeSettings, name)
		}
		values[name] = strings.TrimSpace(values[name] + " " + strings.Join(words[1:], " "))
	}
	return values, nil
}

func (c *conn) setting(ctx context.Context, name string) (string, error) {
	values, err := redigo.StringMap(c.do(ctx, "CONFIG GET", name))
	value, known := values[name]
	if err == nil && !known {
		err = errors.New("the server has no such setting")
	}
	return value, err
}

func (c *conn) Tune(ctx context.Context, text string, original map[string]string) error {
	wanted, err := runtimeSettings(text)
	if err != nil {
		return err
	}
	values := maps.Clone(original)
	maps.Copy(values, wanted)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		before, replaced := original[name]
		if !replaced {
			before, err = c.setting(ctx, name)
		}
		if err == nil {
			_, err = c.do(ctx, "CONFIG SET", name, values[name])
		}
		if err != nil {
			return fmt.Errorf("cannot apply %s of %s: %w", name, engine.RuntimeSettings, err)
		}
		original[name] = before
		if _, stays := wanted[name]; !stays {
			delete(original, name)
		}
	}
	return nil
}

// checkTuning asks a running server whether it can change each setting, by giving the setting its present value.
func checkTuning(ctx context.Context, s engine.Settings) error {
	wanted, err := runtimeSettings(s.Params[engine.RuntimeSettings])
	if err != nil || len(wanted) == 0 || !s.Rolling {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, replicated.ReachWithin)
	defer cancel()
	server, err := Dialect{}.Dial(ctx, s, "")
	if err != nil {
		return nil // the watch reports a setting that fails
	}
	defer server.Close()
	c := server.(*conn)
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		value, err := c.setting(ctx, name)
		if err == nil {
			_, err = c.do(ctx, "CONFIG SET", name, value)
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, engine.ErrBusy) {
			return fmt.Errorf("%s cannot be changed at run time, so it belongs in the parameter settings: %w", name, err)
		}
	}
	return nil
}
