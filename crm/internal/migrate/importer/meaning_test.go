package importer

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// outcome is an input with what its import must give. Each expectation is a piece of the HCL or of the remarks,
// with single spaces. One that begins with "!" must be in neither; "ERROR " begins a piece of the error.
type outcome []string

func checkOutcomes(t *testing.T, all []outcome) {
	t.Helper()
	for _, o := range all {
		var files []File
		for i, text := range strings.Split(o[0], "\f") {
			files = append(files, File{[]string{"f", "g"}[i], []byte(text + "\n")})
		}
		r, err := Import(files, Options{Variables: map[string]string{"GIVEN": "7"}})
		got := fmt.Sprint("ERROR ", err)
		if err == nil {
			got = fmt.Sprint(string(r.Text), r.Remarks, r.Findings)
		}
		got = strings.Join(strings.Fields(got), " ")
		if fails := slices.ContainsFunc(o, func(want string) bool { return strings.HasPrefix(want, "ERROR") }); fails != (err != nil) || err == nil && (r.Invalid || r.Altered) {
			t.Errorf("%s\ngives %s", o[0], got)
			continue
		}
		for _, want := range o[1:] {
			if piece, absent := strings.CutPrefix(want, "!"); strings.Contains(got, piece) == absent {
				t.Errorf("%s\nwant %s\ngot %s", o[0], want, got)
			}
		}
	}
}

const (
	primitive = "primitive a Dummy "
	other     = "pcs resource create b Dummy\n"
)

func TestDoubledSettingsCountAsInPacemaker(t *testing.T) {
	const twoSets = `<crm_config><cluster_property_set id="cib-bootstrap-options">%s<nvpair id="a" name="maintenance-mode" value="true"/></cluster_property_set>
<cluster_property_set id="late" score="9"><nvpair id="b" name="maintenance-mode" value="false"/></cluster_property_set></crm_config>`
	checkOutcomes(t, []outcome{
		{fmt.Sprintf(twoSets, ""), "maintenance-mode = true", "!maintenance-mode = false", "f:2: late: maintenance-mode is given twice: maintenance-mode=true is used"},
		{fmt.Sprintf(twoSets, `<rule id="r" score="0"><date_expression id="d" operation="gt" start="2020-01-01"/></rule>`), "maintenance-mode = false } options { score = INFINITY"},
		{primitive + "meta target-role=Started meta target-role=Stopped", `meta { target-role = "Started" } meta { target-role = "Stopped" }`, "target-role=Stopped is used"},
		{primitive + "meta priority=1 priority=2", "priority=1 is used, not priority=2"},
		{primitive + "meta priority=1 meta is-managed=true", "meta { priority = 1 is-managed = true }", "!twice"},
		{primitive + "x=1 params x=2", "x=2 is used"},
		{primitive + "password=first password=second", "password is given twice", "!=first"},
		{primitive + "utilization cpu=1 cpu=2", "cpu=1 is used"},
		{primitive + "op monitor interval=5 timeout=1 timeout=2", `timeout = "2s"`, "timeout=2 is used"},
		{primitive + "op monitor interval=5 x=1 x=2", "x=1 is used"},
		{primitive + "op monitor interval=5 timeout=1 op_meta timeout=2", "timeout=1s is used"},
		{primitive + "meta target-role=Stopped meta target-role=Started\nresource start a", "!Stopped"},
		{"node n attributes r=1 r=2", "r=1 is used"},
		{"node n attributes r=1\nnode n attributes r=2", "r = 2", "r=2 is used"},
		{"property batch-limit=1\nproperty batch-limit=2", "batch-limit = 2", "f:2: batch-limit is given twice"},
		{"property batch-limit=1\nproperty late: batch-limit=2", "batch-limit = 1", "!batch-limit = 2", "batch-limit=1 is used"},
		{"rsc_defaults one: priority=1\nrsc_defaults two: priority=2\nrsc_defaults one: priority=3", "priority=2 is used, not priority=3"},
		{"alert m /bin/m attributes x=1 x=2", "x=1 is used"},
		{primitive + "\nprimitive b Dummy\ncolocation c 5: a b node-attribute=x node-attribute=y", "node-attribute=y is used"},
		{"pcs resource create a Dummy x=1 x=2 meta priority=1 meta priority=2", "x = 2", "x=2 is used", "priority=2 is used"},
		{"pcs property set batch-limit=1\npcs property set batch-limit=2", "batch-limit = 2", "!twice"},
		{"totem {\ncluster_name: c\ntoken: 4000\n}\ntotem {\ntoken: 5000\n}", `"5s"`, "f:6: token: is given twice"},
	})
}

func TestMisplacedSettingsStayWithoutEffect(t *testing.T) {
	checkOutcomes(t, []outcome{
		{primitive + "op monitor interval=5 on_fail=fence", `params { on_fail = "fence" }`, `write: on-fail = "fence"`},
		{primitive + "op monitor interval=5 migration-threshold=1", "migration-threshold is passed to the agent"},
		{primitive + "params target-role=Stopped", "!meta {", "target-role is passed to the agent"},
		{primitive + "params priority=5 notify=me", "!is passed"},
		{primitive + "meta clone-max=1\nclone c a", "clone-max has an effect only on a clone"},
		{primitive + "\ngroup g a target-role=Stopped", `params { target-role = "Stopped" }`, "g: target-role is passed"},
		{primitive + "op start requires=nothing", "!nvpair", "the operation attribute 'requires' is left out"},
		{"property cluster-infrastructure=cman expected-quorum-votes=2 no_quorum_policy=ignore batch-limit=1", "options { batch-limit = 1 }", "expected-quorum-votes is left out"},
		{"property cluster-infrastructure=corosync", `cluster-infrastructure = "corosync"`},
		{"property default-resource-stickiness=5", `defaults "resource" { resource-stickiness = 5 }`, "!options", "as in Pacemaker 1"},
		{"rsc_defaults resource-stickiness=1\nproperty default-resource-stickiness=5", "resource-stickiness = 1", "the configured default for resource-stickiness takes precedence"},
		{"totem {\ncluster_name: c\n}\nquorum {\ntoken: 9000\n}", "!9s", "f:5: token: is left out"},
	})
}

func TestPcsCommandsAsPcsReadsThem(t *testing.T) {
	const tied = create + other + "pcs constraint colocation add a with b\n"
	checkOutcomes(t, []outcome{
		{tied + "pcs resource clone b", "with = b-clone", "!literal"},
		{tied + "pcs resource master m b", "with = m", "!literal"},
		{create + "pcs constraint location a prefers n1\npcs resource promotable a\npcs constraint location a-clone avoids n1", "-INFINITY", "!= INFINITY", "!literal"},
		{create + other + "pcs constraint order set a b\npcs resource clone b", "[a, b-clone]", "pcs would leave them unchanged"},
		{create + "pcs resource update a Dummy x=1 meta stray priority=2", "x = 1", "meta { priority = 2 }", `"Dummy" is skipped`, `"stray" is skipped`},
		{create + other + "pcs constraint order a then b option kind=Optional", `"Optional"`, `"option" is skipped`},
		{"pcs resource create a Stateful meta master-max=3 priority=1 --master", "meta { priority = 1 }", "master-max = 3", "master-max is set on the promotable clone", "!only on a clone"},
		{"pcs resource create a Dummy meta interleave=true --clone", "interleave has an effect only on a clone"},
		{create + "pcs cluster cib-push other.xml", "f:2: the file that is pushed here is left out"},
		{"pcs -f my.xml resource create a Dummy\npcs cluster cib-push ./my.xml", "!pushed"},
	})
}

func TestHiddenCommandsAreFollowedOrNamed(t *testing.T) {
	const b, followed = "pcs resource create b Dummy", `"b" {`
	var all []outcome
	for _, script := range []string{
		"out=$(" + b + " 2>&1)", "out=`" + b + "`", "if ! out=$(" + b + "); then exit 1; fi", "echo \"$(" + b + ")\"", "[[ -n $(" + b + ") ]]",
		"cat <(" + b + ")", "f() { local out=$(" + b + "); }; f", "cat <<E\n$(" + b + ")\nE", "eval '" + b + "'", "C='" + b + "'; eval $C",
		"alias p='pcs resource'\np create b Dummy", "coproc " + b, b + " &", "crm configure <<< 'primitive b Dummy'", "/usr/bin/sudo " + b,
		"set -- b\npcs resource create $1 Dummy", "f() { for r; do pcs resource create $r Dummy; done; }; f b",
	} {
		all = append(all, outcome{create + script, followed})
	}
	for script, remark := range map[string]string{
		". ./site.conf": "the commands and variables in the file sourced here", "source $DIR/more": "the commands and variables in the file sourced here",
		"./more": "the script that is run", "bash more": "the script that is run", "cat more | sh": "the script that is run", "ssh n2 /root/more.sh": "the script that is run",
		"eval $(cat more)": "cannot determine from the script what eval runs", "while read c; do $c; done < more": "cannot determine which command",
		"ssh n2 pcs node attribute n2 x=1": "the configuration commands given to ssh", "echo a | xargs pcs resource disable": "the configuration commands given to xargs",
		"trap 'crm resource stop a' EXIT": "the configuration commands given to trap", "f() { " + b + "; }; trap f EXIT": "f: no call to this function",
	} {
		all = append(all, outcome{create + script, "f:2: " + remark})
	}
	checkOutcomes(t, append(all,
		outcome{"out=`" + b + "`", followed},
		outcome{create + "yum install pcs pacemaker\nssh n2 pcs status\nC=$(command -v crm)\nchmod +x more.sh", "!left out"},
	))
}

func TestVariablesHaveTheShellsValueOrNone(t *testing.T) {
	const use = "\npcs resource meta a priority=$n"
	var all []outcome
	for _, script := range []string{
		"let n=n+2", `let "n = n + 2"`, "((n += 2))", "((n++)); let ++n", ": $((n += 2))", "eval n=3", "declare -i n; n=n+2", "declare -i n; n+=2",
		`export "n=3"`, "n=3; echo | n=4", "n=3; n=4 &", "n=3; f() { declare n=4; }; f", "n=3; f() { :; }; n=4 f", "for n in 3 4; do break; done", "for ((n=0; n<3; n++)); do :; done",
	} {
		all = append(all, outcome{create + "n=1\n" + script + use, "priority = 3"})
	}
	for _, script := range []string{
		"printf -v n %s 3", "mapfile n < f", "getopts a n", "declare -n m=n; m=3", "test -f x && let n++", "test -f x && ((n++))", "[[ $((n++)) ]]", "while read; do let n++; done", "let n+=$(date +%s)",
	} {
		all = append(all, outcome{create + "n=1\n" + script + use, "ERROR f:4: cannot determine the value of $n"})
	}
	const each = "; do\npcs constraint location a prefers $node=$GIVEN\n"
	checkOutcomes(t, append(all,
		outcome{create + "n=9; for node in x y z; do pcs constraint location a prefers $node=$n; let n=n-2; done", "x score = 9", "y score = 7", "z score = 5"},
		outcome{create + "for node in x y" + each + "GIVEN=$(expr $GIVEN - 1); done", "ERROR f:3:", "changes as the script runs", "!--var"},
		outcome{create + "for node in $NODES" + each + "done", "ERROR f:3:", "--var NODES="},
		outcome{create + "[ -z $GIVEN ] && read GIVEN\npcs resource meta a priority=$GIVEN", "priority = 7"},
		outcome{"f() { pcs resource create a Dummy x=$n; }; n=1; n=2 f", "x = 2"},
		outcome{"pcs resource create a Dummy x=$X\npcs resource create b Dummy x=$Y\npcs resource nonsense", "ERROR f:3: 'pcs resource nonsense'"},
	))
}

func TestPastedTextsComeIn(t *testing.T) {
	const monitor, session = `op "monitor" { interval = "5s" }`, "the input is a pasted terminal session"
	var all []outcome
	for _, prompt := range []string{
		"[root@n1 ~]# ", "[root@n1 ~]#", "root@n1:~# ", "n1:/etc # ", "n1 ~ # ", "~]# ", "[ALL]# ", "root # ", "tux > sudo ", "> sudo ", "$ sudo ", "# ", "sh-5.1# ",
		"(venv) [me@n1 x]$ ", "me@n1 ~ % ", "n1> ", "[root@n1\u00a0~]#\u00a0",
	} {
		all = append(all, outcome{prompt + "pcs resource create a Dummy \\\n> op monitor interval=5\nAssumed agent name (deduced from 'Dummy')", monitor, session, "output in line 3"})
	}
	const at = "crm(live)configure# "
	checkOutcomes(t, append(all, []outcome{
		{"crm configure\n" + at + primitive + "\\\n op monitor interval=5\n" + at + "commit", monitor, session, "!file or pipe"},
		{"root@n1:~# crm\ncrm(live/n1)# configure\ncrm(live/n1)configure# " + primitive + "x='it is' \\\n   > op monitor interval=5\nWARNING: a: (short)\ncrm(live/n1)configure# quit\nbye", monitor, `x = "it is"`},
		{at + primitive + "\n" + at + "show\nnode 1: n1\n" + primitive + "\\\n\tmeta priority=1\n" + at + "up\ncrm(live)# resource\ncrm(live)resource# stop a", `node "n1"`, "Stopped", "output in lines 4-5"},
		{"# crm configure\n" + at + "primitiv a\nERROR: syntax: what?\n" + at + primitive, `"a"`, "f:2: the session shows that this command failed"},
		{"$ " + create + "$ " + create + "Error: 'a' already exists\n# " + other, `"b"`, "f:2: the session shows"},
		{"$ " + create + "$ pcs resource delete a ^C\n$ pcs resource delete a^C^C", `"a" {`, "f:2: this command was cancelled", "f:3: this command was cancelled"},
		{"# " + create + "# pcs resource update a x=12^C", `"a" {`, "!x =", "f:2: this command was cancelled"},
		{"$ pcs resource create a Dummy \\\n> x=1 \\\n> ^C\n$ " + other, `!"a" {`, `"b" {`, "f:1: this command was cancelled"},
		{"$ crm configure <<END\n> " + primitive + "\n> ^C\n$ " + other, `!"a" {`, `"b" {`, "f:1: this command was cancelled"},
		{at + primitive + "\n" + at + "delete a^C\n" + at + "commit", `"a" {`, "f:2: this command was cancelled"},
		{"$ pcs resource create a Dummy x='^C' --wait\n^C\n$ ^C", `x = "^C"`, "!cancelled"},
		{"$ " + create + "$ pcs resource defaults\nresource-stickiness=5", "!resource-stickiness"},
		{"$ pcs resource create a Dummy\n  op monitor interval=5", monitor, "f:1: this line does not end with a backslash"},
		{"$ crm configure <<END\n> " + primitive + "\n> END\n$ for r in b; do\n> pcs resource create $r Dummy\n> done", `"a"`, `"b"`},
		{"# pcs resource create a Dummy \\\n#   op monitor interval=5", monitor},
		{"#!/bin/sh\n" + create + "# " + other, `!"b" {`, "!" + session},
		{"```sh\n" + create + "```", `"a"`},
		{"[root@n1 ~]# cibadmin -Q -o resources\n<resources><primitive id='a' class='lsb' type='x'/></resources>\n[root@n1 ~]# ", `"lsb:x"`, "f:1: this line looks like a shell prompt"},
		{"$ cat corosync.conf\ntotem {\ncluster_name: c\n}", `cluster "c"`},

		{primitive + "x=“one two” y=‘three’ z=\"four” op monitor interval=″5″", `x = "one two" y = "three" z = "four"`, monitor, "f:1: typographic quotes and dashes"},
		{primitive + `description="the “old” one – it’s slow"`, "the “old” one – it’s slow", "!typographic"},
		{primitive + "meta target\u2011role=Stopped\nlocation l a –inf: n1", `target-role = "Stopped"`, "-INFINITY", "here and in line 2"},
		{"pcs –f x resource create a Dummy x=“1 2” –group g —force meta priority=−5", `group "g"`, `x = "1 2"`, "priority = -5"},
		{"pcs\u00a0resource create\u202fa\u200b Dummy x='1\u00a02'", `"a"`, "no-break spaces"},
		{"vrrp_script s {\nscript “/bin/killall –0 x”\n}\n" + instance("track_script {\ns\n}"), `"/bin/killall -0 x"`, "f:2: typographic"},

		{primitive + "\nproperty batch-limit=1 \\\ncommit", "batch-limit = 1", "f:3: the previous line ends with a backslash"},
		{primitive + "params x=1 \\\nprimitive b Dummy", `"b"`, "f:2: the previous line"},
		{"op_defaults mine \\\n timeout=9", `timeout = "9s"`, "mine is read as the name of the set"},
		{primitive + "\nprimitive b Dummy\norder o Optional a b", `kind = "Optional"`, "!literal"},
	}...))
}

// instance is a vrrp_instance with more lines, from line 4 on.
func instance(lines string) string {
	return "vrrp_instance v {\ninterface eth0\nvirtual_ipaddress { 192.0.2.1 }\n" + lines + "\n}\n"
}

// server is a virtual server with more lines, and with those of its real server.
func server(lines, real string) string {
	return "virtual_server 192.0.2.1 80 {\nprotocol TCP\n" + lines + "\nreal_server 10.0.0.1 80 {\n" + real + "\n}\n}\n"
}

func TestKeepalivedAsKeepalivedReadsIt(t *testing.T) {
	const script, misc = "vrrp_script s {\nscript /bin/s\n}\n", "MISC_CHECK {\nmisc_path /bin/m\n"
	const nobody, promotes = `environment = "MASTER='' BACKUP=''"`, `environment = "MASTER=/bin/up BACKUP=''"`
	checkOutcomes(t, []outcome{
		{instance("notify_master /bin/one\nnotify_master /bin/two"), "/bin/one", "!/bin/two", "f:5: notify_master is left out: the setting appears twice, and keepalived uses the definition in line 4"},
		{instance("interface eth1"), `interface = "eth1"`, "f:2: interface is left out"},
		{instance("state MASTER\nstate BACKUP\nnopreempt"), "!resource-stickiness = 1000", "f:5: state is left out"},
		{"net_namespace one\nnet_namespace two\n" + instance(""), `namespace = "one"`, "f:2: net_namespace is left out"},
		{"global_defs {\nnet_namespace one\n}\n" + instance(""), "!namespace =", "ignores this keyword at this position"},
		{"global_defs {\nscript_user a\n}\nglobal_defs {\nscript_user b\n}\n" + instance("notify /bin/n"), `user = "b"`, "f:2: script_user is left out"},
		{script + instance("track_script {\ns weight 5\ns weight 6\n}"), "score = 5", "!score = 6", "f:9: s is left out"},
		{instance("track_script { s }") + script, `!"track"`, "its vrrp_script comes later"},
		{script + instance("track_script s"), "the opening { is missing"},
		{instance("virtual_ipaddress { 192.0.2.2 dev eth0 dev eth1 }"), "!192.0.2.2/", "specifies 'dev' twice"},
		{instance("url {\n}\npriority 5"), "mistakes this block's } for the end of vrrp_instance"},
		{server("", "TCP_CHECK {\nnb_get_retry 5\n}"), "fail-after = 2", "nb_get_retry is left out"},
		{server("", "DNS_CHECK {\nname one\nname two\n}"), `name = "one"`},
		{server("", "TCP_CHECK {\nconnect_port 3306\n}"), `check "mysql" { port = 3306`, `TCP_CHECK becomes check "mysql"`},
		{strings.ReplaceAll(server("real_server 10.0.0.2 80 {\n}", "TCP_CHECK {\n}"), " 80 ", " 5432 "), `check "postgres" {`, "had no check"},
		{strings.ReplaceAll(server("real_server 10.0.0.2 80 {\n"+misc+"}\n}", "TCP_CHECK {\n}"), " 80 ", " 3306 "), `check "mysql" {`, "!/dev/tcp", `!check "tcp"`},
		{server("lb_algo wrr\nweight 4", ""), "weight = 4"},
		{server("delay_loop 30\nconnect_timeout 2", misc+"}"), `timeout = "30s"`},
		{server("", misc+"connect_timeout 2\n}"), `timeout = "60s"`, "connect_timeout is left out"},
		{server("", misc+"misc_timeout 3\n}"), `timeout = "3s"`},
		{strings.Replace(server("", ""), "protocol TCP", "", 1), "names no protocol"},
		{"global_defs {\nlvs_sync_daemon eth0 v\n}\n" + instance(""), "lvs_sync_daemon is left out: the connections of a virtual server are no longer synchronized"},

		{"@x net_namespace one\n@y net_namespace two\n" + instance(""), `namespace = "one"`, `namespace = "two" rule { when = node.name == "y" }`},
		{"net_namespace one\n" + instance("") + "\f" + instance(""), `namespace = "" rule { when = node.name == "g" }`},
		{instance("") + "\f" + instance("notify_master /bin/up"), nobody, promotes + ` rule { when = node.name == "g" }`, "!differs"},
		{instance("notify_master /bin/up") + "\f" + instance(""), promotes, nobody + ` rule { when = node.name == "g" }`, "!differs"},
		{instance("virtual_routes { 10.0.0.0/8 dev eth0 }") + "\f" + instance(""), `routes = "" rule { when = node.name == "g" }`},
	})
}
