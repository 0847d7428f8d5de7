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

func TestAHostMapWithCommas(t *testing.T) {
	for text, wrong := range map[string]bool{"n1:1,n2:2": true, "n1:1,2;n2:3,4": false, "n1:aa:bb,cc:dd": false} {
		if _, problems := (Device{Params: map[string]string{"pcmk_host_map": text}}).Settings(); (len(problems) > 0) != wrong {
			t.Errorf("%s: %v", text, problems)
		}
	}
}
