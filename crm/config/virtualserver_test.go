package config

import (
	"fmt"
	"strings"
	"testing"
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
		}`, c.way, c.more), Options{})
		if found.HasErrors() || strings.Contains(fmt.Sprint(found), "clients hang") != c.warned {
			t.Errorf("%+v: got %v", c, found)
		}
	}
}
