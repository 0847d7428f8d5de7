package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestACheckIntervalThatLooksLikeMilliseconds(t *testing.T) {
	for interval, warned := range map[string]bool{`2000`: true, `"2000"`: true, `"2000s"`: false, `"2000ms"`: false, `60`: false} {
		dec, found := decodeText("resource \"process\" \"web\" {\ncommand = \"/bin/web\"\ncheck \"http\" { interval = "+interval+" }\n}", Options{})
		if found.HasErrors() || len(dec.Policy.Resources[0].Operations.List) != 1 || strings.Contains(fmt.Sprint(found), "means 33m20s") != warned {
			t.Errorf("%s: %v", interval, found)
		}
	}
}

func TestACheckThatMayFailAHealthyService(t *testing.T) {
	for _, c := range []struct{ ready, check, want string }{
		{"tcp:127.0.0.1:9005", `"http" {}`, "port = 9005"},
		{"http://[::1]:9005/up", `"smtp" {}`, "tests port 25"},
		{"tcp:127.0.0.1:9005", `"http" { port = 80 }`, ""},
		{"tcp:127.0.0.1:443", `"http" { tls = true }`, ""},
		{"tcp:127.0.0.1:9005", `"exec" { command = "/bin/true" }`, ""},
		{"/run/web:1", `"http" {}`, ""},
		{"/run/web", `"http" { timeout = "3ms" }`, "a timeout of 3ms"},
		{"/run/web", `"http" { timeout = "300ms" }`, ""},
	} {
		_, found := decodeText(fmt.Sprintf(`resource "process" "web" {
  command = "/bin/web"
  ready   = %q
  check %s
}`, c.ready, c.check), Options{})
		said := fmt.Sprint(found)
		warned := strings.Contains(said, "tests port") || strings.Contains(said, "a timeout of")
		if found.HasErrors() || !strings.Contains(said, c.want) || warned != (c.want != "") {
			t.Errorf("%+v: %v", c, found)
		}
	}
}

func TestAQuorumThatBansDirectorsForGood(t *testing.T) {
	for _, c := range []struct {
		own, group string
		quorum     int
		warned     bool
	}{
		{"migration-threshold = 1", "", 1, true},
		{"", "migration-threshold = 2", 1, true},
		{"migration-threshold = 1", `failure-timeout = "1min"`, 1, false},
		{`migration-threshold = "INFINITY"`, "migration-threshold = 1", 1, false},
		{"migration-threshold = 1", "", 0, false},
		{"", "", 1, false},
	} {
		_, found := decodeText(fmt.Sprintf(`group "front" {
  meta { %s }
  resource "virtual_server" "lb" {
    listen = "tcp:25"
    quorum = %d
    server "a" { address = "10.0.1.21" }
    meta { %s }
  }
  resource "vip" "ip" { ip = "10.0.0.100" }
}`, c.group, c.quorum, c.own), Options{})
		if found.HasErrors() || strings.Contains(fmt.Sprint(found), "migration-threshold and eventually ban") != c.warned {
			t.Errorf("%+v: %v", c, found)
		}
	}
}
