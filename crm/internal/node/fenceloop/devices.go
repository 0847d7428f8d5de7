package fenceloop

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// Devices are the configured fence devices, with what their agents report about them.
type Devices struct {
	List        []fencing.Device
	Problems    []fencing.Problem // what could not be learnt
	LacksSecret map[string]bool   // devices that need a secret which this node does not have
}

// Levels returns the levels that fence the target, in the order in which they are tried.
// A level with a device that lacks a secret comes last: it is expected to fail, and the
// failover waits while it does.
func (d Devices) Levels(s *state.State, target string, action fencing.Action) ([]fencing.Level, []fencing.Problem) {
	levels, found := fencing.Plan(target, d.List, fencejob.Topologies(s.Config.Policy), fencejob.Attributes(s, target), action)
	d.markLeases(s, levels)
	problems := slices.Clone(d.Problems)
	for _, p := range found {
		if !slices.Contains(problems, p) {
			problems = append(problems, p)
		}
	}
	rank := func(l fencing.Level) int {
		if slices.ContainsFunc(l.Steps, func(s fencing.Step) bool { return d.LacksSecret[s.Device] }) {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(levels, func(a, b fencing.Level) int { return rank(a) - rank(b) })
	return levels, problems
}

// findLevels calls then with at least one level, or with an error.
func (l *Loop) findLevels(j *job, s *state.State, target string, action fencing.Action, then func([]fencing.Level, error)) {
	if j.cancelled {
		then(nil, errCancelled)
		return
	}
	l.requestFor(j, LearnDevices{s, target}, func(d Done) {
		levels, problems := d.Devices.Levels(s, target, action)
		l.logProblems(problems)
		switch {
		case j.cancelled:
			then(nil, errCancelled)
		case len(levels) > 0:
			then(levels, nil)
		case len(problems) > 0:
			then(nil, errors.New(problems[len(problems)-1].String()))
		default:
			then(nil, fmt.Errorf("no device can fence %s", target))
		}
	})
}

func (l *Loop) logProblems(problems []fencing.Problem) {
	for _, p := range problems {
		l.log(Warn, "fence device", "problem", p.String())
	}
}
