package advice

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// awaitAgent is the advice on a location that reads an attribute which an agent keeps; without text for any other.
// Such a location keeps clients from a node that does not serve, so nobody is told to remove it.
func (f *fixer) awaitAgent(r policy.Reason, node string) Change {
	at := slices.IndexFunc(f.in.Config.Constraints, func(c policy.Constraint) bool { return c.Location != nil && c.ID() == r.Object })
	if at < 0 {
		return Change{}
	}
	for _, attribute := range policy.TestedAttributes(f.in.Config.Constraints[at].Location.Rules...) {
		keeper := keeperOf(f.in.Config, attribute)
		if keeper == "" {
			continue
		}
		verb := "sets"
		if status := (&imagined{Input: f.in}).state(node); status != nil {
			if _, has := static.Value(status.Attributes, attribute); has {
				verb = "changes"
			}
		}
		return Change{
			Text: fmt.Sprintf("wait until the agent of %s %s %s on %s; location %s depends on that attribute", keeper, verb, attribute, node, r.Object),
			do:   func(w *imagined) { w.remove(r.Object) }, // the good value is not known, only that the location then objects no more
		}
	}
	return Change{}
}

// keeperOf names the primitive whose agent keeps a node attribute, or is "". That of a promotable clone names
// its attributes after the resource, and a ping has a parameter for the name.
func keeperOf(c *policy.Config, attribute string) string {
	view := static.Read(c)
	for _, top := range c.Resources {
		promotable := view.Promotable(&top)
		for _, r := range static.Primitives(top) {
			switch {
			case r.Type == "ping":
				if name, _ := static.Value(r.Params, "name"); attribute == cmp.Or(name, "pingd") {
					return r.ID
				}
			case promotable || trait.Database.Of(&r):
				if attribute == "master-"+r.ID || strings.HasPrefix(attribute, r.ID+"-") || strings.HasPrefix(attribute, r.ID+"_") {
					return r.ID
				}
			}
		}
	}
	return ""
}
