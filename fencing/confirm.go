package fencing

import (
	"fmt"
	"time"
)

// FreshBeat is how long after a heartbeat a node counts as alive when a person
// says that it is off. It is longer than any pause that a healthy network and
// a busy machine make.
const FreshBeat = 10 * time.Second

// CheckManual decides whether an operator's confirmation is accepted. The typed name must
// match the target exactly. If the boot in question sent a heartbeat within [FreshBeat], on
// a link or on a disk (lastBeat; zero: none), the confirmation is refused unless the
// operator forced it twice.
func CheckManual(target string, c ManualConfirm, lastBeat, now time.Time) error {
	if c.Who == "" {
		return fmt.Errorf("cannot confirm that %s is off: the name of the confirming operator is missing", target)
	}
	if c.Typed != target {
		return fmt.Errorf("cannot confirm that %s is off: the typed name is %q; type %s exactly", target, c.Typed, target)
	}
	if age, fresh := beatAge(lastBeat, now); fresh && c.Forced < 2 {
		return fmt.Errorf("cannot confirm that %s is off: it sent a heartbeat %v ago, so it may be on; switch it off and wait %v, or override with --insist --insist", target, age.Round(time.Millisecond), FreshBeat)
	}
	return nil
}

func beatAge(lastBeat, now time.Time) (age time.Duration, fresh bool) {
	if lastBeat.IsZero() {
		return 0, false
	}
	age = max(now.Sub(lastBeat), 0)
	return age, age < FreshBeat
}

// ManualReceipt makes the receipt for an operator's confirmation, if [CheckManual] accepts
// it. Use it when no operation is under way.
func ManualReceipt(spec Spec, c ManualConfirm, lastBeat, now time.Time) (Receipt, error) {
	if err := CheckManual(spec.Target, c, lastBeat, now); err != nil {
		return Receipt{}, err
	}
	return manualReceipt(spec, c, now), nil
}

func manualReceipt(spec Spec, c ManualConfirm, now time.Time) Receipt {
	return Receipt{
		OpID: spec.ID, Action: spec.Action, Target: spec.Target, Boot: spec.Boot,
		Proof: "manual by " + c.Who, Class: Manual, At: now,
	}
}

// CheckManual says whether a person's confirmation would stand now; see the
// function of the same name.
func (o *Operation) CheckManual(now time.Time, c ManualConfirm) error {
	switch {
	case o.spec.Action == On:
		return fmt.Errorf("cannot confirm that %s is off: operation %s is switching it on", o.spec.Target, o.spec.ID)
	case o.receipt != nil:
		return fmt.Errorf("cannot confirm that %s is off: it is already confirmed: %s", o.spec.Target, o.receipt)
	}
	return CheckManual(o.spec.Target, c, o.lastBeat, now)
}

// manual handles an operator's confirmation, which is also accepted after the operation has
// failed.
func (o *Operation) manual(now time.Time, c ManualConfirm) {
	if o.receipt != nil {
		return
	}
	if err := o.CheckManual(now, c); err != nil {
		o.report("refused: %v", err)
		return
	}
	if age, fresh := beatAge(o.lastBeat, now); fresh {
		o.emit(Alarm{Text: fmt.Sprintf("%s insists that %s is off, though it sent a heartbeat %v ago", c.Who, o.spec.Target, age)})
	}
	o.confirmWith(manualReceipt(o.spec, c, now))
}
