package systemd

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
)

// systemd starts what a unit names in Requires=, Wants= and BindsTo= along with it (systemd.unit(5)).
// If that is the unit of another resource, it may be running on another node.
//
// Invariant: a start does not bring up a managed unit that the cluster may run elsewhere.

// Apart reports whether the cluster may run the second unit on a node without the first. The names are complete (see
// [UnitName]).
type Apart func(unit, other string) bool

// SetApart tells the agent how the managed units are placed; nil if no two of them can be apart.
func (a *Agent) SetApart(apart Apart) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.apart = apart
}

// PulledIn returns the units that a start of a resource's unit would bring up with it, or finds active.
func (a *Agent) PulledIn(ctx context.Context, spec agents.Spec, params map[string]string) []string {
	name, problems := unitOf(spec, params)
	if problems != nil {
		return nil
	}
	defer a.keepLoaded(ctx, name)()
	u, _, err := a.find(ctx, name)
	if err != nil {
		return nil // its validation says that
	}
	down, up, _ := a.pulledIn(ctx, u)
	return append(down, up...)
}

// Conflicts returns the units that systemd stops when a resource's unit starts.
func (a *Agent) Conflicts(ctx context.Context, spec agents.Spec, params map[string]string) []string {
	name, problems := unitOf(spec, params)
	if problems != nil {
		return nil
	}
	var own, theirs []string
	if u, _, err := a.find(ctx, name); err == nil { // the unit's validation reports errors
		_ = a.getAll(ctx, u.path, []property{{unitIface, "Conflicts", &own}, {unitIface, "ConflictedBy", &theirs}})
	}
	return append(own, theirs...)
}

// startedBy names the units that systemd starts along with one, sorted.
func (l *link) startedBy(ctx context.Context, u unit) ([]string, error) {
	var requires, wants, binds []string
	err := l.getAll(ctx, u.path, []property{{unitIface, "Requires", &requires}, {unitIface, "Wants", &wants}, {unitIface, "BindsTo", &binds}})
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(requires, wants, binds)))), err
}

// pulledIn follows the dependencies of a unit. Those of an active one were started with it.
func (a *Agent) pulledIn(ctx context.Context, first unit) (down, up []string, err error) {
	seen := map[string]bool{first.name: true, first.id: true}
	err = a.do(ctx, func(l *link) error {
		for next := []unit{first}; len(next) > 0; next = next[1:] {
			started, err := l.startedBy(ctx, next[0])
			if err != nil {
				return err
			}
			names := slices.DeleteFunc(started, func(name string) bool {
				known := seen[name]
				seen[name] = true
				return known
			})
			units, sights, err := l.findAll(ctx, names)
			if err != nil {
				return err
			}
			for i, u := range units {
				if (snapshot{Active: sights[i].Active}).down() {
					down, next = append(down, u.name), append(next, u)
				} else {
					up = append(up, u.name)
				}
			}
		}
		return nil
	})
	return down, up, err
}

// secondCopy says why a unit must not start here, or is "".
func (a *Agent) secondCopy(ctx context.Context, u unit) (string, error) {
	a.mu.Lock()
	apart := a.apart
	a.mu.Unlock()
	if apart == nil {
		return "", nil
	}
	down, _, err := a.pulledIn(ctx, u)
	if i := slices.IndexFunc(down, func(other string) bool { return apart(u.name, other) }); i >= 0 {
		return fmt.Sprintf("%s would also start %s, which the cluster manages as a separate resource: put both into one group, with the required unit first", u.name, down[i]), nil
	}
	return "", err
}
