package vip

import (
	"context"
	"errors"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// Rival says whether another machine has the address now, as before a start that nobody has
// asked for yet. It is for the agents of others as well: most of them do not look, and take
// the address from its current holder, even a gateway.
func (a *Agent) Rival(ctx context.Context, params map[string]string) agents.Result {
	c, problems := parse(params)
	if problems != nil || !c.checkDuplicate {
		return outcome.OK()
	}
	if r := a.perform(ctx, agents.ValidateAll, (*Agent).findHolder, c); r.Lasting {
		return r
	}
	return outcome.OK() // also if it cannot be told
}

func (a *Agent) findHolder(ctx context.Context, _ *claim, c config) agents.Result {
	table, err := a.table(c)
	if err != nil {
		return outcome.OK()
	}
	s := c.spot(table)
	if s.missing != nil || s.trouble != "" || s.held || !s.iface.speaks() || !s.iface.up() {
		return outcome.OK()
	}
	var other *rival
	if !errors.As(seekHolder(ctx, s.iface, c.ip, ownMACs(table)), &other) {
		return outcome.OK()
	}
	r := outcome.Of(agents.ErrInstalled, "parameter ip: another machine on %s has %s, MAC %s; use a free address", other.iface, c.ip, other.mac)
	r.Lasting = true
	return r
}
