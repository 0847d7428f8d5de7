package state

import "maps"

// Alerted says that the events of all entries up to Index were sent to the alert
// recipients.
type Alerted struct {
	Index  uint64     `json:"index"`
	Behind *Positions `json:"behind,omitempty"` // the recipients that have not come so far; a pointer, so that Alerted stays comparable
}

// Positions say for recipients of alerts up to which index events were sent.
type Positions map[string]uint64

func (a *Alerted) behind() Positions {
	if a.Behind == nil {
		return nil
	}
	return *a.Behind
}

// AlertedFor is the index up to which events were sent to a recipient of alerts.
func (s *State) AlertedFor(recipient string) uint64 {
	if index, behind := s.AlertsBehind[recipient]; behind {
		return index
	}
	return s.Alerted
}

// alerted ignores a late note of an earlier leader.
func (t *transition) alerted(a *Alerted) *Refusal {
	if index := min(a.Index, t.s.Index); index >= t.s.Alerted {
		t.s.Alerted, t.s.AlertsBehind = index, maps.Clone(a.behind())
	}
	return nil
}

// takeSlowest lets the progress of the slowest recipient count for all, so that no alert is lost.
func (a *Alerted) takeSlowest() {
	for _, index := range a.behind() {
		a.Index = min(a.Index, index)
	}
	a.Behind = nil
}
