package protocol

// Outcome is the state of a site's own work in a switchover. A releasing site demotes its databases. A standby site
// replays the WAL that the other site has released.
type Outcome int

// The outcomes.
const (
	Pending Outcome = iota
	Done
	Failed
	Abandoned // a releasing site has stopped its resources for a takeover by the other site
)

// Next returns the record that a site should write, which is its present one if there is nothing to do.
func Next(me, other Site, work Outcome) Record {
	switch me.Role {
	case Primary:
		return nextAsPrimary(me, other)
	case Standby:
		return nextAsStandby(me, other, work)
	}
	switch {
	case me.Role == Released && other.Declined && other.Epoch == me.Epoch+1:
		return Record{Role: Primary, Epoch: other.Epoch + 1}
	case Undecided(me, other):
	case outranks(other, me):
		return Record{Role: Standby, Epoch: other.Epoch}
	case other.Role != Standby || other.Writable():
	case me.Role == Unconfirmed && (me.Behind || other.Starting): // its machines may have been restored from a backup
	case me.Role == Releasing && work == Abandoned:
		return Record{Role: Standby, Epoch: me.Epoch}
	case me.Role == Unconfirmed, me.Role == Releasing && work == Failed:
		return Record{Role: Primary, Epoch: me.Epoch, Forced: me.Forced && other.Epoch < me.Epoch}
	case me.Role == Releasing && work == Done:
		return Record{Role: Released, Epoch: me.Epoch}
	}
	return me.Record
}

func nextAsPrimary(me, other Site) Record {
	switch {
	case other.Role == Standby && other.Epoch >= me.Epoch:
		return Record{Role: Primary, Epoch: other.Epoch}
	case me.Forced && other.Role != Primary && other.Epoch >= me.Epoch: // the other site was off, so this takeover is the later one
		return Record{Role: Primary, Epoch: other.Epoch + 1, Forced: true}
	case other.Forced && outranks(other, me), other.Role == Primary && succeeds(other, me): // any other claim is a manual grant
		return Record{Role: Standby, Epoch: other.Epoch}
	}
	return me.Record
}

func nextAsStandby(me, other Site, work Outcome) Record {
	switch {
	case other.Epoch < me.Epoch, me.Epoch == 0 && other.Role != Primary:
	case other.Role != Released:
		return Record{Role: Standby, Epoch: other.Epoch}
	case work == Done && me.Drill == "":
		return Record{Role: Primary, Epoch: other.Epoch + 1}
	case (work == Failed || me.Drill != "") && !other.Declined:
		return Record{Role: Released, Epoch: other.Epoch + 1, Declined: true}
	}
	return me.Record
}

// outranks reports whether a knows of a later holder than b does. The names break a tie between two claims.
func outranks(a, b Site) bool {
	return a.Epoch > b.Epoch || a.Epoch == b.Epoch && a.Role != Standby && a.Name < b.Name
}

// succeeds reports whether a holds the ticket in a later epoch to which b has agreed. If b still claims the ticket,
// its log has gone back in time.
func succeeds(a, b Site) bool { return a.Agreed && !a.Forced && a.Epoch > b.Epoch }

// Undecided reports whether only an operator can tell if an unconfirmed site is to resume.
func Undecided(me, other Site) bool {
	switch {
	case me.Role != Unconfirmed || succeeds(other, me):
		return false
	case other.Epoch == 0: // it may have lost its log
		return true
	case other.Role == Standby: // it knows more than this site
		return other.Epoch > me.Epoch || me.Behind && !me.Starting
	case other.Role == Unconfirmed: // both have taken over without knowing of each other
		return me.Forced == other.Forced
	}
	return other.Role == Primary && !other.Forced // its ticket was granted manually
}

// Release begins a switchover. It is possible only if both sites agree that this one is the primary site.
func Release(me, other Site) (next Record, possible bool) {
	return Record{Role: Releasing, Epoch: me.Epoch}, me.Role == Primary && other.Role == Standby && other.Epoch == me.Epoch
}

// TakeOver acquires the ticket on an operator's order. other is the zero value if that site was confirmed to be off.
// The epoch grows by two, because the other site may have accepted a switchover that this one has not heard of.
func TakeOver(me, other Site) (next Record, possible bool) {
	holds := other.Writable() || other.Role == Primary || other.Role == Releasing || other.Role == Unconfirmed && !Undecided(other, me)
	return Record{Role: Primary, Epoch: max(me.Epoch, other.Epoch) + 2, Forced: true}, !holds
}
