package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
)

func TestEditsOfReaches(t *testing.T) {
	set := NewSet(Document{Name: "a.hcl", Text: []byte(`group "g" {
  reaches = ["10.0.0.1"]
  resource "systemd:a" "a" {}
  resource "systemd:b" "b" {}
}
`)})
	for want, edit := range map[string]func() (Set, error){
		"g[10.0.0.1]":            func() (Set, error) { return SetMeta(set, "g", "priority", "1") },
		"g[10.0.0.2 10.0.0.3]":   func() (Set, error) { return SetMeta(set, "g", "reaches", "10.0.0.2 10.0.0.3") },
		"":                       func() (Set, error) { return DeleteMeta(set, "g", "reaches") },
		"a[10.0.0.1]b[10.0.0.1]": func() (Set, error) { next, _, err := Ungroup(set, "g"); return next, err },
	} {
		next, err := edit()
		d, found := Decode(next, Options{NoLints: true})
		got := ""
		for _, n := range reach.Needs(d.Policy) {
			got += fmt.Sprint(n.Top.ID, n.Addresses)
		}
		if err != nil || found.HasErrors() || got != want {
			t.Errorf("got %s, want %s: %v %v", got, want, err, found)
		}
		if text := string(Encode(d, "all.hcl").Text); want != "" && !strings.Contains(text, `reaches = ["10.0.0.`) {
			t.Errorf("it is written as\n%s", text)
		}
	}
}
