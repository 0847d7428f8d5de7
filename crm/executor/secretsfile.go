package executor

import (
	"encoding/json"
	"maps"
	"os"
)

// secretsKind ends the name of a file with the secrets that a resource runs with. The next daemon
// needs them to stop it. The directory is in memory, only root can read it, and it ends with the
// boot.
const secretsKind = ".secrets"

// hold notes the secrets that a resource runs with.
func (e *Executor) hold(name string, values secretValues) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.keepSecrets(name, values)
}

// keepSecrets is hold with e.mu held. Without values it forgets them.
func (e *Executor) keepSecrets(name string, values secretValues) {
	if maps.Equal(e.held[name], values) {
		return
	}
	var content any
	if delete(e.held, name); len(values) > 0 {
		e.held[name] = values
		exact := map[string][]byte{} // a key need not be UTF-8
		for secret, value := range values {
			exact[secret] = []byte(value)
		}
		content = exact
	}
	if e.cfg.RunDir == "" {
		return
	}
	if err := writeKept(e.cfg.RunDir, name, secretsKind, content); err != nil {
		e.cfg.Logger.Warn("the next daemon will not know the secrets that this resource runs with", "resource", name, "error", err)
	}
}

// readSecrets reads what earlier daemons of this boot have kept.
func readSecrets(dir string, runs Runs) map[string]secretValues {
	held := map[string]secretValues{}
	for name := range runs {
		var exact map[string][]byte
		if text, err := os.ReadFile(keptPath(dir, name, secretsKind)); err != nil || json.Unmarshal(text, &exact) != nil {
			continue
		}
		held[name] = secretValues{}
		for secret, value := range exact {
			held[name][secret] = string(value)
		}
	}
	return held
}
