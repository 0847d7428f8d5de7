package sitecmd

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// SiteLines has a line for each site, and one for each database that is replicated between them.
func SiteLines(s *apitypes.Sites) []string {
	if s == nil {
		return nil
	}
	other, current := siteRole(s.Other), []apitypes.SiteReport{s.Local}
	switch {
	case s.Error == "":
		current = append(current, s.Other)
	case s.Heard.IsZero():
		other = "unreachable"
	default:
		other = fmt.Sprintf("unreachable; it was %s at %s", s.Other.Role, console.Stamp(s.Heard))
	}
	lines := []string{"site " + s.Local.Name + " (this site): " + siteRole(s.Local), "site " + s.Other.Name + ": " + other}
	for _, name := range mapkeys.Sorted(s.Local.Databases) {
		var primaries, positions []string
		for _, site := range current {
			db := site.Databases[name]
			if node := db.Primary().Node; node != "" && site.Drill != "" {
				primaries = append(primaries, fmt.Sprintf("drill primary on %s at site %s", node, site.Name))
			} else if node != "" {
				primaries = append(primaries, fmt.Sprintf("primary on %s at site %s, standby lag %s", node, site.Name, cmp.Or(s.Lag(name).String(), "unknown (not streaming)")))
			} else if at, known := db.Newest(); known {
				positions = append(positions, fmt.Sprintf("site %s is at %s", site.Name, at))
			}
		}
		if primaries == nil {
			primaries = append([]string{"no known primary"}, positions...)
		}
		lines = append(lines, name+": "+strings.Join(primaries, "; "))
	}
	return lines
}

func siteRole(site apitypes.SiteReport) string {
	text := fmt.Sprintf("%s, epoch %d", site.Role, site.Epoch)
	if site.Drill != "" {
		text += ", drill " + string(site.Drill)
	}
	return text
}
