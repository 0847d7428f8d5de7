package lint_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
)

func TestAdviceOnWhatPlacesAnAddress(t *testing.T) {
	const text = `group "front" {
  meta { resource-stickiness = 0 }
  resource "virtual_server" "lb" {
    listen = "tcp:80"
    server "a" { address = "10.0.1.1" }
  }
  resource "vip" "ip" { ip = "10.0.0.100/24" }
}
resource "vip" "side" {
  ip   = "10.0.0.101"
  with = [front]
}
`
	const tracked = `location "tracked" {
  resource = front
  rule {
    when  = node.attr.chk == "passes"
    score = 20
  }
}
`
	const sticky = "defaults \"resource\" { resource-stickiness = 100 }\n"
	const itself = "only the cluster's own addresses"
	const addsUp, cutOff = `of "side" also applies to "front"`, "loses only the client network"
	const outweighs, script = `total stickiness of "front" is 2000,`, "resource \"process\" \"chk\" {\ncommand = \"/bin/loop\"\nclone {}\n}\n"
	held := strings.Replace(text, "stickiness = 0", "stickiness = 1000", 1) + script
	for name, c := range map[string]struct{ text, links, want string }{
		"one network":             {text, "10.0.0.11:7413", ""},
		"another network":         {text, "10.0.9.11:7413", cutOff},
		"two links":               {text, "10.0.0.11:7413 10.0.9.11:7413", cutOff},
		"a tracked script":        {text + tracked, "10.0.9.11:7413", cutOff},
		"the manual's test":       {text + strings.Replace(tracked, "20", "100000", 1), "10.0.9.11:7413", ""},
		"reaches":                 {strings.Replace(text, "meta {", "reaches = [\"10.0.0.1\"]\nmeta {", 1), "10.0.9.11:7413", ""},
		"only its own addresses":  {strings.Replace(text, "meta {", "reaches = [\"10.0.0.100\", \"10.0.9.11\"]\nmeta {", 1), "10.0.9.11:7413", itself},
		"a ping":                  {text + strings.Replace(tracked, "chk", "pingd", 1), "10.0.9.11:7413", ""},
		"stickiness alone":        {text + sticky, "", ""},
		"stickiness and a weight": {text + sticky + tracked, "", addsUp},
		"its own stickiness":      {held + tracked, "", outweighs},
		"with a preference":       {strings.Replace(held, "meta {", "prefers = { n1 = 150, n2 = 100 }\nmeta {", 1) + strings.Replace(tracked, "20", "2040", 1), "", outweighs},
		"a score above it":        {held + strings.Replace(tracked, "20", "5000", 1), "", ""},
		"as advised":              {strings.Replace(text, "with =", "meta { resource-stickiness = 0 }\nwith =", 1) + sticky + tracked, "", ""},
	} {
		_, found := decodeText(c.text, config.Options{NodeAddresses: map[string][]string{"n1": strings.Fields(c.links)}})
		for _, advice := range []string{addsUp, cutOff, outweighs, itself} {
			if found.HasErrors() || strings.Contains(fmt.Sprint(found), advice) != (advice == c.want) {
				t.Errorf("%s: %v", name, found)
			}
		}
	}
}

func TestAnUnfencedVirtualMACNeedsReaches(t *testing.T) {
	for lines, warns := range map[string]bool{"": false, `requires = "nothing"`: true, "requires = \"nothing\"\nreaches = [\"10.0.0.1\"]": false} {
		_, found := decodeText("resource \"vip\" \"ip\" {\nip = \"10.0.0.100/24\"\ninterface = \"eth0\"\nmac = \"00:00:5e:00:01:33\"\n"+lines+"\n}\n", config.Options{})
		if found.HasErrors() || strings.Contains(fmt.Sprint(found), "can take the virtual MAC") != warns {
			t.Errorf("%s: %v", lines, found)
		}
	}
}

func TestAServiceThatComesUnderATrackedScript(t *testing.T) {
	const text = `resource "process" "chk" {
  command     = "/bin/loop"
  environment = "SCRIPT=/bin/ask RESULT=/run/holdfast-track-1"
  clone {}
}
location "tracked" {
  resource = front
  rule {
    when  = !defined(node.attr.chk) || node.attr.chk != "passes"
    score = -INFINITY
  }
}
group "front" {
  resource "vip" "ip" { ip = "10.0.0.100/24" }
  %s
}
`
	const nginx = `resource "systemd" "nginx" { unit = "nginx.service" }`
	beside := func(lines string) string {
		return "}\nresource \"systemd\" \"nginx\" {\nunit = \"nginx.service\"\n" + lines
	}
	for _, c := range []struct {
		before, after        string
		force, told, refused bool
	}{
		{},
		{after: nginx, told: true, refused: true},
		{after: nginx, force: true, told: true},
		{before: nginx, after: nginx},
		{after: beside("with = [ip]"), told: true, refused: true},
		{after: beside("after = [front]\nclone {}"), told: true, refused: true},
		{after: beside("clone {}")},
	} {
		old, _ := decodeText(fmt.Sprintf(text, c.before), config.Options{})
		_, found := decodeText(fmt.Sprintf(text, c.after), config.Options{InForce: old.Policy, ToRun: true, Force: c.force})
		if found.HasErrors() != c.refused || strings.Contains(fmt.Sprint(found), "can never restart") != c.told {
			t.Errorf("%+v: %v", c, found)
		}
	}
}

func TestAnEditedTrackerIsJudged(t *testing.T) {
	for edit, want := range map[string]string{
		"TIMEOUT=2s":              "",
		`SCRIPT="sh -c 'a || b'"`: "",
		"TIMEOUT=500ms":           "specify a number of seconds",
		"INTERVAL=":               "specify a number of seconds",
		"FALL=two":                "specify a number of consecutive results",
		"FIRST=yes":               "set FIRST=fails",
		"ATTRIBUTE=other":         "set ATTRIBUTE=chk",
		"RESULT=/run/b":           "set RESULT=/run/a",
		"SCRIPT='a && b'":         "one program",
		"SCRIPT='! a'":            "one program",
	} {
		_, found := decodeText(fmt.Sprintf(`resource "process" "chk" {
			command     = "/bin/loop /run/holdfast-track-$ATTRIBUTE.out"
			environment = %q
			ready       = "/run/a"
		}`, "SCRIPT=true ATTRIBUTE=chk INTERVAL=2 TIMEOUT=2 FALL=1 RISE=1 RESULT=/run/a "+edit), config.Options{ToRun: true})
		if found.HasErrors() != (want != "") || !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("%s: %v", edit, found)
		}
	}
}

func TestATrackAgentDeclaresWhatItTests(t *testing.T) {
	const text = `resource "literal:holdfast:track" "chk" {
  command = "/bin/ask"
  %s
  clone {}
}
resource "systemd" "web" { unit = "nginx.service" }
location "tracked" {
  resource = web
  rule {
    when  = node.attr.chk != "passes"
    score = -INFINITY
  }
}
`
	for tests, refused := range map[string]bool{"": true, `tests = "nginx"`: true, `tests = "haproxy"`: false} {
		_, found := decodeText(fmt.Sprintf(text, tests), config.Options{ToRun: true})
		if found.HasErrors() != refused || strings.Contains(fmt.Sprint(found), string(lint.ServiceUnderScript)) != refused {
			t.Errorf("%q: %v", tests, found)
		}
	}
}
