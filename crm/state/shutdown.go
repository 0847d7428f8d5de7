package state

// Shutdown is a stop of the whole cluster that is under way.
type Shutdown struct{}

// SetShutdown begins or ends a stop of the whole cluster.
type SetShutdown struct{}

func (t *transition) setShutdown(*SetShutdown) *Refusal { return nil }
