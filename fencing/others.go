package fencing

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Two fence devices may be swapped: the one of n1 switches n2 off, and says that n1 is
// off. If n1 was silent already, nothing of n1 contradicts that. But n2 falls silent at the
// same moment.
//
// Invariant: a device's word counts only when everybody who was heard before its shot was
// heard after it, too. A device that was caught is remembered ([Doubt]), and is believed
// again only on better evidence, for the machine that it hit is silent already the next time.

// Heard is when another member was last heard, and in which boot.
type Heard struct {
	Boot uint64
	At   time.Time
	Goes bool // it has a reason to fall silent: it leaves, or is lost or to be fenced itself
}

// OthersHeard says when the other members were last heard. Who has left is not among them.
type OthersHeard map[string]Heard

func (OthersHeard) event() {}

func (e OthersHeard) String() string {
	return "heard " + strings.Join(slices.Sorted(maps.Keys(e)), ", ")
}

// Doubt is what speaks against a device that said of a target that it is off.
type Doubt struct {
	Device string `json:"device"`
	// Hit is the member that fell silent at that moment, in HitBoot; empty: nobody did, and
	// the target itself went on.
	Hit     string `json:"hit,omitempty"`
	HitBoot uint64 `json:"hit-boot,omitempty"`
	Text    string `json:"text"`
	// Unsure says that Hit was to fence the target and fell silent meanwhile. It may have
	// switched itself off, by any device, or have died of something else.
	Unsure bool `json:"unsure,omitempty"`
}

// Doubted says that a device is not to be trusted for this target. Keep it, and give it to
// later operations ([Spec.Doubts]).
type Doubted struct{ Doubt Doubt }

func (Doubted) effect() {}

func (e Doubted) String() string { return e.Doubt.Device + " is in doubt from here on" }

const (
	// inFlight is how much later than a device's word a heartbeat of another member must be
	// to show that the shot did not hit it. A heartbeat that is older was in the air.
	inFlight = 100 * time.Millisecond
	// reappear is how long a member may be silent after a shot at another one. It is the
	// default failure timeout: who is silent for longer counts as lost anyway.
	reappear = 3 * time.Second
)

// othersHeard takes in who is there. The confirmation may have waited for one of them.
func (o *Operation) othersHeard(now time.Time, heard OthersHeard) {
	o.others = heard
	if o.stage == watching && !o.othersDeadline.IsZero() {
		o.settle(now)
	}
}

// bystanders notes, before the first shot of a level, who could be hit instead.
func (o *Operation) bystanders(now time.Time) {
	o.before = OthersHeard{}
	for name, h := range o.others {
		if !h.Goes && h.At.Add(o.spec.Timing.Watch).After(now) {
			o.before[name] = h
		}
	}
}

// silent are the bystanders that were not heard since the last device's word. That one of
// them is lost by now excuses nothing: a shot that hit it would have that effect.
func (o *Operation) silent() []string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(o.before)) {
		if h, there := o.others[name]; there && (h.Boot != o.before[name].Boot || !h.At.After(o.lastSaid.Add(inFlight))) {
			out = append(out, name)
		}
	}
	return out
}

// settle confirms, unless a bystander has to be heard first.
func (o *Operation) settle(now time.Time) {
	silent := o.silent()
	switch until := o.lastSaid.Add(reappear); {
	case len(silent) == 0 || o.levelClass() != Power:
		o.confirm(now)
	case now.Before(until):
		if o.othersDeadline.IsZero() {
			o.report("listening for %s: did the shot hit another member?", strings.Join(silent, ", "))
		}
		o.othersDeadline = until
	default:
		o.hitAnother(now, silent)
	}
}

// hitAnother gives the level up: its devices said that the target is off, and somebody else
// fell silent.
func (o *Operation) hitAnother(now time.Time, silent []string) {
	names := o.powerDevices()
	for _, name := range names {
		o.doubt(Doubt{
			Device: name, Hit: silent[0], HitBoot: o.before[silent[0]].Boot,
			Text: fmt.Sprintf("%s was asked to switch %s off and said that it did, but %s fell silent at that moment: it seems to be the device of %s",
				name, o.spec.Target, strings.Join(silent, ", "), silent[0]),
		})
	}
	o.levelFailed(now, names, "said off, but "+strings.Join(silent, ", ")+" fell silent")
}

// doubt raises the alarm, and remembers it for the levels that follow.
func (o *Operation) doubt(d Doubt) {
	o.emit(Alarm{Text: d.Text})
	o.emit(Doubted{Doubt: d})
	o.doubts = append(o.doubts, d)
}

func (o *Operation) powerDevices() []string {
	var names []string
	for _, s := range o.spec.Levels[o.level].Steps {
		if s.Class == Power {
			names = append(names, s.Device)
		}
	}
	return slices.Clip(names)
}

// question is what has to be known before a doubted device may be asked for "off" again.
type question int

const (
	noQuestion question = iota // it may
	askStatus                  // its status tells whose plug it has
	notNow                     // nobody could tell what its word is worth
)

// examine weighs the doubts about a device. why explains notNow.
//
//   - The target itself went on after the device's word: that may have come a moment too early.
//   - The target is heard, and a person asked for this: should it fall silent by this shot,
//     that is proof.
//   - The machine that seemed to be hit is there in the same boot: it was not.
//   - It is there in a later boot: the status of the target's plug must be "off", else it is
//     the plug of that machine.
//   - Who was to fence the target fell silent: if the plug is "on", it was not switched off.
//     If it is "off", that one has to be back first.
func (o *Operation) examine(now time.Time, device string) (q question, why string) {
	for _, d := range o.openDoubts(now, device) {
		switch {
		case !d.Unsure && !o.there(now, d.Hit):
			return notNow, fmt.Sprintf("is not asked while %s is away, which it seems to have switched off", d.Hit)
		case o.current().Verify.Action == "":
			return notNow, fmt.Sprintf("is not asked, for it may switch %s off, and has no status that would tell", d.Hit)
		}
		q = askStatus
	}
	return q, ""
}

// openDoubts are those about a device that nothing answers yet.
func (o *Operation) openDoubts(now time.Time, device string) []Doubt {
	heard := o.lastBeat.Add(o.spec.Timing.Watch).After(now)
	return slices.DeleteFunc(slices.Clone(o.doubts), func(d Doubt) bool {
		switch {
		case d.Device != device && !d.Unsure:
			return true
		case d.Hit == "":
			return true // else nobody could fence the target any more
		case o.spec.Asked && heard:
			return true
		}
		return o.there(now, d.Hit) && (d.Unsure || o.others[d.Hit].Boot == d.HitBoot)
	})
}

func (o *Operation) there(now time.Time, name string) bool {
	return o.others[name].At.Add(o.spec.Timing.Watch).After(now)
}

// mayFence turns to what has to be known first, or to the next level.
func (o *Operation) mayFence(now time.Time) bool {
	name := o.current().Device
	switch q, why := o.examine(now, name); q {
	case notNow:
		o.levelFailed(now, []string{name}, why)
		return false
	case askStatus:
		o.stage = identifying
		o.call(now)
		return false
	case noQuestion:
	}
	if o.before == nil {
		o.bystanders(now)
	}
	return true
}

// identified hears the status of the plug of a device in doubt: whether it is the plug of the
// machine that seemed to be hit.
func (o *Operation) identified(now time.Time, r DeviceResult) {
	name := o.current().Device
	for _, d := range o.openDoubts(now, name) {
		innocent := IsOff // while that machine is up
		if d.Unsure {
			innocent = IsOn // while that machine is silent
		}
		if r.Outcome != innocent {
			o.levelFailed(now, []string{name}, fmt.Sprintf("is not asked for off, for it may be the device of %s: its status %s", d.Hit, r.text()))
			return
		}
	}
	o.report("%s is not the device of another member: its status is %s", name, r.text())
	o.doubts = slices.DeleteFunc(o.doubts, func(d Doubt) bool { return d.Device == name || d.Unsure })
	o.stage = acting
	o.call(now)
}
