// Package replaced maps unsupported commands of the Pacemaker tools crmsh and pcs to their Holdfast
// replacements. Error messages use it instead of a spelling suggestion, which could name a command with the
// opposite effect.
package replaced

import (
	"maps"
	"regexp"
	"slices"
)

// By returns advice for a word typed below a command such as "crm node", or "".
func By(command, word string) string { return Words()[command+" "+word] }

// Words maps each such command to its advice.
func Words() map[string]string {
	return map[string]string{
		"crm assist":                      "write a template or a colocation yourself: crm configure rsc_template, crm configure colocation",
		"crm cib cibstatus":               "to simulate a node failure: crm plan --if node-fail=NODE",
		"crm cib import":                  "begin with crm cib new NAME, then load the file into it: crm -c NAME configure load replace FILE",
		"crm cibstatus":                   "to simulate a node failure: crm plan --if node-fail=NODE",
		"crm cluster crash_test":          "use crm fence test NODE, or simulate failures in a lab: crm lab",
		"crm cluster disable":             "on each node: systemctl disable holdfast",
		"crm cluster enable":              "on each node: systemctl enable holdfast",
		"crm cluster geo_init":            "booth is not supported: move tickets manually with 'crm ticket'",
		"crm cluster geo_init_arbitrator": "booth is not supported: move tickets manually with 'crm ticket'",
		"crm cluster geo_join":            "booth is not supported: move tickets manually with 'crm ticket'",
		"crm cluster health":              "crm doctor",
		"crm cluster rename":              "a cluster cannot be renamed; create a new cluster and use crm cluster backup and crm cluster restore",
		"crm cluster restart":             "on each node in turn: systemctl restart holdfast",
		"crm cluster start":               "on each node: systemctl start holdfast",
		"crm cluster wait_for_startup":    "systemctl start holdfast already waits for the daemon; to check for quorum: crm cluster status",
		"crm configure cib":               "crm cib",
		"crm configure cibstatus":         "to simulate a node failure: crm plan --if node-fail=NODE",
		"crm configure default-timeouts":  "to show an agent's recommended timeouts: crm ra info AGENT",
		"crm configure graph":             "to list the planned actions in order: crm configure plan",
		"crm configure ptest":             "crm configure plan",
		"crm configure rsctest":           "crm resource debug",
		"crm configure schema":            "the configuration has no schema versions",
		"crm configure simulate":          "crm configure plan",
		"crm configure template":          "to start from an example: crm new",
		"crm configure upgrade":           "the configuration has no schema versions",
		"crm configure user":              "crm configure acl_target",
		"crm configure validate-all":      "crm configure verify",
		"crm configure xml":               "save the XML in a file, then run: crm configure load update FILE",
		"crm corosync":                    "Holdfast does not use Corosync; to show links and votes: crm cluster status",
		"crm history detail":              "events always include their reasons; for more detail: crm history logs",
		"crm history exclude":             "use grep on the output of crm history logs",
		"crm history graph":               "to list the actions of a transition in order: crm history transition",
		"crm history info":                "use crm history transitions or crm history versions",
		"crm history limit":               "specify the period with each command: crm history transitions --since TIME --until TIME",
		"crm history refresh":             "the history does not need refreshing; to show it: crm history",
		"crm history session":             "to save the data of an incident: crm report",
		"crm history setnodes":            "name the nodes in the command: crm history logs NODE",
		"crm history source":              "only this cluster's history can be shown; to read an archive from crm report, unpack it and open its text files",
		"crm history timeframe":           "specify the period with each command: crm history transitions --since TIME --until TIME",
		"crm lb add":                      "add a server block to the virtual server: crm configure edit NAME",
		"crm lb delete":                   "drain the server, then remove its block: crm configure edit NAME",
		"crm lb disable":                  "crm lb drain NAME SERVER",
		"crm lb enable":                   "crm lb ready NAME SERVER",
		"crm lb remove":                   "drain the server, then remove its block: crm configure edit NAME",
		"crm node clearstate":             "if you have verified that the node is off: crm node confirm-off NODE",
		"crm node delete":                 "to remove a node permanently: crm cluster remove NODE",
		"crm node drain":                  "to move all resources off a node: crm node standby NODE",
		"crm node offline":                "to move all resources off a node: crm node standby NODE",
		"crm node remove":                 "to remove a node permanently: crm cluster remove NODE",
		"crm node server":                 "for the addresses of the nodes: crm cluster status",
		"crm node unstandby":              "crm node online NODE",
		"crm options add-quotes":          "use your shell's normal quoting for values",
		"crm options check-frequency":     "every change is checked; to check again: crm configure verify",
		"crm options check-mode":          "errors block a change and warnings do not; if an error can be overridden with -F, its message says so",
		"crm options colorscheme":         "colours can only be turned on or off: crm options output",
		"crm options manage-children":     "group members keep their own settings; crm resource start lists the members that stay stopped",
		"crm options skill-level":         "there are no skill levels: roles decide who may use which command",
		"crm options sort-elements":       "the configuration keeps the order in which it was written",
		"crm options user":                "run the command as root, for example with sudo",
		"crm ra providers":                "providers are shown as part of each agent's name: crm ra list",
		"crm ra validate":                 "define the resource in a file, then run: crm validate FILE",
		"crm resource create":             "crm configure primitive NAME AGENT",
		"crm resource delete":             "to remove a resource from the configuration: crm configure delete NAME",
		"crm resource disable":            "crm resource stop NAME",
		"crm resource enable":             "crm resource start NAME",
		"crm resource operations":         "to list past operations and failures: crm history resource NAME",
		"crm resource remove":             "to remove a resource from the configuration: crm configure delete NAME",
		"crm resource reprobe":            "crm resource cleanup --probe",
		"crm resource secret":             "to refer to a secret on the nodes: crm resource param NAME set PARAMETER secret:SECRET",
		"crm script":                      "to start from an example: crm new",
		"crm site ticket":                 "crm ticket",
		"crm stonith":                     "crm fence",
		"crm template":                    "to start from an example: crm new",
		"crm verify":                      "crm configure verify",
	}
}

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
		each     = "specify each node by name; to put the whole cluster into maintenance: crm maintenance on"
		selected = "specify the objects by name; to list them: crm configure show"
		selector = `changed|(type|tag|related):.*`
		status   = "past cluster status is not stored, only configurations; to see past events: crm history transitions"
	)
	return map[string]map[string]string{
		"crm": {
			`-D|--display`: "use --no-color, or crm options output",
			`-d|--debug`:   "to see the daemon logs: crm history logs",
			`-H|--history`: "to read an archive from crm report, unpack it and open its text files",
			`-n|--no`:      "in a script, confirmation prompts are already declined unless -y is given",
		},
		"crm cluster init": {
			`-n`:              "pass the cluster name as an argument: crm cluster init NAME",
			`-N|--nodes?`:     "add each node separately: run crm cluster token here, then crm cluster join on the new node",
			`-i|-I|-u|-M`:     "give one --address for each network",
			`-s|-S|--sbd.*`:   "after creating the cluster, run crm sbd create and add a fence block of type sbd",
			`-A|--admin-ip`:   "after creating the cluster, run: crm configure primitive admin-ip vip ip=ADDRESS",
			`--q(netd|dev).*`: "a witness takes the place of qdevice: crm witness join",
		},
		"crm cluster join":     {`-c|--cluster-node`: "nodes join with a token instead of ssh: run crm cluster token on a member to get the join command"},
		"crm cluster remove":   {`-c|--cluster-node`: "pass the node name as an argument: crm cluster remove NODE"},
		"crm configure commit": {`force`: force, `replace`: "concurrent changes are merged; to overwrite them: crm configure load replace FILE"},
		"crm configure edit":   {`xml`: "the editor shows HCL; XML can be loaded: crm configure load update FILE", selector: selected},
		"crm configure erase":  {`nodes`: "to delete a node's settings: crm configure delete NODE; to remove the node itself: crm cluster remove NODE"},
		"crm configure filter": {`xml`: "the filter gets HCL", selector: selected},
		"crm configure load":   {`(https?|ftp)://.*`: "download the file, and pass it on standard input: crm configure load update -"},
		"crm configure save":   {`.*`: "to save XML or selected objects, redirect the output of crm configure show"},
		"crm history diff":     {`status|html`: status},
		"crm history events":   {`[^-].*`: "for the daemons' logs: crm history logs NODE; for a node's events: crm history node NODE"},
		"crm history show":     {`status`: status},
		"crm history transition": {
			`showdot|nograph|scores|actions|utilization|tags|v+`: "actions and reasons are always shown; for the current scores: crm resource scores",
			`save`:    "to save the data of an incident: crm report",
			`.*pe-.*`: "to examine a Pacemaker pe-input file: crm simulate --cib FILE",
		},
		"crm maintenance":      {`action`: "crm resource debug ACTION NAME"},
		"crm node maintenance": {`--all`: each},
		"crm node online":      {`--all`: "specify each node by name; to list them: crm node status"},
		"crm node ready":       {`--all`: each},
		"crm node standby":     {`--all`: "to stop everything: crm configure property stop-all-resources=true"},
		"crm report":           {`-[ulELeMSDZAVsvdQ]`: "crm report has no user, log file or editor options, and always masks secrets; see crm report --help"},
		"crm resource ban":     {`force`: force},
		"crm resource cleanup": {`force`: "to have the resource probed again, use --probe"},
		"crm resource move":    {`force`: force},
		"crm status": {
			`xml|html`:      "for machine-readable output: crm status -o json",
			`timing|detail`: "use 'crm status full' for details, and 'crm history' for the times of operations",
		},
	}
}
