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
	Row            *resourceRow // only on the overview
}

type instanceRow struct {
	badge
	Node, Role  string
	Lag         string
	TakesOver   bool
	DataUnknown bool
	Why         string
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
			row := instanceRow{badge{worse(idle, instanceTones[i.State]), string(i.State)}, i.Node, string(i.Role), lagText(i), i.CanTakeOver, i.DataUnknown, i.Why}
			if i.Role == apitypes.Primary {
				primaries = append(primaries, i.Node)
			} else if i.CanTakeOver {
				heirs = append(heirs, i.Node+" (lag: "+row.Lag+")")
			}
			d.Instances = append(d.Instances, row)
		}
		d.Outlook = outlook(st, silent, primaries, heirs, slices.ContainsFunc(db.Instances, func(i apitypes.Instance) bool { return i.DataUnknown }))
		out = append(out, d)
	}
	return out
}

// moveRowsInto gives each database its resource row and returns the other rows, so that the overview lists
// a database once. A member of a group stays with its group.
func moveRowsInto(databases []database, rows []resourceRow) (others []resourceRow) {
	for i, row := range rows {
		if at := slices.IndexFunc(databases, func(d database) bool { return d.Resource == row.primitive }); at >= 0 && row.Depth == 0 {
			databases[at].Row = &rows[i]
		} else {
			others = append(others, row)
		}
	}
	return others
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
func outlook(st *api.Status, silent, primaries, heirs []string, dataUnknown bool) badge {
	if len(primaries) > 1 {
		return badge{}
	} else if len(primaries) == 0 {
		return badge{warning, "There is no primary."}
	}
	primary, heir := primaries[0], strings.Join(heirs, " or ")
	switch against := hindrance(st, silent, primary); {
	case heir == "":
		return badge{warning, "No replica may take over from " + primary + "."}
	case dataUnknown && against != "":
		return badge{warning, heir + " could be promoted, but " + against + "."}
	case dataUnknown:
		return badge{warning, "It is unknown whether " + heir + " has recent enough data to take over from " + primary + "."}
	case against != "":
		return badge{warning, heir + " has recent enough data to take over from " + primary + ", but " + against + "."}
	}
	return badge{good, "If " + primary + " fails now, " + heir + " takes over."}
}

// hindrance is what would keep the cluster from promoting a replica that has the data. Two voters that are both
// up go on by a takeover.
func hindrance(st *api.Status, silent []string, primary string) string {
	voters, left, away := 0, 0, 0
	for _, m := range st.Cluster.Members {
		if voters += truth(m.Voter); m.Voter && m.Name != primary {
			up := m.State == "up" && !slices.Contains(silent, m.Name)
			left, away = left+truth(up), away+truth(!up)
		}
	}
	node := func(is func(api.Node) bool) bool {
		return slices.ContainsFunc(st.Nodes, func(n api.Node) bool { return n.Name == primary && is(n) })
	}
	switch {
	case away > 0 && 2*left <= voters:
		return "the other nodes may lose quorum without " + primary
	case st.Options.Maintenance || node(func(n api.Node) bool { return n.Maintenance }):
		return "maintenance mode prevents the failover"
	case slices.Contains(silent, primary) || node(func(n api.Node) bool { return n.Unclean }):
		return primary + " has to be fenced first"
	case st.Options.Fencing && node(func(n api.Node) bool { return n.Unprotected != "" }):
		return "no node could fence " + primary
	}
	return ""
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
