package state

import "testing"

func applyNext(t *testing.T, s *State, c Command, format uint64) (*State, Outcome) {
	t.Helper()
	data, err := c.EncodeFor(format)
	if err != nil {
		t.Fatal(err)
	}
	return Apply(s, Entry{Index: s.Index + 10, Term: 1, Data: data})
}

func TestNoRecipientOfAlertsIsCountedAhead(t *testing.T) {
	note := Command{Alerted: &Alerted{Index: 9, Behind: &Positions{"slow": 4}}}
	for format, want := range map[uint64][2]uint64{7: {4, 4}, 8: {4, 9}} {
		s, _ := applyNext(t, New(), note, format)
		s, _ = applyNext(t, s, Command{Alerted: &Alerted{Index: 3}}, format) // late, from an earlier leader
		if got := [2]uint64{s.AlertedFor("slow"), s.AlertedFor("quick")}; got != want {
			t.Errorf("format %d: got %v, want %v", format, got, want)
		}
	}
}

func TestOnlyACommandThatTakesEffectUsesItsKeyUp(t *testing.T) {
	key := &Once{Key: "k"}
	set := func(node, value string) Command {
		return Command{Once: key, SetAttribute: &SetAttribute{Node: node, Name: "a", Value: value}}
	}
	s, refused := applyNext(t, New(), set("nobody", "1"), 8)
	s, first := applyNext(t, s, set("", "2"), 8)
	s, second := applyNext(t, s, set("", "3"), 8)
	done, _ := s.DoneWith("k")
	if refused.Refused == nil || first.Refused != nil || second.Refused == nil || s.Attributes["a"] != "2" || done.Index != first.Index {
		t.Errorf("%v, %v, %v: the value is %s, by entry %d", refused.Refused, first.Refused, second.Refused, s.Attributes["a"], done.Index)
	}
}
