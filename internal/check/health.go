package check

import "fmt"

// Health is the verdict on a service by one check.
type Health struct {
	Good bool
	Run  int    // answers in a row that contradict the verdict
	Why  string // why it failed; "" while it is good
}

// After returns the health after one more answer.
//
// Invariant: the verdict changes only after FailAfter or PassAfter contradicting answers in a
// row. A check that could not be made is no answer.
func (h Health) After(a Answer, c Check) Health {
	if a.Unable {
		return h
	}
	if a.OK == h.Good {
		h.Run = 0
		return h
	}
	h.Run++
	switch {
	case a.OK && h.Run >= c.PassAfter:
		return Health{Good: true}
	case !a.OK && h.Run >= c.FailAfter && h.Run > 1:
		return Health{Why: fmt.Sprintf("%s (%d in a row)", a, h.Run)}
	case !a.OK && h.Run >= c.FailAfter:
		return Health{Why: a.String()}
	}
	return h
}
