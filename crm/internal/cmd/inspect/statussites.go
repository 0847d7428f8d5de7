package inspect

import (
	"cmp"
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// SiteLines has a line for each site, and one for each database that is replicated between them.
func SiteLines(s *apitypes.Sites) []string {
	if s == nil {
		return nil
	}
	other, current := fmt.Sprintf("%s, epoch %d", s.Other.Role, s.Other.Epoch), []apitypes.SiteReport{s.Local}
	switch {
	case s.Error == "":
		current = append(current, s.Other)
	case s.Heard.IsZero():
		other = "unreachable"
	default:
		other = fmt.Sprintf("unreachable; it was %s at %s", s.Other.Role, console.Stamp(s.Heard))
	}
	lines := []string{fmt.Sprintf("site %s (this site): %s, epoch %d", s.Local.Name, s.Local.Role, s.Local.Epoch), "site " + s.Other.Name + ": " + other}
	for _, name := range mapkeys.Sorted(s.Local.Databases) {
		text := "no known primary"
		for _, site := range current {
			if node := site.Databases[name].Primary().Node; node != "" {
				text = fmt.Sprintf("primary on %s at site %s, standby lag %s", node, site.Name, cmp.Or(s.Lag(name).String(), "unknown (not streaming)"))
			}
		}
		lines = append(lines, name+": "+text)
	}
	return lines
}
