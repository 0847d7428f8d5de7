package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/change/lint"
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

// TestATimeoutThatWorksIsNotReplacedByAHopelessOne: 100ms in place of 100s would end all that runs.
func TestATimeoutThatWorksIsNotReplacedByAHopelessOne(t *testing.T) {
	const disk = "resource \"vip\" \"a\" {\n  ip = \"10.0.0.1\"\n  op \"monitor\" {\n    interval = \"10s\"\n%s  }\n}\n"
	good := fmt.Sprintf(disk, "    timeout = \"20s\"\n")
	old, _ := decodeText(good, Options{})
	opt := Options{ToRun: true, InForce: old.Policy}
	for _, text := range []string{
		"defaults \"op\" { timeout = \"100ms\" }\n" + good,
		fmt.Sprintf(disk, "    timeout = \"20ms\"\n"),
		good + "resource \"process\" \"new\" {\n  op \"stop\" { timeout = \"20ms\" }\n}\n", // deleting it would cost the node
		"options { stonith-timeout = \"90ms\" }\n" + good,
		"defaults \"op\" { timeout = \"900ms\" }\n" + fmt.Sprintf(disk, ""),
	} {
		if _, found := decodeText(text, opt); len(found.Errors()) != 1 || found.Errors()[0].Code != lint.HopelessTimeout {
			t.Errorf("%s\nis not refused once: %s", text, found)
		}
		forced := opt
		forced.Force = true
		if dec, found := decodeText(text, forced); found.HasErrors() {
			t.Errorf("%s\nis refused with -F: %s", text, found)
		} else if _, again := decodeText(text, Options{ToRun: true, InForce: dec.Policy}); again.HasErrors() {
			t.Errorf("%s\nis refused when it is in force: %s", text, again)
		}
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
		if found := Problems(Set{}, policy.Check(c)); strings.Contains(fmt.Sprint(found), "lead in a circle") != warned {
			t.Errorf("%s: %v", pairs, found)
		}
	}
}
