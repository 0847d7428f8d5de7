package fleethealth

import (
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// deliveryTexts have the object and the cause.
var deliveryTexts = map[finding.Code]string{
	fault.FileNotPlaced:    "%s: %s is not in place: %s",
	fault.FileChanged:      "%s: %s was %s; see 'crm file diff %[2]s'",
	fault.ThenFailed:       "%s: the 'then' command of %s has not succeeded: %s",
	fault.SecretNotCarried: "%s: the secret %s is out of date: %s",
}

// Deliveries finds the files and secrets that members do not have as they should.
func Deliveries(b *report.Builder) {
	for _, name := range mapkeys.Sorted(b.State.Nodes) {
		if n := b.State.Nodes[name]; n.Phase == state.PhaseMember {
			for _, f := range n.Receipt.Faults {
				if text, known := deliveryTexts[f.Code]; known {
					b.Warn(f.Code, text, name, f.Object, f.Text).On(name)
				}
			}
		}
	}
}
