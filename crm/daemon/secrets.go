package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/fencing"
)

// secretReader returns the value of a secret on this node.
type secretReader func(name string) (string, error)

// secret reads the value of secret("NAME") on this node: a systemd credential of that name, or
// the file secrets/NAME in the state folder. The value never enters the replicated state.
func (c Config) secret(name string) (string, error) {
	if name == "" || name != filepath.Base(name) || strings.HasPrefix(name, ".") {
		return "", fmt.Errorf("%q is not a valid secret name", name)
	}
	var dirs []string
	if dir := os.Getenv("CREDENTIALS_DIRECTORY"); dir != "" {
		dirs = append(dirs, dir)
	}
	dirs = append(dirs, c.secretsDir())
	for _, dir := range dirs {
		b, err := os.ReadFile(filepath.Join(dir, name))
		if err == nil {
			text := strings.TrimRight(strings.TrimPrefix(string(b), "\ufeff"), "\r\n") // as editors save it
			if text == "" {
				return "", fmt.Errorf("the secret %q is empty on this node: write it into %s", name, filepath.Join(dir, name))
			}
			return text, nil
		}
	}
	return "", fmt.Errorf("this node has no secret %q: run 'crm secret set %[1]s'", name)
}

// reveal resolves a parameter value that may refer to a secret. On error it returns the
// reference.
func (read secretReader) reveal(value string) (string, error) {
	text, name, isRef := secretref.Parse(value)
	if !isRef {
		return text, nil
	}
	secret, err := read(name)
	if err != nil {
		return value, err
	}
	return secret, nil
}

// withSecrets replaces references in a fence device's parameters. One whose secret is missing is
// left out, and the error names it.
func (read secretReader) withSecrets(dev fencing.Device) (fencing.Device, error) {
	params := make(map[string]string, len(dev.Params))
	var missing error
	for name, value := range dev.Params {
		if text, err := read.reveal(value); err != nil {
			missing = fmt.Errorf("parameter %s: %w", name, err)
		} else {
			params[name] = text
		}
	}
	dev.Params = params
	return dev, missing
}
