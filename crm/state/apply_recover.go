package state

import "github.com/holdfast-ha/holdfast/fencing"

// Recovered says that one node goes on alone after the majority was lost: an operator has
// confirmed that all others are off.
type Recovered struct {
	Node     string            `json:"node"`
	Receipts []fencing.Receipt `json:"receipts"` // one for each other node
	Account  string            `json:"account"`  // what the others may have known, for the audit log
}

// recovered marks the other nodes as down, as if each had been fenced.
func (t *transition) recovered(r *Recovered) *Refusal {
	for i := range r.Receipts {
		if t.s.Nodes[r.Receipts[i].Target] == nil {
			continue // it was admitted, and never joined
		}
		if refused := t.takeOver(&TakeOver{Reason: "the cluster was recovered on " + r.Node, Receipt: r.Receipts[i]}); refused != nil {
			return refused
		}
	}
	t.audit("the cluster was recovered on %s without its majority: %s", r.Node, r.Account)
	return nil
}
