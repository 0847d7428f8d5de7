package fencing

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Level is a set of devices that together fence the target.
type Level struct {
	Index int
	Steps []Step // carried out in this order
}

// Step is what one device does for one target.
type Step struct {
	Device   string
	Class    Class
	PlugArg  string     // parameter that names the target; empty: none
	Plug     string     // its value
	Do       Call       // off (or on, if that is asked for)
	Verify   Call       // status afterwards; no Action: not asked
	Restore  Call       // on, after a reboot's confirmation; no Action: not run
	Delay    DelayRange // before the first attempt
	OnTarget bool       // Do has to run on the target itself

	// keepsOff says that the device switches and reports the power itself. The status of SBD only describes a slot.
	keepsOff bool
	// cutsNetwork says that the device leaves the target running, but unable to send heartbeats.
	cutsNetwork bool
	// fallback is the same device's off, status and on, where Do is a reset.
	fallback *Step
}

// String is one line: level and devices.
func (l Level) String() string {
	parts := make([]string, len(l.Steps))
	for i, s := range l.Steps {
		parts[i] = s.String()
	}
	return fmt.Sprintf("level %d: %s", l.Index, strings.Join(parts, ", "))
}

// String names the device, what it does, and to which plug.
func (s Step) String() string {
	text := fmt.Sprintf("%s (%s)", s.Device, s.Class)
	if s.Class == Manual {
		return text
	}
	text += " " + string(s.Do.Action)
	if s.PlugArg != "" {
		text += fmt.Sprintf(" %s=%s", s.PlugArg, s.Plug)
	}
	if s.Verify.Action != "" {
		text += ", " + string(s.Verify.Action)
	}
	if s.Restore.Action != "" {
		text += ", then " + string(s.Restore.Action)
	}
	switch {
	case s.Delay.Max > s.Delay.Base:
		text += fmt.Sprintf(", after %v to %v", s.Delay.Base, s.Delay.Max)
	case s.Delay.Base > 0:
		text += fmt.Sprintf(", after %v", s.Delay.Base)
	}
	return text
}

// planner holds one planning.
type planner struct {
	target   string
	action   Action
	devices  map[string]Device
	problems []Problem
	blamed   bool // a device that should fence the target cannot
}

// Plan says which devices fence target, in which levels, and what stands in
// the way. action is Off, Reboot or On. attrs are the target's attributes.
// Without levels the last problem says why nothing can fence the target.
func Plan(target string, devices []Device, topologies []Topology, attrs map[string]string, action Action) ([]Level, []Problem) {
	p := &planner{target: target, action: action, devices: make(map[string]Device, len(devices))}
	for _, d := range devices {
		p.devices[d.Name] = d
	}
	wanted, problems := selectLevels(target, topologies, attrs)
	p.problems = problems
	var levels []Level
	switch {
	case action != Off && action != On && action != Reboot:
		p.problem(target, "invalid fencing action %q: use off, on or reboot", action)
		return nil, p.problems
	case action == On:
		levels = p.unfencing()
	}
	switch {
	case len(levels) > 0:
	case len(wanted) > 0:
		levels = p.fromTopology(wanted)
	default:
		levels = p.eachAlone()
	}
	if len(levels) == 0 {
		p.nothing(len(wanted) > 0)
	}
	return levels, p.problems
}

// leaveOut notes a problem that keeps a device out of the target's levels.
func (p *planner) leaveOut(device, format string, args ...any) {
	p.problems = append(p.problems, Problem{Subject: device, Text: fmt.Sprintf(format, args...), unusedFor: p.target})
}

func (p *planner) problem(subject, format string, args ...any) {
	p.problems = append(p.problems, problemf(subject, format, args...))
}

func (p *planner) blame(device, why string) {
	p.leaveOut(device, "is not used for %s: %s", p.target, why)
	p.blamed = true
}

func (p *planner) nothing(topology bool) {
	switch {
	case len(p.automatic()) == 0:
		p.problem(p.target, "no device can fence %s: there is no automatic fence device; %s", p.target, p.another())
	case topology:
		p.problem(p.target, "no device can fence %s: every level of its topology is skipped; fix the devices named above", p.target)
	case p.blamed:
		p.problem(p.target, "no device can fence %s: fix the devices named above, or %s", p.target, p.another())
	default:
		p.problem(p.target, "no device can fence %s: %s", p.target, p.another())
	}
}

func (p *planner) names() []string {
	names := make([]string, 0, len(p.devices))
	for name := range p.devices {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// automatic are the devices that could be given another target.
func (p *planner) automatic() []string {
	return slices.DeleteFunc(p.names(), func(name string) bool {
		class := p.devices[name].class()
		return class == Manual || class == Guard
	})
}

// fromTopology keeps the levels all of whose devices can do their part.
func (p *planner) fromTopology(wanted []TopologyLevel) []Level {
	var levels []Level
	for _, w := range wanted {
		level := Level{Index: w.Index}
		alone := p.acting(w.Devices) == 1
		whole := true
		for _, name := range w.Devices {
			d, known := p.devices[name]
			if !known {
				p.leaveOut(name, "level %d for %s is skipped: there is no such device", w.Index, p.target)
				whole = false
				continue
			}
			step, why, _ := p.step(d, true, alone)
			if why != "" {
				p.leaveOut(name, "level %d for %s is skipped: %s", w.Index, p.target, why)
				whole = false
			}
			level.Steps = append(level.Steps, step)
		}
		if whole && p.sound(level) {
			levels = append(levels, level)
		}
	}
	return levels
}

// acting counts the devices that switch something.
func (p *planner) acting(names []string) int {
	n := 0
	for _, name := range names {
		if p.devices[name].class() != Guard {
			n++
		}
	}
	return n
}

// sound refuses levels that could succeed without the target being off.
func (p *planner) sound(level Level) bool {
	acting := 0
	for _, s := range level.Steps {
		if s.Class != Guard {
			acting++
		}
	}
	if acting == 0 {
		p.problem(p.target, "level %d is skipped: none of its devices can actually fence a node; add one that can", level.Index)
		return false
	}
	for _, s := range level.Steps {
		if acting > 1 && s.Class == Power && s.Do.Action == Reboot {
			p.leaveOut(s.Device, "level %d for %s is skipped: %s can only reboot, so the devices of the level would never "+
				"all be off at the same time", level.Index, p.target, s.Device)
			return false
		}
	}
	return true
}

// eachAlone makes a level of every device that can fence the target: those of
// higher priority first, then by name, and a manual one always last.
func (p *planner) eachAlone() []Level {
	names := p.names()
	slices.SortStableFunc(names, func(a, b string) int {
		da, db := p.devices[a], p.devices[b]
		return cmp.Or(cmp.Compare(last(da), last(db)), cmp.Compare(priority(db), priority(da)))
	})
	var levels []Level
	for _, name := range names {
		if p.devices[name].class() == Guard {
			continue // it stands before others in a topology, and alone it fences nothing
		}
		step, why, quiet := p.step(p.devices[name], false, true)
		switch {
		case why == "":
			level := Level{Index: len(levels) + 1, Steps: []Step{step}}
			if p.sound(level) {
				levels = append(levels, level)
			}
		case !quiet:
			p.blame(name, why)
		}
	}
	return levels
}

func last(d Device) int {
	if d.class() == Manual {
		return 1
	}
	return 0
}

func priority(d Device) int {
	n, _ := strconv.Atoi(d.Meta["priority"])
	return n
}

// PowerLevels filters levels for a caller that needs the target powered off, not merely cut
// off. Fabric devices are dropped: if the node came back after all, it would have lost its
// disks without a record in the log. So are leases, which only a majority can end.
func PowerLevels(levels []Level) []Level {
	var out []Level
	for _, l := range levels {
		kept := Level{Index: l.Index}
		kills := false
		for _, s := range l.Steps {
			if !s.Class.mayRunOn() {
				kept.Steps = append(kept.Steps, s)
				kills = kills || s.Class != Guard
			}
		}
		if kills {
			out = append(out, kept)
		}
	}
	return out
}

// Unfencing returns the level that restores target's access. It holds all fabric devices
// that cover the target, because each one is needed. Without such devices there is no level
// and no problem. If one of them cannot unfence the target, the problems say why and there
// is no level.
func Unfencing(target string, devices []Device) ([]Level, []Problem) {
	p := &planner{target: target, action: On, devices: make(map[string]Device, len(devices))}
	for _, d := range devices {
		if !d.Disabled && d.Abilities.Can(On) { // access that an operator must restore is not waited for
			p.devices[d.Name] = d
		}
	}
	levels := p.unfencing()
	if !p.blamed {
		return levels, nil
	}
	return nil, p.problems
}

// unfencing is one level of all fabric devices that know the target, if there are any: a
// node that is unfenced needs every one of them.
func (p *planner) unfencing() []Level {
	level := Level{Index: 1}
	for _, name := range p.names() {
		d := p.devices[name]
		if d.class() != Fabric || d.cutsNetwork() { // a node that asks to be unfenced has its network
			continue
		}
		step, why, quiet := p.step(d, false, true)
		switch {
		case why == "":
			level.Steps = append(level.Steps, step)
		case !quiet:
			p.blame(name, why)
		}
	}
	if len(level.Steps) == 0 {
		return nil
	}
	return []Level{level}
}

// step says what d does for the target, or why it cannot; quiet means that the
// reason is not worth telling. alone says that no other device of its level
// switches anything.
func (p *planner) step(d Device, named, alone bool) (step Step, why string, quiet bool) {
	settings, problems := d.Settings()
	for _, problem := range problems {
		if !slices.Contains(p.problems, problem) {
			p.problems = append(p.problems, problem)
		}
	}
	if d.Disabled {
		return step, "it is disabled (target-role = Stopped)", false
	}
	r := d.reaches(p.target, settings, named)
	if !r.ok {
		return step, r.why, r.foreign
	}
	step = Step{
		Device: d.Name, Class: d.class(), PlugArg: cmp.Or(r.arg, settings.HostArgument), Plug: r.plug,
		Delay: settings.delayFor(p.target), OnTarget: p.action == On && d.Abilities.OnTarget,
		cutsNetwork: d.cutsNetwork(),
	}
	why = p.calls(&step, d, settings, alone)
	// With several devices in a level, all must be off at the same time, which no reset ensures.
	if alone && step.Restore.Action != "" && d.cycles() && d.Abilities.Can(Reboot) {
		switched := step
		step.Do, step.Verify, step.Restore, step.keepsOff, step.fallback = settings.Calls[Reboot], Call{}, Call{}, false, &switched
	}
	return step, why, false
}

// sameCalls tells a device's reset from its fallback, after which the target must be switched on.
func (s Step) sameCalls(other Step) bool {
	return s.Device == other.Device && s.Do.Action == other.Do.Action
}

// withFallbacks adds a level with off, status and on for each level that resets, because a device
// may refuse to reset a machine that is off. These levels are the last before an operator is asked.
func withFallbacks(levels []Level) []Level {
	var added []Level
	for _, l := range levels {
		if i := slices.IndexFunc(l.Steps, func(s Step) bool { return s.fallback != nil }); i >= 0 {
			l.Steps = slices.Clone(l.Steps)
			l.Steps[i] = *l.Steps[i].fallback
			added = append(added, l)
		}
	}
	at := slices.IndexFunc(levels, func(l Level) bool {
		return slices.ContainsFunc(l.Steps, func(s Step) bool { return s.Class == Manual })
	})
	if at < 0 {
		at = len(levels)
	}
	return slices.Concat(levels[:at], added, levels[at:])
}

// calls fills in what the device is asked to do, and says why that is
// impossible.
func (p *planner) calls(step *Step, d Device, s Settings, alone bool) string {
	if step.Class == Manual {
		return ""
	}
	if p.action == On {
		if !d.Abilities.Can(On) {
			return "it cannot power a node on"
		}
		step.Do, step.Delay = s.Calls[On], DelayRange{}
		return ""
	}
	able := d.Abilities
	stuck := alone && step.Class == Power && !able.Can(On) // it would leave the target off
	switch {
	case able.Can(Off) && !(stuck && p.action == Reboot && able.Can(Reboot)):
		step.Do = d.partOf(p.action, Off, s)
	case p.action == Reboot && able.Can(Reboot):
		// The API lets a reboot succeed only when its off part did. Its status
		// says "on" again, so nothing can be verified, and there is no "on".
		step.Do = s.Calls[Reboot]
		return ""
	default:
		return "it cannot power a node off"
	}
	if d.Abilities.Can(Status) && step.Class != Guard && step.Do.Action == Off {
		step.Verify = s.Calls[Status]
		step.keepsOff = step.Class == Power && able.Can(On) && d.Agent != "fence_sbd" && !step.cutsNetwork
	}
	// Fabric is given back by the target when it has booted, never by us; and
	// a device whose reboot is mapped to off is meant to leave its target off.
	// Invariant: "on" never reconnects a machine that may still be running.
	stayOff := s.Calls[Reboot].Action == Off || step.cutsNetwork
	if p.action == Reboot && d.Abilities.Can(On) && step.Class == Power && step.Do.Action == Off && !stayOff {
		step.Restore = d.partOf(Reboot, On, s)
	}
	return ""
}
