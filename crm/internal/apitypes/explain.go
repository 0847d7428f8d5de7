package apitypes

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Explanation says why a resource is where it is, and why it is not elsewhere.
type Explanation struct {
	*policy.Explanation
	Fixes    map[string][]string `json:"fixes"` // by node: what would let it run there; "": at all
	Settings []ManualRule        `json:"manual-rules,omitempty"`
	Caveats  []string            `json:"caveats,omitempty"` // why what is decided may not be so, or not happen yet
}

// Text is the explanation for people.
func (x *Explanation) Text() string {
	var b strings.Builder
	for _, text := range x.Caveats {
		b.WriteString(plain.OneLine(text) + "\n\n")
	}
	if err := render.Explanation(&b, x.Explanation, x.Fixes); err != nil {
		return err.Error() // writing to memory does not fail
	}
	return b.String()
}
