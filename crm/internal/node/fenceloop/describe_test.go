package fenceloop

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

func typeName(r Request) string { return reflect.TypeOf(r).Name() }

// describe renders what the stories check of a request.
func (s *story) describe(request Request) string {
	switch r := request.(type) {
	case Fence:
		return s.describeSpec(r.Spec) + " " + fields("action", r.Spec.Action, "attempt", r.Fencing.Attempt,
			"boot", r.Spec.Boot, "heard-boot", r.Spec.SeenBoot, "status-only", r.Spec.StatusOnly, "doubts", len(r.Spec.Doubts),
			"delay", r.Spec.Delays.Device["power"], "turn-in", r.Spec.Delays.Turns.Wait(s.in.Now), "timed", r.Spec.Powered,
			"stays-off", s.in.State.Shutdown.UnderWay() && r.Spec.Levels[0].Steps[0].Restore.Action == "")
	case QueryPower:
		return r.Target
	case PoweredOff:
		return r.Member
	case PowerOn:
		return s.describeSpec(r.Spec)
	case Unfence:
		return s.describeSpec(r.Spec)
	case Propose:
		return s.describeCommand(r.Command)
	case TakeOver:
		return s.describeCommand(r.Command)
	case WriteNote:
		return r.Fencing.Target
	case StopUnleased:
		return r.Action.Resource
	case RemoveNote:
		return r.Target
	case StopResource:
		return r.Action.Resource
	}
	return ""
}

// describeSpec also checks that no two operations share an ID.
func (s *story) describeSpec(spec fencing.Spec) string {
	if s.ops[spec.ID] {
		s.t.Errorf("two operations have the ID %s", spec.ID)
	}
	s.ops[spec.ID] = true
	var devices []string
	for _, l := range spec.Levels {
		for _, step := range l.Steps {
			devices = append(devices, step.Device)
		}
	}
	return fmt.Sprintf("%s by %v", spec.Target, devices)
}

func (s *story) describeCommand(c state.Command) string {
	in := func(at int64) time.Duration { return max(time.UnixMilli(at).Sub(s.in.Now), 0) }
	switch {
	case c.FenceEnd != nil:
		e := c.FenceEnd
		return "fence-end " + fields("receipt", e.Receipt != nil, "powers-on", e.Wakes, "error", e.Error, "retry", in(e.Retry), "doubts", len(e.Doubts))
	case c.TakeOver != nil:
		return "take-over " + fields("powers-on", c.TakeOver.Wakes)
	case c.Woken != nil:
		return "powered-on " + fields("attempt", c.Woken.Attempt, "error", c.Woken.Error)
	case c.Unfenced != nil:
		return "unfenced " + fields("attempt", c.Unfenced.Attempt, "error", c.Unfenced.Error)
	}
	return "unexpected command"
}

// fields renders pairs of names and values, without those whose value is zero.
func fields(pairs ...any) string {
	var out []string
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != nil && !reflect.ValueOf(pair[1]).IsZero() {
			out = append(out, fmt.Sprintf("%v=%v", pair[0], pair[1]))
		}
	}
	return strings.Join(out, " ")
}
