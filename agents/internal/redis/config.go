package redis

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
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

// config is the content of a configuration, its included files and its ACL file.
type config struct {
	values  map[string]string   // the last value of each directive
	renamed map[string]string   // by the command's name in capitals
	users   map[string][]string // ACL rules
}

// readConfig reads the administrator's configuration. It leaves syntax errors to the server.
func readConfig(s engine.Settings) config {
	c, seen := config{map[string]string{}, map[string]string{}, map[string][]string{}}, map[string]bool{}
	var read func(text string)
	read = func(text string) {
		for line := range strings.Lines(text) {
			words := strings.Fields(line)
			if slices.ContainsFunc(words, func(word string) bool { return strings.ContainsAny(word[:1], `"'`) }) {
				words, _ = program.Words(strings.TrimSpace(line))
			}
			if len(words) < 2 {
				continue
			}
			name := strings.ToLower(words[0])
			switch c.values[name] = strings.Join(words[1:], " "); {
			case name == "user":
				c.users[words[1]] = words[1:]
			case name == "rename-command" && len(words) == 3:
				c.renamed[strings.ToUpper(words[1])] = words[2]
			case name == "include" && !seen[words[1]]:
				seen[words[1]] = true
				files, _ := filepath.Glob(words[1])
				for _, file := range files {
					included, _ := os.ReadFile(file)
					read(string(included))
				}
			}
		}
	}
	read(ownConfig(s))
	for name, path := range c.values {
		if replicated.Named(name, "aclfile", "tls-*-file", "tls-*-dir") && path != "" && !filepath.IsAbs(path) {
			c.values[name] = filepath.Join(s.Data, path) // the server's working directory
		}
	}
	rules, _ := os.ReadFile(c.values["aclfile"]) // there may be none
	read(string(rules))
	return c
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
	cmd.Stdin = strings.NewReader(ownConfig(s) + "\n" + s.Params[engine.RuntimeSettings] + "\n" + last + "\n")
	if out, _ := cmd.CombinedOutput(); !bytes.Contains(out, []byte(last)) {
		return errors.New("the configuration is invalid: " + plain.LastLines(strings.TrimSpace(string(out)), 2))
	}
	return nil
}
