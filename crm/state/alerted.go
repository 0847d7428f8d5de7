package state

import "maps"

// Alerted says that the events of all entries up to Index were sent to the alert
// recipients.
type Alerted struct {
	Index  uint64     `json:"index"`
	Behind *Positions `json:"behind,omitempty"` // the recipients that have not come so far; a pointer, so that Alerted stays comparable
}

// Regained says that a node was without quorum for some time, and has it again. It changes
// nothing: it is there for the history, which could not be written meanwhile.
type Regained struct {
	Node      string `json:"node"`
	Since     int64  `json:"since"`      // Unix milliseconds
	WithoutMS int64  `json:"without-ms"` // for how long
	Why       string `json:"why,omitempty"`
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

// tellsMore says whether a command has something that only history and alerts use, and that
// needs format 8.
func (c *Command) tellsMore() bool {
	return c.Lost != nil && (c.Lost.Why != "" || c.Lost.Heard != 0) || c.TakeOver != nil && c.TakeOver.Heard != 0 ||
		c.Alerted != nil && c.Alerted.Behind != nil
}

// tellLess leaves that out. The slowest recipient's progress then counts for all, so that no
// alert is lost.
func (c *Command) tellLess() {
	if c.Lost != nil {
		own := *c.Lost
		own.Why, own.Heard = "", 0
		c.Lost = &own
	}
	if c.TakeOver != nil {
		own := *c.TakeOver
		own.Heard = 0
		c.TakeOver = &own
	}
	if c.Alerted != nil {
		own := Alerted{Index: c.Alerted.Index}
		for _, index := range c.Alerted.behind() {
			own.Index = min(own.Index, index)
		}
		c.Alerted = &own
	}
}
