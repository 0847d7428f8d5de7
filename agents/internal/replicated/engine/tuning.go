package engine

import (
	"context"
	"errors"
)

// RuntimeSettings names the optional parameter with settings that a [Tunable] changes without a restart.
const RuntimeSettings = "runtime-settings"

// Tunable is a [Conn] to a server that can change its settings while it runs.
type Tunable interface {
	// Tune applies the value of [RuntimeSettings]. original holds the values that earlier calls have replaced. Tune
	// updates it, and restores those that are no longer wanted.
	Tune(ctx context.Context, settings string, original map[string]string) error
}

// tune applies changed [RuntimeSettings] to this node's server.
func (i *instance) tune(ctx context.Context, c Conn) error {
	server, can := c.(Tunable)
	p, wanted := i.process(), i.s.Params[RuntimeSettings]
	if !can || p.Tuned == wanted {
		return nil
	}
	if p.Original == nil {
		p.Original = map[string]string{}
	}
	err := server.Tune(ctx, wanted, p.Original)
	if p.Tuned = wanted; err != nil {
		p.Tuned = "# incomplete"
	}
	return errors.Join(err, i.save(p))
}
