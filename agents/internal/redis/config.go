package redis

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// ownConfig is the administrator's part of the configuration.
func ownConfig(s engine.Settings) string {
	if s.Config == "" {
		return s.Params["settings"]
	}
	return "include " + quote(s.Config) + "\n" + s.Params["settings"]
}

// readConfig returns the last value of each directive in a text and its includes. The server reports syntax errors.
func readConfig(text string) map[string]string {
	values, seen := map[string]string{}, map[string]bool{}
	var read func(text string)
	read = func(text string) {
		for line := range strings.Lines(text) {
			words := strings.Fields(line)
			if len(words) > 1 && strings.ContainsAny(words[1][:1], `"'`) {
				words, _ = program.Words(strings.TrimSpace(line))
			}
			if len(words) < 2 {
				continue
			}
			name := strings.ToLower(words[0])
			if values[name] = strings.Join(words[1:], " "); name == "include" && !seen[words[1]] {
				seen[words[1]] = true
				files, _ := filepath.Glob(words[1])
				for _, file := range files {
					included, _ := os.ReadFile(file)
					read(string(included))
				}
			}
		}
	}
	read(text)
	return values
}

// quote makes any text one value of a configuration file.
func quote(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`, "\x00", `\x00`).Replace(text) + `"`
}

// checkConfig has the server parse its configuration. Redis has no option for that, but it exits at the first
// invalid line, and quotes that line. So the last line is an invalid one.
func checkConfig(ctx context.Context, s engine.Settings, server string) error {
	const last = "port end-of-configuration"
	cmd := s.Owner.Command(ctx, server, "-")
	cmd.Stdin = strings.NewReader(ownConfig(s) + "\n" + last + "\n")
	if out, _ := cmd.CombinedOutput(); !bytes.Contains(out, []byte(last)) {
		return errors.New("the configuration is invalid: " + plain.LastLines(strings.TrimSpace(string(out)), 2))
	}
	return nil
}
