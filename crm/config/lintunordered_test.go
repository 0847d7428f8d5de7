package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnAddressWithACloneNeedsAnOrder(t *testing.T) {
	for _, order := range []string{"", "after = [app-clone]"} {
		_, found := decodeText(`resource "process" "app" {
			command = "/bin/app"
			clone {}
		}
		resource "vip" "ip" {
			ip   = "10.0.0.1"
			with = [app]
			`+order+"\n}", Options{})
		if found.HasErrors() || strings.Contains(fmt.Sprint(found), "add after = [app-clone]") != (order == "") {
			t.Errorf("%q: got %v", order, found)
		}
	}
}
