package importer

import (
	"bufio"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

// keepalivedSetting is a line in which # stands for a number that no other line has, and % for the next. The patterns
// find it where the line counts: in keepalived's dump of its configuration, and in the HCL.
type keepalivedSetting struct {
	line, dump, hcl string
	homes           string // the blocks that it is meant for
}

// keepalivedSettings of virtual servers have no pattern for the dump, which takes IPVS in the kernel. There a
// line counts unless 'keepalived -t' complains of it, and only a setting that it complains of is doubled.
var keepalivedSettings = []keepalivedSetting{
	{"priority #", `Priority = #\b`, `n1 = #\b`, "instance"},
	{`notify_master "/bin/true m#"`, `'m#'`, `true m#\b`, "instance sync"},
	{`notify_backup "/bin/true b#"`, `'b#'`, `true b#\b`, "instance sync"},
	{`notify "/bin/true n#"`, `'n#'`, `true n#\b`, "instance sync"},
	{"garp_master_refresh #", `refresh = #\b`, `announce-every += "#s"`, "instance"},
	{"virtual_ipaddress {\n192.0.2.#\n}", `192\.0\.2\.# dev`, `"192\.0\.2\.#/`, "instance"},
	{"virtual_routes {\n10.#.0.0/16 dev eth0\n}", `10\.#\.0\.0/16`, `10\.#\.0\.0/16`, "instance"},
	{"track_script {\nfirst weight #\n}", `first weight #\b`, `score = #\b`, "instance"},
	{"track_script {\nlate weight #\n}", `late weight #\b`, `score = #\b`, "instance"},
	{`script "/bin/true s#"`, `'s#'`, `true s#\b`, "script"},
	{"interval #", `Interval = # sec`, `interval += "#s"`, "script"},
	{"rise #", `Rise = #\b`, `rise += #\b`, "script"},
	{"fall #", `Fall = #\b`, `fall += #\b`, "script"},
	{"weight #", `, weight #\b`, `score = #\b`, "script process"},
	{"process p#", `Process = p#\b`, `pgrep -x p#\b`, "process"},
	{"net_namespace ns#", `namespace = ns#\b`, `"ns#"`, ""},

	{"name a#.example", "", `"a#\.example"`, "dns"},
	{"connect_port #", "", `port += #\b`, ""},
	{"connect_timeout #", "", `timeout += "#s"`, ""},
	{"misc_timeout #", "", `timeout += "#s"`, ""},
	{"virtualhost v#", "", `host += "v#"`, ""},
	{"nb_get_retry #", "", `fail-after += %\b`, ""},
}

// keepalivedFrame has a line with <BLOCK> where settings go.
const keepalivedFrame = `global_defs {
<global>
}
vrrp_script first {
script /bin/true
}
vrrp_script second {
script /bin/true
<script>
}
vrrp_track_process running {
<process>
process none
}
vrrp_sync_group both {
group {
back
side
}
<sync>
}
vrrp_instance front {
interface eth0
virtual_router_id 1
<instance>
virtual_ipaddress {
192.0.2.1
}
track_script {
second
}
track_process {
running
}
}
vrrp_instance back {
interface eth1
virtual_router_id 2
virtual_ipaddress {
192.0.2.2
}
}
vrrp_instance side {
interface eth1
virtual_router_id 3
virtual_ipaddress {
192.0.2.3
}
}
vrrp_script late {
script /bin/true
}
virtual_server 192.0.2.1 80 {
protocol TCP
real_server 10.0.0.1 80 {
TCP_CHECK {
<check>
}
MISC_CHECK {
misc_path /bin/true
<check>
}
HTTP_GET {
<check>
url {
path /
}
}
DNS_CHECK {
<dns>
}
}
}`

func TestAgainstKeepalived(t *testing.T) {
	var y tally
	for n := range generatedTexts {
		g, folder := generate(t, n), t.TempDir()
		placed := placeSettings(g)
		r, err := Import([]File{{"n1/keepalived.conf", []byte(g.text())}, {"n2/keepalived.conf", []byte(g.text())}}, Options{})
		if err != nil || r.Invalid {
			t.Fatalf("%v, %+v:\n%s", err, r, g.text())
		}
		writeIn(t, folder, "conf", g.text())
		dump := keepalivedDump(t, folder)
		complaints, _ := withOriginals(t, folder, `setsid -w keepalived -t -f "$PWD/conf"`).CombinedOutput() // it fails when it complains
		for _, s := range placed {
			theirs := regexp.MustCompile(s.dump).MatchString(dump)
			if s.dump == "" {
				theirs = !regexp.MustCompile(fmt.Sprintf(`Line %d\) .*(Unknown keyword|ignoring)`, s.lines[0])).Match(complaints)
			}
			counts := map[bool]string{true: "it", false: "nothing"}
			y.judge(t, g, r, s.lines, counts[theirs], counts[regexp.MustCompile(s.hcl).Match(r.Text)])
		}
	}
	y.report(t)
}

type placedSetting struct {
	keepalivedSetting
	lines []int
}

// placeSettings fills the frame. A block gets its own settings up to three times, and some lines of other blocks.
func placeSettings(g *generator) (placed []placedSetting) {
	number := 100
	for line := range strings.SplitSeq(keepalivedFrame, "\n") {
		block := strings.Trim(line, "<>")
		if block == line {
			g.add(line)
			continue
		}
		var chosen []keepalivedSetting
		for _, s := range keepalivedSettings {
			switch ofServer := block == "check" || block == "dns"; {
			case strings.Contains(s.homes, block):
				chosen = append(chosen, []keepalivedSetting{s, s, s}[g.IntN(4):]...)
			case ofServer == (s.dump == "") && !strings.Contains(s.line, "{") && g.IntN(len(s.homes)/4+3) == 0:
				chosen = append(chosen, s)
			}
		}
		for _, s := range shuffled(g, chosen) {
			number += 2
			own := strings.NewReplacer("#", fmt.Sprint(number), "%", fmt.Sprint(number+1)).Replace
			placed = append(placed, placedSetting{keepalivedSetting{dump: own(s.dump), hcl: own(s.hcl)}, g.add(own(s.line))})
		}
	}
	return placed
}

// keepalivedDump runs keepalived's VRRP until it has printed the configuration.
func keepalivedDump(t *testing.T, folder string) string {
	cmd := withOriginals(t, folder, `exec keepalived --vrrp --dont-fork --log-console --no-syslog --dump-conf -f "$PWD/conf" 2>&1`)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	for lines := bufio.NewScanner(out); lines.Scan() && !strings.Contains(lines.Text(), "< Interfaces >"); {
		log.WriteString(lines.Text() + "\n")
	}
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // it may have ended
	_ = cmd.Wait()
	_, dump, ok := strings.Cut(log.String(), "< Global definitions >")
	if !ok {
		t.Fatalf("keepalived has printed no configuration:\n%s", log.String())
	}
	return dump
}
