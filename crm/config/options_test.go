package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestAPartOfAKnownName(t *testing.T) {
	for text, meant := range map[string]string{
		`options { maintenance = true }`:                  `"maintenance-mode"?`,
		`defaults "resource" { maintenance-mode = true }`: `"maintenance"?`,
		`defaults "resource" { stickiness = 100 }`:        `"resource-stickiness"?`,
		`defaults "resource" { owner = "web" }`:           "",
	} {
		_, found := decodeText(text, Options{})
		if _, hint, _ := strings.Cut(fmt.Sprint(found), "Did you mean "); found.HasErrors() || !strings.HasPrefix(hint, meant) || meant == "" && hint != "" {
			t.Errorf("%s: %v", text, found)
		}
	}
}
