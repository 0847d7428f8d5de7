package replaced

import (
	"maps"
	"regexp"
	"slices"
)

// Argument returns advice for a word or flag that crmsh takes behind a command such as
// "crm status", or "".
func Argument(command, word string) string {
	all := Arguments()[command]
	for _, pattern := range slices.Sorted(maps.Keys(all)) {
		if regexp.MustCompile(`^(?:` + pattern + `)$`).MatchString(word) {
			return all[pattern]
		}
	}
	return ""
}

// Arguments maps commands to patterns of such words, and these to their advice.
func Arguments() map[string]map[string]string {
	const (
		force    = "use -F"
		each     = "name each node; for the whole cluster: crm maintenance on"
		selected = "name the objects; to find them: crm configure show"
		selector = `changed|(type|tag|related):.*`
		status   = "only configurations are kept; for the events of that time: crm history transitions"
	)
	return map[string]map[string]string{
		"crm": {
			`-D|--display`: "use --no-color, or crm options output",
			`-d|--debug`:   "for what the daemons do: crm history logs",
			`-H|--history`: "an archive of crm report holds plain text files",
			`-n|--no`:      "without -y, a script never answers yes",
		},
		"crm cluster init": {
			`-n`:              "the name of the cluster is an argument: crm cluster init NAME",
			`-N|--nodes?`:     "each node joins by itself: crm cluster token, then crm cluster join there",
			`-i|-I|-u|-M`:     "give one --address for each network",
			`-s|-S|--sbd.*`:   "afterwards: crm sbd create, and a fence block of type sbd",
			`-A|--admin-ip`:   "afterwards: crm configure primitive admin-ip vip ip=ADDRESS",
			`--q(netd|dev).*`: "a witness takes the place of qdevice: crm witness join",
		},
		"crm cluster join":     {`-c|--cluster-node`: "a token takes the place of ssh: crm cluster token on a member prints the command"},
		"crm cluster remove":   {`-c|--cluster-node`: "the node is an argument: crm cluster remove NODE"},
		"crm configure commit": {`force`: force, `replace`: "changes are merged; to drop all others: crm configure load replace FILE"},
		"crm configure edit":   {`xml`: "the editor shows HCL; XML can be loaded: crm configure load update FILE", selector: selected},
		"crm configure erase":  {`nodes`: "for a node's block: crm configure delete NODE; for the member: crm cluster remove NODE"},
		"crm configure filter": {`xml`: "the filter gets HCL", selector: selected},
		"crm configure load":   {`(https?|ftp)://.*`: "fetch it yourself, and pass it on standard input: crm configure load update -"},
		"crm configure save":   {`.*`: "for XML or some objects, redirect the output of crm configure show"},
		"crm history diff":     {`status|html`: status},
		"crm history events":   {`[^-].*`: "for the daemons' logs: crm history logs NODE; for a node's events: crm history node NODE"},
		"crm history show":     {`status`: status},
		"crm history transition": {
			`showdot|nograph|scores|actions|utilization|tags|v+`: "actions and reasons are always shown; for today's scores: crm resource scores",
			`save`:    "to keep a case: crm report",
			`.*pe-.*`: "for a file of Pacemaker: crm simulate --cib FILE",
		},
		"crm maintenance":      {`action`: "crm resource debug ACTION NAME"},
		"crm node maintenance": {`--all`: each},
		"crm node online":      {`--all`: "name each node; to list them: crm node status"},
		"crm node ready":       {`--all`: each},
		"crm node standby":     {`--all`: "to stop everything: crm configure property stop-all-resources=true"},
		"crm report":           {`-[ulELeMSDZAVsvdQ]`: "it needs no user, log file or editor, and always masks secrets: crm report --help"},
		"crm resource ban":     {`force`: force},
		"crm resource cleanup": {`force`: "to have the resource probed again, use --probe"},
		"crm resource move":    {`force`: force},
		"crm status": {
			`xml|html`:      "for programs: crm status -o json",
			`timing|detail`: "crm status full, and for the times: crm history",
			`tickets`:       "this version has no tickets",
		},
	}
}
