package lint_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
)

func TestTheWayBackNeedsASecondAddress(t *testing.T) {
	const inside = `resource "vip" "inside" { ip = "10.0.1.1" }`
	for _, c := range []struct {
		way, more string
		warned    bool
	}{{"route", "", true}, {"route", inside, false}, {"masquerade", "", false}} {
		_, found := decodeText(fmt.Sprintf(`group "g" {
			resource "virtual_server" "lb" {
				address = "10.0.0.1"
				listen  = "tcp:80"
				return  = %q
				server "a" { address = "10.0.1.11" }
			}
			resource "vip" "outside" { ip = "10.0.0.1" }
			%s
		}`, c.way, c.more), config.Options{})
		if found.HasErrors() || strings.Contains(fmt.Sprint(found), "clients hang") != c.warned {
			t.Errorf("%+v: got %v", c, found)
		}
	}
}

func TestUnlikelyServersDrawAWarning(t *testing.T) {
	const heavy = "server \"a\" {\naddress = \"10.0.1.11\"\nweight = 100\n}\n"
	for servers, want := range map[string]string{
		"servers = app": "reply to clients directly",
		heavy + `server "b" { address = "10.0.1.12" }`: "default weight 1",
	} {
		_, found := decodeText(fmt.Sprintf(`resource "process" "app" {
			command = "/bin/app"
			clone {}
		}
		group "g" {
			resource "virtual_server" "lb" {
				address = "10.0.0.1"
				listen  = "tcp:80"
				return  = "route"
				%s
			}
			resource "vip" "outside" { ip = "10.0.0.1" }
			resource "vip" "inside" { ip = "10.0.1.1" }
		}`, servers), config.Options{})
		if found.HasErrors() || !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("%s: got %v", servers, found)
		}
	}
}

func TestAnAddressOfAnotherFamilyIsNoWayBack(t *testing.T) {
	for second, warned := range map[string]bool{"10.0.1.1": false, "fd00::1": true} {
		_, found := decodeText(`group "g" {
			resource "virtual_server" "lb" {
				address = "10.0.0.100"
				listen  = "tcp:80"
				return  = "route"
				server "a" { address = "10.0.1.11" }
			}
			resource "vip" "first" { ip = "10.0.0.100" }
			resource "vip" "second" { ip = "`+second+`" }
		}`, config.Options{})
		if strings.Contains(fmt.Sprint(found), "clients hang") != warned {
			t.Errorf("%s: %v", second, found)
		}
	}
}
