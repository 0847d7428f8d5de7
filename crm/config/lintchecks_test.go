package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestACloneIsNotCheckedAtAFloatingAddress(t *testing.T) {
	const text = `resource "vip" "front" { ip = "10.0.0.9/24" }
resource "systemd" "web" {
  unit = "nginx"
  check "http" { address = %q }
  %s
}
`
	for _, x := range []struct {
		address, clone string
		refused        bool
	}{{"10.0.0.9", "clone {}", true}, {"127.0.0.1", "clone {}", false}, {"10.0.0.9", "", false}} {
		_, found := decodeText(fmt.Sprintf(text, x.address, x.clone), Options{ToRun: true})
		if found.HasErrors() != x.refused || strings.Contains(fmt.Sprint(found), "each instance of") != x.refused {
			t.Errorf("%+v: %v", x, found)
		}
	}
}
