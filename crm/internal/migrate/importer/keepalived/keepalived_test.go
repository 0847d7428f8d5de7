package keepalived

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
)

// instanceWith is a vrrp_instance of five lines with more lines in it, from line 5 on.
func instanceWith(lines string) string {
	return "vrrp_instance a {\n interface eth0\n virtual_router_id 1\n virtual_ipaddress { 192.0.2.1 }\n" + lines + "}\n"
}

func translate(text string) (*Result, error) { return Translate([]File{{"f", []byte(text)}}, nil) }

var mistakes = [][2]string{
	{"global_defs {\n}\n", "f:1: there is no vrrp_instance"},
	{"include conf.d/*\n", "f:1: include conf.d/*: no such file"},
	{"vrrp_instance a {\n interface eth0\n", "f:1: the block vrrp_instance is not closed"},
	{"vrrp_instance b {\n track_script {\n}\n" + instanceWith(""), "f:1: the block vrrp_instance is not closed before vrrp_instance at f:4"},
	{instanceWith("") + "}\n", "f:6: this } closes no block"},
	{instanceWith("") + "{\n}\n", "f:6: this { has no keyword before it"},
	{"vrrp_instance a\n", "f:1: a { must follow vrrp_instance a"},
	{instanceWith(" notify \"/bin/x\n"), "f:5: a quote is not closed"},
	{instanceWith(" priority {{ p }}\n"), "f:5: this is a template"},
	{instanceWith("<<<<<<< HEAD\n"), "f:5: this is a merge conflict marker"},
	{instanceWith(" priority 300\n"), `f:5: priority "300" is not a number from 1 to 255`},
	{instanceWith(" priority 100 nopreempt\n"), "f:5: priority takes one value"},
	{instanceWith("") + instanceWith(""), "f:6: vrrp_instance a is already defined at f:1"},
	{instanceWith(" virtual_ipaddress { 192.0.2.1/24 }\n"), "f:5: the address 192.0.2.1 is already defined at f:4"},
	{instanceWith(" virtual_ipaddress { 192.0.2.256 }\n"), `f:5: "192.0.2.256" is not an IPv4 or IPv6 address`},
	{instanceWith(" virtual_ipaddress { 192.0.2.2/33 }\n"), `f:5: parameter ip: "33" is not a prefix length`},
	{instanceWith(" virtual_ipaddress { 192.0.2.2 dev }\n"), "f:5: a value must follow dev"},
	{instanceWith("") + "vrrp_sync_group g { group { a } }\nvrrp_sync_group h { group { a } }\n", "f:7: the instance a is already in vrrp_sync_group g"},
	{"virtual_server 192.0.2.1 80000 {\n}\n", `f:1: the port "80000" is not a number from 0 to 65535`},
	{"virtual_server 192.0.2.1 80 {\n real_server 10.0.0.1 80 {\n }\n real_server 10.0.0.1 {\n }\n}\n", "f:4: the server 10.0.0.1 is already defined at f:2"},
	{"virtual_server 192.0.2.1 80 {\n lb_kind FULLNAT\n real_server 10.0.0.1 80\n}\n", `f:2: lb_kind "FULLNAT" is not NAT, DR or TUN`},
	{"virtual_server 192.0.2.1 80 {\n real_server 10.0.0.1 80 {\n HTTP_GET { url { status_code ok } }\n}}\n", `f:3: url: status "ok" is neither`},
	{"virtual_server group g {\n}\n", `f:1: there is no virtual_server_group "g"`},
	{"virtual_server_group g {\n 2001:db8::/64 80\n}\nvirtual_server group g {\n}\n", "f:2: this expands to more than 100 virtual servers"},
	{"$A=$A x\n$A\n", "f:2: the file is too large after expanding parameters"},
	{"~SEQ(A, 1, 0, 5) x\n", "f:1: ~SEQ takes a name and its values"},
	{"~SEQ(A, 2000) ~SEQ(B, 2000) @nobody\n", "f:1: the file is too large after expanding parameters"},
}

func TestMistakesGiveOneErrorWithTheirLine(t *testing.T) {
	for _, m := range mistakes {
		if _, err := translate(m[0]); err == nil || !strings.HasPrefix(err.Error(), m[1]) {
			t.Errorf("%q: got %v, want %s", m[0], err, m[1])
		}
	}
}

func TestPasswordsAppearNowhere(t *testing.T) {
	for _, text := range []string{
		instanceWith(" authentication {\n auth_pass s3cret\n }\n"),
		instanceWith(" authentication { auth_type PASS auth_pass s3cret }\n"),
		instanceWith(" authentication {\n auth_pass a#s3cret\n ! auth_pass s3cret\n auth_pass '{s3cret\n }\n"),
		"$PASSWORD=a!s3cret\n" + instanceWith(" auth_pass $PASSWORD\n"),
		instanceWith("") + "SSL {\n password s3cret\n # password s3cret\n}\n",
		instanceWith(" notify_master \"curl -sfu admin:s3cret https://example.org/\"\n"),
		instanceWith(" notify_master \"curl -H 'X-Auth-Token: s3cret' https://example.org/\"\n"),
		instanceWith(" notify_master \"curl --oauth2-bearer s3cret https://example.org/\"\n"),
		instanceWith(" notify_master \"wget --http-password s3cret https://example.org/\"\n"),
		instanceWith(" notify_master \"/usr/bin/curl -u admin:s3cret https://example.org/\"\n"),
		instanceWith(" # notify \"/usr/bin/curl https://admin:s3cret@example.org/\"\n"),
		tracked(`script "env PGPASSWORD=s3cret psql"`),
		tracked(`script "redis-cli -a s3cret ping"`),
		tracked(`script "/opt/check_mysql -H db -u mon -p s3cret"`),
		tracked(`script "/opt/check_http -H web -a mon:s3cret"`),
		tracked(`script "/usr/bin/clustercheck mon s3cret"`),
		"virtual_server 192.0.2.1 80 {\n real_server 10.0.0.1 80 {\n HTTP_GET { url { path /up?token=s3cret } }\n}}\n",
	} {
		r, err := translate(text)
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if all := fmt.Sprint(string(r.Text), r.Remarks); strings.Contains(all, "s3cret") {
			t.Errorf("%q gives:\n%s", text, all)
		}
	}
}

// Whichever block an unknown word stands in, a remark names it.
func TestNothingIsDroppedSilently(t *testing.T) {
	lines := strings.SplitAfter("global_defs {\n}\nvrrp_script s {\n script x\n}\nvrrp_sync_group g {\n group { a }\n}\n"+
		instanceWith(" track_script { s }\n")+"virtual_server 192.0.2.1 80 {\n real_server 10.0.0.1 80 {\n HTTP_GET {\n url {\n}\n}\n}\n}\n", "\n")
	for i := range lines {
		r, err := translate(strings.Join(lines[:i], "") + "novelty 1 # remember me\n" + strings.Join(lines[i:], ""))
		if err != nil {
			t.Fatal(err)
		}
		if want := fmt.Sprintf("f:%d: novelty is left out", i+1); !strings.Contains(fmt.Sprint(r.Remarks), want) || !strings.Contains(string(r.Text), "# remember me\n") {
			t.Errorf("line %d: got %v\n%s", i+1, r.Remarks, r.Text)
		}
	}
}

func TestIncludes(t *testing.T) {
	disk := fstest.MapFS{
		"copy/conf.d/a.conf":    {Data: []byte("vrrp_instance a {\r\n virtual_ipaddress {\r\n include ../lists/{v4,none}\r\n }\r\n}\r\n")},
		"copy/lists/v4":         {Data: []byte("192.0.2.1\n192.0.2.2 brd -\n")},
		"circle/conf.d/in.conf": {Data: []byte("\ninclude *.conf\n")},
	}
	include := func(pattern string) (files []File, err error) {
		names, _ := fs.Glob(disk, pattern)
		for _, name := range names {
			files = append(files, File{name, disk[name].Data})
		}
		return files, nil
	}
	main := []byte("include /etc/keepalived/conf.d/*.conf\n")
	r, err := Translate([]File{{"copy/keepalived.conf", main}}, include)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(r.Text), `"192.0.2.2/32"`) || !strings.Contains(fmt.Sprint(r.Remarks), "copy/lists/v4:2: 192.0.2.2: left out") {
		t.Errorf("got %v\n%s", r.Remarks, r.Text)
	}
	_, err = Translate([]File{{"circle/keepalived.conf", main}}, include)
	if want := "circle/conf.d/in.conf:2: include *.conf: circle/conf.d/in.conf includes itself"; fmt.Sprint(err) != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestRepetitions(t *testing.T) {
	for text, want := range map[string]string{
		"~SEQ(N, 3) ${N}":                    "1 2 3",
		"~SEQ(N, -2) ${N}":                   "-1 -2",
		"~SEQ(N, 5, 3) $N":                   "5 4 3",
		"~SEQx(N, 0x90, 0x10, 0xb0) ${N}":    "90 a0 b0",
		"~LST({A, B}, {1,2}, {3,4}) $A ${B}": "1 2 3 4",
		"~LST(A, x, y) ~SEQ(B, 2) ${A}${B}":  "x1 x2 y1 y2",
		"@^me a\n@me b\n$IF=@you\n$IF c":     "b",
	} {
		e := &expander{id: "me", spent: &budget{}, values: map[string]string{}}
		err := e.file(File{"f", []byte(text)})
		var got []string
		for _, l := range e.lines {
			got = append(got, l.text)
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, %v; want %s", text, got, err, want)
		}
	}
}

// FuzzTranslate checks that no input panics, and that every error names its file.
func FuzzTranslate(f *testing.F) {
	for _, m := range mistakes[:len(mistakes)-1] {
		f.Add(m[0])
	}
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := translate(text); err != nil && !strings.HasPrefix(err.Error(), "f:") {
			t.Errorf("the error names no file: %v", err)
		}
	})
}
