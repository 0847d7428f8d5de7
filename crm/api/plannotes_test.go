package api

import (
	"maps"
	"strings"
	"testing"
)

func TestAPlanKnowsARename(t *testing.T) {
	for name, story := range map[string]struct {
		edits []string
		want  map[string]string
	}{
		"only the name":      {[]string{`"app"`, `"shop"`}, map[string]string{"app": "shop"}},
		"another command":    {[]string{`"app"`, `"shop"`, "/bin/app", "/bin/shop"}, nil},
		"it may run nowhere": {[]string{`"app"`, `"shop"`, "clone {}", "avoids = [n1, n2]"}, nil},
	} {
		_, c, text := withBalancer(t, twoServers)
		plan, err := c.Plan(t.Context(), document(strings.NewReplacer(story.edits...).Replace(text)))
		if err != nil || !maps.Equal(plan.Renamed, story.want) {
			t.Errorf("%s: %+v, %v", name, plan, err)
		}
	}
}
