package executor

import "maps"

// Started is a copy of the [Runs]. The caller must not change their parameters.
func (e *Executor) Started() Runs {
	e.mu.Lock()
	defer e.mu.Unlock()
	return maps.Clone(e.runs)
}
