package dashboard

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// database is the table of one replicated database.
type database struct {
	Resource, Kind string
	Outlook        badge // what would happen if its primary failed now
	Instances      []instanceRow
}

type instanceRow struct {
	badge
	Node, Role string
	Lag        string
	TakesOver  bool
	Why        string
}

var instanceTones = map[apitypes.InstanceState]tone{
	apitypes.InstanceRunning: good, apitypes.InstanceStreaming: good, apitypes.InstanceChanging: busy,
	apitypes.InstanceDetached: warning, apitypes.InstanceNotReady: warning, apitypes.InstanceStopped: idle,
	apitypes.InstanceStalled: bad, apitypes.InstanceFailed: bad, apitypes.InstanceUnknown: bad,
}

// databasesOf counts on no instance whose node is silent, although the cluster still does.
func databasesOf(st *api.Status, silent []string) (out []database) {
	for _, db := range st.Databases {
		d := database{Resource: db.Resource, Kind: db.Kind}
		var primaries, heirs []string
		for _, i := range db.Instances {
			if slices.Contains(silent, i.Node) && i.Role != "" {
				i.State, i.CanTakeOver, i.Lag = apitypes.InstanceUnknown, false, nil
			}
			row := instanceRow{badge{worse(idle, instanceTones[i.State]), string(i.State)}, i.Node, string(i.Role), lagText(i), i.CanTakeOver, i.Why}
			if i.Role == apitypes.Primary {
				primaries = append(primaries, i.Node)
			} else if i.CanTakeOver {
				heirs = append(heirs, i.Node+" (lag: "+row.Lag+")")
			}
			d.Instances = append(d.Instances, row)
		}
		d.Outlook = outlook(primaries, heirs)
		out = append(out, d)
	}
	return out
}

func lagText(i apitypes.Instance) string {
	switch {
	case i.Role == apitypes.Primary || i.Role == "":
		return ""
	case i.Lag == nil:
		return "not known"
	case i.Lag.Bytes == 0:
		return "0 B"
	}
	return i.Lag.String()
}

// outlook is empty where several primaries need no successor.
func outlook(primaries, heirs []string) badge {
	switch {
	case len(primaries) > 1:
		return badge{}
	case len(primaries) == 0:
		return badge{warning, "There is no primary."}
	case len(heirs) == 0:
		return badge{warning, "If " + primaries[0] + " fails now, no replica may take over."}
	case len(heirs) == 1:
		return badge{good, "If " + primaries[0] + " fails now, " + heirs[0] + " takes over."}
	}
	return badge{good, "If " + primaries[0] + " fails now, one of these takes over: " + strings.Join(heirs, ", ") + "."}
}

// rolesOf has the role of each instance of a database, by primitive and node.
func rolesOf(st *api.Status) map[instance]string {
	roles := map[instance]string{}
	for _, db := range st.Databases {
		for _, i := range db.Instances {
			roles[instance{db.Resource, i.Node}] = string(i.Role)
		}
	}
	return roles
}
