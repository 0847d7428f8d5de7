package protocol

// Outcome is the state of a site's own work in a switchover. A releasing site demotes its databases. A standby site
// replays the WAL that the other site has released.
type Outcome int

// The outcomes.
const (
	Pending Outcome = iota
	Done
	Failed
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
	case other.Role != Standby || other.Promoted:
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
	case other.Forced && outranks(other, me): // any other claim is a manual grant, as in a drill
		return Record{Role: Standby, Epoch: other.Epoch}
	}
	return me.Record
}

func nextAsStandby(me, other Site, work Outcome) Record {
	switch {
	case other.Epoch < me.Epoch, me.Epoch == 0 && other.Role != Primary:
	case other.Role != Released:
		return Record{Role: Standby, Epoch: other.Epoch}
	case work == Done:
		return Record{Role: Primary, Epoch: other.Epoch + 1}
	case work == Failed && !other.Declined:
		return Record{Role: Released, Epoch: other.Epoch + 1, Declined: true}
	}
	return me.Record
}

// outranks reports whether a knows of a later holder than b does. The names break a tie between two claims.
func outranks(a, b Site) bool {
	return a.Epoch > b.Epoch || a.Epoch == b.Epoch && a.Role != Standby && a.Name < b.Name
}

// Undecided reports whether only an operator can tell if an unconfirmed site has the current data: both sites
// took over without knowing of each other, the other site may have lost its log, or its ticket was granted manually.
func Undecided(me, other Site) bool {
	manual := other.Role == Primary && !other.Forced || other.Role == Standby && other.Epoch > me.Epoch
	return me.Role == Unconfirmed && (other.Epoch == 0 || other.Role == Unconfirmed && me.Forced == other.Forced || manual)
}

// Release begins a switchover. It is possible only if both sites agree that this one is the primary site.
func Release(me, other Site) (next Record, possible bool) {
	return Record{Role: Releasing, Epoch: me.Epoch}, me.Role == Primary && other.Role == Standby && other.Epoch == me.Epoch
}

// TakeOver acquires the ticket on an operator's order. other is the zero value if that site was confirmed to be off.
// The epoch grows by two, because the other site may have accepted a switchover that this one has not heard of.
func TakeOver(me, other Site) (next Record, possible bool) {
	holds := other.Promoted || other.Role == Primary || other.Role == Releasing || other.Role == Unconfirmed && !Undecided(other, me)
	return Record{Role: Primary, Epoch: max(me.Epoch, other.Epoch) + 2, Forced: true}, !holds
}
