package systemd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/nss"
)

// needs says whether a unit has its program, and whether the units can be loaded that it requires or triggers.
func (a *Agent) needs(ctx context.Context, u unit) agents.Result {
	if r := a.program(ctx, u); r.Code != agents.OK {
		return r
	}
	var required, bound, triggers []string
	var units []unit
	var sights []sight
	err := a.do(ctx, func(l *link) error {
		err := l.getAll(ctx, u.path, []property{{unitIface, "Requires", &required}, {unitIface, "BindsTo", &bound}, {unitIface, "Triggers", &triggers}})
		if err == nil {
			units, sights, err = l.findAll(ctx, slices.Compact(slices.Sorted(slices.Values(slices.Concat(required, bound, triggers)))))
		}
		return err
	})
	if err != nil {
		return lost(ctx, "check of "+u.name, err)
	}
	for i, other := range units {
		// A mount unit comes into being when an earlier resource mounts its directory.
		if load := sights[i].Load; sights[i].idle() && (load == "masked" || load == "not-found" && suffixOf(other.id) != ".mount") {
			return refused(fmt.Errorf("%s needs another unit: %v", u.name, unusable(other, snapshot{Load: load})))
		}
		if slices.Contains(triggers, other.name) {
			if r := a.program(ctx, other); r.Code != agents.OK {
				return r
			}
		}
	}
	return outcome.OK()
}

// account says whether the node knows the User= of a service.
func (a *Agent) account(ctx context.Context, u unit) agents.Result {
	var name string
	var dynamic bool
	service := interfaces[".service"]
	err := a.getAll(ctx, u.path, []property{{service, "User", &name}, {service, "DynamicUser", &dynamic}})
	if err != nil || dynamic || strings.Trim(name, "0123456789") == "" || !unknownUser(name) {
		return outcome.OK() // after an error, a start will tell
	}
	return refused(fmt.Errorf("unit %s runs as the user %s, who does not exist on this node", u.name, name))
}

// unknownUser is false if the lookup fails, because the user may exist.
func unknownUser(name string) bool {
	_, err := nss.User(name)
	return errors.Is(err, nss.ErrNotFound)
}
