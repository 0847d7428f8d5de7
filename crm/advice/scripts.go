package advice

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// failingScript names a tracked script that a location reads and that does not pass on a node, or is "".
// Removing that location would send clients to a node that does not serve.
func (f *fixer) failingScript(location, node string) string {
	at := slices.IndexFunc(f.in.Config.Constraints, func(c policy.Constraint) bool { return c.Location != nil && c.ID() == location })
	status := (&imagined{Input: f.in}).state(node)
	if at < 0 || status == nil {
		return ""
	}
	tops := f.in.Config.Tops()
	for _, name := range policy.TestedAttributes(f.in.Config.Constraints[at].Location.Rules...) {
		if value, _ := static.Value(status.Attributes, name); value == check.Passes || tops[name] == nil {
			continue
		}
		for _, r := range static.Primitives(*tops[name]) {
			if _, tracked := track.Of(&r); tracked && r.ID == name {
				return name
			}
		}
	}
	return ""
}

func (w *imagined) pass(script, node string) {
	if s := w.state(node); s != nil {
		s.Attributes = first(strongest(script, check.Passes), static.Without(s.Attributes, script))
	}
}
