package engine

import (
	"context"

	"github.com/holdfast-ha/holdfast/agents"
)

// Includes is [instance.includes].
func Includes(d Dialect, p, q State) bool { return (&instance{Agent: New(d, Config{})}).includes(p, q) }

// OutlastScript is [instance.outlastScript], without the connection.
func (a *Agent) OutlastScript(ctx, limited context.Context, req agents.Request) error {
	s, _ := a.read(req.Params)
	c, _, err := a.instance(req, s).outlastScript(ctx, limited)
	if err == nil {
		c.Close()
	}
	return err
}
