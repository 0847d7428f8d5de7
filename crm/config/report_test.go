package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestOrdersThatContradictEachOtherAreGrave: nothing in such a loop can ever start.
func TestOrdersThatContradictEachOtherAreGrave(t *testing.T) {
	c := &policy.Config{}
	for _, id := range []string{"a", "b", "c"} {
		c.Resources = append(c.Resources, policy.Resource{ID: id, Kind: policy.Primitive, Class: "ocf", Provider: "heartbeat", Type: "Dummy"})
	}
	order := func(first, then string) {
		c.Constraints = append(c.Constraints, policy.Constraint{Order: &policy.Order{ID: first + "-" + then, First: first, Then: then}})
	}
	order("a", "b")
	order("b", "c")
	if found := Problems(Set{}, policy.Check(c)).Grave(); len(found) > 0 {
		t.Errorf("in a row: %v", found)
	}
	order("c", "a")
	if found := Problems(Set{}, policy.Check(c)).Grave(); len(found) != 1 {
		t.Errorf("in a circle: %v", found)
	}
}

// An order against that of a group changes nothing while the group runs, and prevents its next start.
func TestAnOrderAgainstAGroupIsGrave(t *testing.T) {
	dummy := func(id string) policy.Resource {
		return policy.Resource{ID: id, Kind: policy.Primitive, Class: "ocf", Provider: "heartbeat", Type: "Dummy"}
	}
	for orders, grave := range map[string]bool{"ab": false, "ba": true, "ca": true, "xg": false, "ax xc": false, "bx xg": true, "gx xb": true} {
		c := &policy.Config{Resources: []policy.Resource{
			{ID: "g", Kind: policy.Group, Children: []policy.Resource{dummy("a"), dummy("b"), dummy("c")}}, dummy("x"),
		}}
		for pair := range strings.FieldsSeq(orders) {
			c.Constraints = append(c.Constraints, policy.Constraint{Order: &policy.Order{ID: pair, First: pair[:1], Then: pair[1:]}})
		}
		if found := Problems(Set{}, policy.Check(c)).Grave(); (len(found) > 0) != grave {
			t.Errorf("%s: %v", orders, found)
		}
	}
}

func TestColocationsThatLeadInACircleThroughAGroup(t *testing.T) {
	dummy := func(id string) policy.Resource {
		return policy.Resource{ID: id, Kind: policy.Primitive, Class: "ocf", Provider: "heartbeat", Type: "Dummy"}
	}
	for pairs, warned := range map[string]bool{"ab": false, "xa bx": false, "ax xb": true, "gx xb": true, "gx xg": true, "bx xg": true} {
		c := &policy.Config{Resources: []policy.Resource{{ID: "g", Kind: policy.Group, Children: []policy.Resource{dummy("a"), dummy("b")}}, dummy("x")}}
		for pair := range strings.FieldsSeq(pairs) {
			c.Constraints = append(c.Constraints, policy.Constraint{Colocation: &policy.Colocation{ID: pair, Resource: pair[:1], With: pair[1:], Score: "INFINITY"}})
		}
		if found := Problems(Set{}, policy.Check(c)); strings.Contains(fmt.Sprint(found), "form a loop") != warned {
			t.Errorf("%s: %v", pairs, found)
		}
	}
}

// During an upgrade, the daemon may be of a release whose diagnostics have no codes.
func TestQuestionsOfAnOlderDaemon(t *testing.T) {
	found := Diagnostics{{Severity: Warning, Title: "Fencing disabled"}, {Severity: Warning, Title: "No monitor"}}
	if !found.FencingOff() || len(found.Grave()) != 1 || found[1:].FencingOff() {
		t.Errorf("fencing off: %v, grave: %v", found.FencingOff(), found.Grave())
	}
}

func TestADuplicateNamesTheOtherDocument(t *testing.T) {
	text := []byte("resource \"vip\" \"ip\" { ip = \"10.0.0.1\" }\n")
	_, found := Decode(NewSet(Document{Name: "a.hcl", Text: text}, Document{Name: "b.hcl", Text: text}), Options{})
	if errs := found.Errors(); len(errs) != 1 || errs[0].Code != syntax.DuplicateName || errs[0].File != "b.hcl" || errs[0].Object != "a.hcl" {
		t.Errorf("got %#v", errs)
	}
}
