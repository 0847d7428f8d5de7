package health

import (
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// whose returns the author and time of one setting of a node or a resource. The settings of
// an object share one author in the state, that of the last change of any of them, so the
// remarks about what people asked for are looked at first. Where they say nothing, and the
// last change may have been about another setting, the author is not known: nobody is named
// wrongly.
func whose(audit []state.AuditRecord, object, setting string, alone bool, by string, at int64) (string, time.Time) {
	for i := len(audit) - 1; i >= 0; i-- {
		said, found := strings.CutPrefix(audit[i].What, object+": ")
		if !found {
			continue
		}
		for part := range strings.SplitSeq(said, ", ") {
			if strings.HasPrefix(part, setting) {
				return audit[i].By, lookup.Time(audit[i].At)
			}
		}
		alone = false // the last change was about another one
	}
	if alone {
		return by, lookup.Time(at)
	}
	return "", time.Time{}
}
