package systemd

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// The parts of a unit are the units that it starts and that stop with it, by PartOf= or BindsTo=
// (systemd.unit(5)). The unit's own stop job does not wait for them, and its state says nothing of theirs.
// A wrapper has no program besides its parts: a target, or a service such as Debian's postgresql.service.
//
// Invariant: a stop succeeds only when all parts are down, except those that are resources themselves.

// part is such a unit, as it was just seen.
type part struct {
	unit
	sight
}

// partsOf finds the parts of a unit, and theirs.
func (a *Agent) partsOf(ctx context.Context, whole unit) (parts []part, err error) {
	err = a.do(ctx, func(l *link) error {
		parts = nil
		seen := map[string]bool{whole.id: true}
		for next := []unit{whole}; len(next) > 0; next = next[1:] {
			var consists, bound []string
			if err := l.getAll(ctx, next[0].path, []property{{unitIface, "ConsistsOf", &consists}, {unitIface, "BoundBy", &bound}}); err != nil {
				return err
			}
			if len(consists)+len(bound) == 0 {
				continue
			}
			started, err := l.startedBy(ctx, next[0])
			if err != nil {
				return err
			}
			units, sights, err := l.findAll(ctx, slices.DeleteFunc(started, func(name string) bool {
				return seen[name] || !slices.Contains(consists, name) && !slices.Contains(bound, name) || a.isManaged(name)
			}))
			if err != nil {
				return err
			}
			for i, u := range units {
				seen[u.name], parts, next = true, append(parts, part{u, sights[i]}), append(next, u)
			}
		}
		return nil
	})
	return parts, err
}

// isManaged goes by the drop-in, which is there also before a restarted daemon has read the configuration.
func (a *Agent) isManaged(name string) bool {
	_, err := os.Stat(filepath.Join(a.cfg.DropInDir, name+".d", dropInName))
	return err == nil || name == a.cfg.OwnUnit
}

// stopParts stops what is left of a unit that is down, or waits for the stops that systemd has begun.
func (a *Agent) stopParts(ctx context.Context, u unit) agents.Result {
	parts, err := a.partsOf(ctx, u)
	if err != nil {
		return a.gaveUp(ctx, "stop", u, err)
	}
	for _, p := range parts {
		if r := a.stopUnit(ctx, p.unit, p.sight); !succeeded(r) {
			return r
		}
	}
	return outcome.OK()
}

func succeeded(r agents.Result) bool { return r.Status == agents.Done && r.Code == agents.OK }

// isWrapper reports whether a unit runs no program of its own.
func (a *Agent) isWrapper(ctx context.Context, u unit) (bool, error) {
	if suffixOf(u.id) != ".service" {
		return suffixOf(u.id) == ".target", nil
	}
	var commands [][]any
	err := a.getAll(ctx, u.path, []property{{interfaces[".service"], "ExecStart", &commands}})
	return len(commands) == 1 && path.Base(fmt.Sprint(commands[0][0])) == "true", err
}

// byParts corrects what a wrapper's own state says. It has failed if no part runs any more, or if one
// runs without it. With only some of them dead it is degraded, since Wants= allows for that.
func (a *Agent) byParts(ctx context.Context, u unit, s snapshot, own agents.Result) agents.Result {
	if s.MainPID != 0 {
		return own
	}
	running, dead, err := a.lookAtParts(ctx, u)
	switch {
	case err != nil:
		return lost(ctx, "check of the member units of "+u.name, err)
	case !s.up() && len(running) > 0:
		return outcome.Of(agents.ErrGeneric, "%s is %s, but one of its member units is running: %s", u.name, s, plain.Few(running, 4))
	case !s.up() || len(dead) == 0:
		return own
	case len(running) > 0:
		return outcome.Of(agents.Degraded, "a member unit of %s is down: %s", u.name, plain.Few(dead, 4))
	}
	return outcome.Of(agents.ErrGeneric, "no member unit of %s is running: %s", u.name, plain.Few(dead, 4))
}

// lookAtParts names the parts of a wrapper that run, and describes those that should and do not.
func (a *Agent) lookAtParts(ctx context.Context, u unit) (running, dead []string, err error) {
	if wrapper, err := a.isWrapper(ctx, u); err != nil || !wrapper {
		return nil, nil, err
	}
	parts, err := a.partsOf(ctx, u)
	for _, p := range parts {
		switch wrapper, err := a.isWrapper(ctx, p.unit); {
		case err != nil:
			return nil, nil, err
		case wrapper:
		case !p.idle():
			running = append(running, p.name)
		default:
			why, err := a.whyDead(ctx, p.unit)
			if err != nil {
				return nil, nil, err
			}
			if why != "" {
				dead = append(dead, why)
			}
		}
	}
	return running, dead, err
}

// whyDead describes a part that is down. It is "" for one that has done its job, or is not meant for this machine.
func (a *Agent) whyDead(ctx context.Context, u unit) (why string, err error) {
	err = a.do(ctx, func(l *link) error {
		var kind string
		s, err := l.look(ctx, u)
		if err == nil && suffixOf(u.id) == ".service" {
			err = l.getAll(ctx, u.path, []property{{interfaces[".service"], "Type", &kind}})
		}
		if s.Active == "failed" || s.down() && s.Condition && kind != "oneshot" {
			why = u.name + " is " + s.Active + after(": ", s.failure())
		}
		return err
	})
	return why, err
}

// wrapperWarning says why a wrapper makes a poor resource, or is "".
func (a *Agent) wrapperWarning(ctx context.Context, u unit) string {
	if wrapper, _ := a.isWrapper(ctx, u); !wrapper { // the rest of the validation tells of errors
		return ""
	}
	var started, names []string
	_ = a.do(ctx, func(l *link) (err error) {
		started, err = l.startedBy(ctx, u)
		return err
	})
	parts, _ := a.partsOf(ctx, u)
	for _, p := range parts {
		names = append(names, p.name)
	}
	services := slices.DeleteFunc(started, func(name string) bool { return suffixOf(name) != ".service" })
	loose := slices.DeleteFunc(slices.Clone(services), func(name string) bool { return slices.Contains(names, name) || a.isManaged(name) })
	switch template := strings.TrimSuffix(u.id, ".service") + "@"; {
	case len(loose) > 0:
		return fmt.Sprintf("%s starts %s, which may keep running after a stop and so run on two nodes: add PartOf=%[1]s to that unit", u.name, plain.Few(loose, 4))
	case suffixOf(u.id) != ".service":
	case len(names) > 0:
		return fmt.Sprintf("%s is only a wrapper for %s: use that unit instead, so that a crash is detected immediately and its timeouts are checked", u.name, plain.Few(names, 4))
	case len(services) == 0 && slices.Contains(a.installed(ctx), template+".service"):
		return fmt.Sprintf("%s starts no services on this node: specify an instance, as in %sNAME.service", u.name, template)
	}
	return ""
}
