package dbcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// ReplicationLines has an item for each database that runs: a headline, and a table of its instances.
func ReplicationLines(st *api.Status) (out []string) {
	if len(st.Databases) == 0 { // an older daemon has only the headlines
		return lists.Strings(st.Replication)
	}
	for _, d := range st.Databases {
		if !slices.ContainsFunc(d.Instances, func(i apitypes.Instance) bool { return i.State != apitypes.InstanceStopped }) {
			continue
		}
		item := headline(st, d) + instanceTable(d.Instances)
		for _, k := range d.Kept {
			item += fmt.Sprintf("\n    discarded writes are kept on %s in %s", k.Node, k.Path)
		}
		out = append(out, item)
	}
	return out
}

func headline(st *api.Status, d apitypes.Database) string {
	if at := slices.IndexFunc(st.Replication, func(r api.Replication) bool { return r.Resource == d.Resource }); at >= 0 {
		return st.Replication[at].String()
	}
	var primaries []string
	for _, i := range d.Instances {
		if i.Role == apitypes.Primary {
			primaries = append(primaries, i.Node)
		}
	}
	if len(primaries) == 0 && st.Sites != nil {
		return d.Resource + ": no primary at this site"
	}
	if len(primaries) == 0 {
		return d.Resource + ": no primary"
	}
	return d.Resource + ": primary on " + strings.Join(primaries, ", ")
}

// instanceTable begins each of its lines with a line break. The nodes without an instance share the last one.
func instanceTable(instances []apitypes.Instance) string {
	var table, out strings.Builder
	var stopped []string
	w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "NODE\tROLE\tSTATE\tLAG\tCAN TAKE OVER")
	for _, i := range instances {
		switch {
		case i.State == apitypes.InstanceStopped:
			stopped = append(stopped, i.Node)
		case i.Role == apitypes.Primary || i.Role == "":
			fmt.Fprintf(w, "%s\t%s\t%s\t\t\n", i.Node, cmp.Or(i.Role, "-"), i.State)
		case i.DataUnknown:
			fmt.Fprintf(w, "%s\t%s\t%s\t?\tunknown\n", i.Node, i.Role, i.State)
		case i.CanTakeOver:
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\tyes\n", i.Node, i.Role, i.State, cmp.Or(i.Lag.String(), "?"))
		default:
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\tno: %s\n", i.Node, i.Role, i.State, cmp.Or(i.Lag.String(), "?"), i.Why)
		}
	}
	_ = w.Flush() // a builder takes everything
	for line := range strings.Lines(table.String()) {
		out.WriteString("\n    " + strings.TrimRight(line, " \n"))
	}
	if len(stopped) > 0 {
		out.WriteString("\n    stopped on " + plain.Few(stopped, 8))
	}
	return out.String()
}

// AddressesOf collects the addresses of resources by their names.
func AddressesOf(list []api.Resource, into map[string]string) map[string]string {
	for _, r := range list {
		if r.Address != "" {
			into[r.ID] = r.Address
		}
		AddressesOf(r.Children, into)
	}
	return into
}
