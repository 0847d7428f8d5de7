package check

import (
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/program"
)

// Files are the programs and the ca-file that a check needs on the machine that runs it. Of a shell's
// script they include only a full path with which it begins.
func (c Check) Files() []string {
	switch {
	case c.tls && c.caFile != "":
		return []string{c.caFile}
	case c.Kind != Exec:
		return nil
	case len(c.argv) > 2 && c.argv[1] == "-c" && slices.Contains(shells, filepath.Base(c.argv[0])):
		script := strings.Fields(strings.TrimPrefix(c.argv[2], "exec "))
		if len(script) > 0 && filepath.IsAbs(script[0]) && !strings.ContainsAny(script[0], "$`'\"\\*?[;&|<>(") {
			return []string{c.argv[0], script[0]}
		}
	}
	return c.argv[:1:1]
}

// Lacks says what this machine lacks to make the check, or is nil. It runs nothing.
func (c Check) Lacks() error {
	if c.Kind != Exec {
		_, noAuthority := c.tlsConfig(Target{})
		_, noPassword := c.password()
		return cmp.Or(noAuthority, noPassword)
	}
	if _, _, err := program.Account(c.user); err != nil {
		return err
	}
	for _, name := range c.Files() {
		if _, err := exec.LookPath(name); err != nil {
			return fmt.Errorf("%s: %s", name, cause(cmp.Or(errors.Unwrap(err), err)))
		}
	}
	return nil
}
