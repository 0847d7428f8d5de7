package configure

import (
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// idsIn lists the names of a resource, of its members, and of their templates.
func idsIn(r policy.Resource) []string {
	ids := []string{r.ID}
	if r.Template != "" {
		ids = append(ids, r.Template)
	}
	for _, child := range r.Children {
		ids = append(ids, idsIn(child)...)
	}
	return ids
}

// constraintsOn names the constraints on the top-level resource that contains name.
func constraintsOn(c *policy.Config, name string) ([]string, error) {
	i := slices.IndexFunc(c.Resources, func(r policy.Resource) bool { return slices.Contains(idsIn(r), name) })
	if i < 0 {
		return nil, exit.Errorf(exit.NoSuchObject, "there is no resource %s", name)
	}
	family := idsIn(c.Resources[i])
	related := func(id string) bool { return slices.Contains(family, id) }
	for _, t := range c.Tags {
		if slices.ContainsFunc(t.Members, related) {
			family = append(family, t.ID)
		}
	}
	var out []string
	for _, k := range c.Constraints {
		if slices.ContainsFunc(model.Named(k), related) || k.Location != nil && patternMatches(k.Location.Pattern, family[0]) {
			out = append(out, k.ID())
		}
	}
	return out, nil
}

func patternMatches(pattern, id string) bool {
	pattern, inverted := strings.CutPrefix(pattern, "!")
	compiled, err := regexp.CompilePOSIX(pattern)
	return pattern != "" && err == nil && compiled.MatchString(id) != inverted
}
