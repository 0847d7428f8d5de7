package executor

import (
	"errors"
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/internal/secretref"
	fenceagent "github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/policy"
)

// reveal replaces references to secrets by their values, which never leave this
// node's memory: hidden are those, and the passwords that were configured as text,
// to be taken out of whatever the agent says.
//
// A start needs its secrets, and fails with the name of a missing one. A resource that may
// be running must be monitored and stopped even if a secret has vanished. Then the last
// value that this daemon read is used or, failing that, the parameter is left out.
func (e *Executor) reveal(a *policy.Action, needed bool) (params map[string]string, hidden []string, err error) {
	params = make(map[string]string, len(a.Params))
	for name, value := range a.Params {
		text, secret, isRef := secretref.Parse(value)
		if isRef {
			if text, err = e.secret(secret, needed); err != nil {
				if needed {
					return nil, nil, fmt.Errorf("parameter %s: %w", name, err)
				}
				e.cfg.Logger.Warn("the agent is asked without a secret", "resource", a.Resource, "action", a.Task, "parameter", name, "error", err)
				continue
			}
		}
		if text != "" && (isRef || fenceagent.Secret(name)) {
			hidden = append(hidden, text)
		}
		params[name] = text
	}
	return params, hidden, nil
}

// secret is a secret's value: what the node has now, else, where a new start does
// not need it, what it had.
func (e *Executor) secret(name string, needed bool) (string, error) {
	if e.cfg.Secret == nil {
		return "", errors.New("this node has no secrets")
	}
	value, err := e.cfg.Secret(name)
	if err == nil {
		e.secrets.Store(name, value)
		return value, nil
	}
	if last, ok := e.secrets.Load(name); ok && !needed {
		return last.(string), nil
	}
	return "", err
}
