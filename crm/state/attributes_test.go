package state

import "testing"

func TestAFencedNodeCannotReplaceAClusterAttribute(t *testing.T) {
	record := func(by string, format uint64) Command {
		return Command{By: by, Log: format, SetAttribute: &SetAttribute{Name: "postgres-db", Value: by}}
	}
	h := begin(t)
	h.join("n1", 1, 1)
	h.join("n2", 1, 1)
	h.must(record("n2", 11))
	h.s = Fenced(h.s, "n2")
	h.must(record("n2", 10)) // entries of released formats keep their meaning
	h.must(record("n1", 11))
	h.refused(Conflict, "n2 was fenced", record("n2", 11))
	if got := h.s.Attributes["postgres-db"]; got != "n1" {
		t.Errorf("the record names %s", got)
	}
	h.join("n2", 2, 2)
	h.must(record("n2", 11))
}
