package keepalived

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func tracked(lines string) string {
	return "vrrp_script s {\n" + lines + "\n}\n" + instanceWith(" track_script { s }\n")
}

func balanced(lines string, perServer ...string) string {
	for i, own := range perServer {
		lines += fmt.Sprintf("\n real_server 10.0.0.%d 80 {\n%s\n}", i+1, own)
	}
	return "virtual_server 192.0.2.1 80 {\n" + lines + "\n}\n"
}

func translated(t *testing.T, text string) *Result {
	t.Helper()
	r, err := translate(text)
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	return r
}

func TestEachScriptHasItsOwnPathAndItsUser(t *testing.T) {
	const secret = `"curl -u a:b http://h/`
	misc := func(page, user string) string {
		return "MISC_CHECK {\n misc_path " + secret + page + "\"\n" + user + "\n}"
	}
	const check = "check_192_0_2_1_80"
	for text, want := range map[string][]string{
		tracked("script " + secret + `"`):                                        {"SCRIPT s"},
		tracked("script " + secret + "\"\n user mon"):                            {"-o mon SCRIPT s"},
		"global_defs {\n script_user mon\n}\n" + tracked("script "+secret+`"`):   {"-o mon SCRIPT s"},
		instanceWith(" notify_master /bin/true mon\n notify " + secret + "\"\n"): {"-o mon SCRIPT a_notify"},
		balanced("", misc("1", "user mon"), misc("2", "user mon")):               {"-o mon SCRIPT " + check, "-o mon SCRIPT " + check + "_2"},
		balanced("", misc("1", ""), misc("1", "")):                               {"SCRIPT " + check},
		"vrrp_script s.1 {\n script " + secret + "1\"\n}\nvrrp_script s_1 {\n script " + secret + "2\"\n}\n" + instanceWith(" track_script {\n s.1\n s_1\n }\n"): {"SCRIPT s_1", "SCRIPT s_1_2"},
	} {
		r := translated(t, text)
		var got []string
		for _, remark := range r.Remarks {
			if rest, found := strings.CutPrefix(remark.Write, "install -D -m 700 "); found {
				got = append(got, strings.Replace(rest, scriptDir, "", 1))
				if path := rest[strings.Index(rest, scriptDir):]; !strings.Contains(string(r.Text), path) {
					t.Errorf("nothing runs %s in:\n%s", path, r.Text)
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestCommandsThatEndKeepalivedDrawARemark(t *testing.T) {
	for command, want := range map[string]bool{
		"/bin/sh -c 'test -e /up || systemctl stop keepalived; true'": true,
		"/usr/bin/systemctl --no-block restart keepalived.service":    true,
		"service keepalived stop":                                     true,
		"/etc/init.d/keepalived restart":                              true,
		"killall -0 nginx || /usr/bin/killall keepalived":             true,
		"pkill -9 keepalived":                                         true,
		"kill $(cat /run/keepalived.pid)":                             true,
		"pidof keepalived | xargs kill":                               true,
		"curl -u a:b http://h/ || systemctl stop keepalived":          true,
		"/etc/keepalived/service.sh stop":                             false,
		"killall -0 keepalived":                                       false,
		"systemctl stop nginx; logger -t keepalived backup":           false,
	} {
		for _, text := range []string{tracked(`script "` + command + `"`), instanceWith(` notify_backup "` + command + "\"\n")} {
			if got := strings.Contains(fmt.Sprint(translated(t, text).Remarks), "no longer causes a failover"); got != want {
				t.Errorf("%q: remark = %v", text, got)
			}
		}
	}
}

func TestRemarksOnVirtualServers(t *testing.T) {
	const onPort80 = "HTTP_GET {\n url { path /health }\n connect_port 80\n}"
	for _, c := range []struct{ text, has, lacks string }{
		{balanced("sorry_server 127.0.0.1 8090", ""), "a separate vip", `"127.0.0.1:8090"`},
		{balanced("sorry_server 192.0.2.1 8090", ""), "a separate vip", `"192.0.2.1:8090"`},
		{balanced("sorry_server 10.0.0.9 8090", ""), `"10.0.0.9:8090"`, "a separate vip"},
		{balanced("quorum 3", "weight 3", "", ""), "quorum 3 is left out", "virtual server fails"},
		{balanced("quorum 2", "", "", "weight 0"), "did not count servers with weight 0", "quorum 2 is left out"},
		{balanced("delay_loop 0", "TCP_CHECK {\n}"), "delay_loop 0 is treated as unset, which means 60s", `"0s"`},
		{balanced("alpha", ""), "alpha is left out", "not needed"},
		{balanced("real_server 10.0.0.9 81 {\n"+onPort80+"\n}", onPort80), "port       = 80", `check "tcp"`},
		{balanced("real_server 10.0.0.9 80 {\n" + onPort80 + "\n}\nreal_server 10.0.0.8 81 {\n" + onPort80 + "\n}"), "port       = 80", `check "tcp"`},
		{balanced("lb_algo fo", "", ""), "Now all servers get connections", "regardless of server load"},
		{balanced("", "HTTP_GET {\n url {\n regex closed\n regex_no_match\n}\n}"), "cannot fail on matching text", "body ="},
	} {
		r := translated(t, c.text)
		if all := fmt.Sprintf("%s%+v", r.Text, r.Remarks); !strings.Contains(all, c.has) || strings.Contains(all, c.lacks) {
			t.Errorf("%q gives:\n%s", c.text, all)
		}
	}
}

func TestASimplerCheckHasTheTimesOfTheFirstServer(t *testing.T) {
	r := translated(t, balanced("delay_loop 6", "TCP_CHECK {\n connect_timeout 3\n}", "HTTP_GET {\n nb_get_retry 3\n}"))
	text := strings.Join(strings.Fields(string(r.Text)), " ")
	if want := `interval = "6s" timeout = "3s" fail-after = 2`; !strings.Contains(text, want) {
		t.Errorf("no %s in %s", want, text)
	}
	if remarks := fmt.Sprint(r.Remarks); !strings.Contains(remarks, "up to 12s instead of 7s") {
		t.Error(remarks)
	}
}

func TestEachNodeKeepsItsOwnScriptsAndInterfaces(t *testing.T) {
	file := func(node, device string) File {
		text := "vrrp_script s {\n script \"/bin/ask " + node + "\"\n}\n" + instanceWith(" track_script { s }\n notify_master \"/bin/up "+node+"\"\n")
		return File{node + ".conf", []byte(strings.ReplaceAll(text, "eth0", device))}
	}
	r, err := Translate([]File{file("a1", "eth0"), file("a2", "ens3")}, nil)
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(string(r.Text)), " ")
	for _, own := range []string{`interface = "ens3"`, `environment = "MASTER='/bin/up a2'`, `command = "/bin/ask a2"`} {
		_, rest, _ := strings.Cut(text, "params { score = 1 "+own)
		if set, _, _ := strings.Cut(rest, "}"); !strings.Contains(set, `when = node.name == "a2"`) {
			t.Errorf("a2 lacks %s in:\n%s", own, r.Text)
		}
	}
	if remarks := fmt.Sprint(r.Remarks); strings.Contains(remarks, "differs") {
		t.Error(remarks)
	}
}
