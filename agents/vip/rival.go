package vip

import (
	"context"
	"errors"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// findRival asks the network whether another machine has the address, which this node may have too.
func (a *Agent) findRival(ctx context.Context, _ *claim, c config) agents.Result {
	table, err := a.table(c)
	s := c.spot(table)
	switch {
	case err != nil || s.missing != nil || s.trouble != "":
		return outcome.Of(agents.ErrGeneric, "the interface of %s is not usable", c.ip)
	case !c.checkDuplicate || !s.iface.speaks():
		return outcome.Of(agents.ErrUnsupported, "the network cannot show who has %s", c.ip)
	}
	own := ownMACs(table)
	delete(own, c.mac.String()) // every holder answers with the virtual MAC
	err = seekHolder(ctx, s.iface, c.ip, own)
	if _, found := errors.AsType[*rival](err); found {
		return outcome.OK()
	} else if err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	return outcome.Of(agents.NotRunning, "")
}
