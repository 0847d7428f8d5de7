package fencing

import (
	"strings"
	"testing"
)

func TestUnknownAction(t *testing.T) {
	offers := Abilities{Known: true, Actions: []Action{Off, On}}.Can
	for setting, unknown := range map[string]bool{"off=of": true, "reboot=rebot": true, "on=onn": true, "reboot=off": false, "reboot=reboot": false, "off=disable": false, "monitor=metadata": false} {
		action, word, _ := strings.Cut(setting, "=")
		if why := UnknownAction(map[string]string{"pcmk_" + action + "_action": word}, offers); (why != "") != unknown {
			t.Errorf("%s: %q", setting, why)
		}
	}
}
