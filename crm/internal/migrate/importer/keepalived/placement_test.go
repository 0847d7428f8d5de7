package keepalived

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// translateNodes translates the files of the nodes n1, n2 and so on, and returns remarks and text without alignment.
func translateNodes(texts ...string) (string, error) {
	var files []File
	for i, text := range texts {
		files = append(files, File{fmt.Sprintf("n%d.conf", i+1), []byte(text)})
	}
	r, err := Translate(files, nil)
	if err != nil {
		return "", err
	}
	return strings.Join(strings.Fields(fmt.Sprint(r.Remarks)+string(r.Text)), " "), nil
}

func TestAnImportKeepsWhereThingsRan(t *testing.T) {
	const (
		script   = "vrrp_script s {\n script /bin/x\n}\n"
		weighted = "vrrp_script s {\n script /bin/x\n weight -60\n}\n"
		tracks   = " track_script { s }\n"
		second   = "vrrp_instance b {\n virtual_ipaddress { 192.0.2.2 }\n}\n"
		sync     = "vrrp_sync_group g {\n group { a b }\n}\n"
		balancer = "virtual_server 192.0.2.1 80 {\n delay_loop 30\n real_server 10.0.0.1 80 {\n TCP_CHECK {\n retry 3\n}\n}\n}\n"
		onPair   = ` rule { when = node.name != "n1" && node.name != "n2" score = -INFINITY`
		onFirst  = ` rule { when = node.name != "n1" score = -INFINITY`
	)
	a := instanceWith("")
	for name, c := range map[string]struct {
		files []string
		want  []string // with ! in front: it must be missing
	}{
		"a pair beside a third node": {
			[]string{script + instanceWith(tracks), script + instanceWith(tracks), second},
			[]string{"resource = a" + onPair, "resource = s" + onPair, "prefers = { n1 = 100, n2 = 100 }", `first = s then = a kind = "Optional"`, "only n3 defines this instance"},
		},
		"a script that must pass":     {[]string{script + instanceWith(tracks)}, []string{"resource = a with = s score = INFINITY", `resource "track" "s"`}},
		"a script with a weight":      {[]string{weighted + instanceWith(tracks)}, []string{"!colocation"}},
		"one file":                    {[]string{a}, []string{"a may run on every node", "!location"}},
		"half of a sync group":        {[]string{sync + a + second, a}, []string{"resource = g" + onFirst, "the group runs only on n1"}},
		"priorities that contradict":  {[]string{sync + instanceWith("priority 9\n") + second, sync + a + second}, []string{"its priorities favour n1"}},
		"equals, one of them master":  {[]string{a, instanceWith("state MASTER\n")}, []string{"prefers = { n1 = 100, n2 = 101 }"}},
		"a weight in a sync group":    {[]string{weighted + sync + instanceWith(tracks) + second}, []string{"keepalived ignores weighted tracking by an instance in a sync group", "!score = 60", "!nothing refers"}},
		"a weight of the sync group":  {[]string{weighted + strings.Replace(sync, "{\n", "{\n"+tracks, 1) + a + second}, []string{"score = 60"}},
		"a script of one node":        {[]string{a, "vrrp_script s {\n script /bin/x\n}\n" + instanceWith(tracks)}, []string{`s != "passes") && node.name != "n1"`, "!colocation", "!differs in"}},
		"a weight of one node":        {[]string{weighted + instanceWith(tracks), a}, []string{`== "passes" || node.name == "n2"`, "only on n1"}},
		"weights that differ":         {[]string{weighted + instanceWith(tracks), strings.Replace(weighted, "-60", "5", 1) + instanceWith(tracks)}, []string{"score = 60", `== "passes") && node.name != "n1"`, "score = 5", "!differs in"}},
		"a weight of the owner":       {[]string{weighted + instanceWith(tracks+"priority 255\n"), weighted + instanceWith(tracks)}, []string{`"passes" || node.name == "n1"`}},
		"nopreempt on the best alone": {[]string{weighted + instanceWith(tracks+"priority 150\nnopreempt\n"), weighted + instanceWith(tracks)}, []string{"n2 no longer takes over"}},
		"the same without a weight":   {[]string{instanceWith("priority 150\nnopreempt\n"), a}, []string{"!no longer takes over"}},
		"a balancer on one node":      {[]string{a + balancer, a}, []string{"was not defined on n2", "up to 120s instead of 33s"}},
		"a balancer without a group":  {[]string{balancer, second}, []string{"resource = lb_tcp80" + onFirst}},
		"a node with the defaults": {
			[]string{"vrrp_script s {\n script /bin/x\n init_fail\n user u\n fall 3\n}\n" + instanceWith(tracks), "vrrp_script s {\n script /bin/y\n interval 5\n}\n" + instanceWith(tracks)},
			[]string{`command = "/bin/y" user = "root" interval = "5s" fall = "1" initial = "none"`, "!timeout ="},
		},
		"init_fail, and a group":  {[]string{"vrrp_script s {\n script /bin/x\n init_fail\n user u g\n}\n" + instanceWith(tracks)}, []string{`initial = "fails"`, "the group g is left out", "!run as root"}},
		"an address of one node":  {[]string{a, strings.Replace(a, "{ 192.0.2.1 }", "{\n192.0.2.1\n192.0.2.7/24\n}", 1)}, []string{"the latter definition is used, which leaves out 192.0.2.7"}},
		"two pairs with one name": {[]string{a, strings.Replace(a, "192.0.2.1", "192.0.2.7", 1)}, []string{"n2.conf:1: vrrp_instance a has no address in common"}},
	} {
		got, err := translateNodes(c.files...)
		if err != nil {
			got = err.Error()
		}
		for _, want := range c.want {
			if text, missing := strings.CutPrefix(want, "!"); strings.Contains(got, text) == missing {
				t.Errorf("%s: want %q in %s", name, want, got)
			}
		}
	}
}

// The script for the master ends the process, as the agent does with SIGTERM.
func TestNotifyScriptsGetTheirNodesPriority(t *testing.T) {
	text := instanceWith(" @n1 priority 150\n @n2 priority 90\n notify_backup \"echo 'two  words'\"\n notify echo\n")
	loop, environment := wordsOf(t, argumentOf(t, text, "command")), wordsOf(t, argumentOf(t, text, "environment"))
	environment[0] += "; kill $$"
	for node, priority := range map[string]int{"n1": 150, "n2": 90} {
		cmd := exec.CommandContext(t.Context(), loop[0], loop[1:]...)
		cmd.Env = append(environment, "HOLDFAST_NODE="+node, "PATH="+os.Getenv("PATH"))
		want := fmt.Sprintf("INSTANCE a MASTER %d\ntwo  words\nINSTANCE a BACKUP %[1]d\n", priority)
		if got, err := cmd.CombinedOutput(); err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", node, got, err, want)
		}
	}
}
