package sbd

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestABeatIsReadAsItWasWritten(t *testing.T) {
	h := DefaultHeader()
	want := Beat{State: Ending, Watchdog: 5 * time.Second, Boot: 1 << 40, Count: 12}
	b := h.EncodeBeat("n1", want)
	if got := beatIn(b); got != want {
		t.Errorf("%+v comes back as %+v", want, got)
	}
	if name, err := DecodeSlot(b); name != "n1" || err != nil {
		t.Errorf("the slot is of %q, %v", name, err)
	}
	b[markAt+9]++
	if got := beatIn(b); got != (Beat{}) {
		t.Errorf("a torn beat is read as %+v", got)
	}
	m := Message{Kind: Reset, From: "n2", Boot: 7}
	if got, err := DecodeMessage(h.EncodeMessage(m)); got != m || err != nil {
		t.Errorf("%+v comes back as %+v, %v", m, got, err)
	}
}

// TestNodesThatComeTogetherTakeSlotsOfTheirOwn, also where one of them writes over
// what another has just claimed.
func TestNodesThatComeTogetherTakeSlotsOfTheirOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		set, paths := disks(t, 1)
		names := []string{"n3", "n4", "n5", "n6"}
		for _, name := range names {
			go func() {
				own := NewOwnSlot(paths[0], name, 1, time.Minute)
				defer own.Close()
				for {
					if _, err := own.Look(t.Context()); err == nil {
						return
					}
				}
			}()
		}
		time.Sleep(time.Minute)
		_, slots, err := set[0].Slots()
		var owners []string
		for _, s := range slots {
			owners = append(owners, s.Node)
		}
		slices.Sort(owners)
		if err != nil || strings.Join(owners, " ") != "n1 n2 n3 n4 n5 n6" {
			t.Errorf("the slots are of %v, %v", owners, err)
		}
	})
}

// TestWhichMessagesSurviveAStart: those for this boot, in which the program may
// have been started anew.
func TestWhichMessagesSurviveAStart(t *testing.T) {
	reset := Message{Kind: Reset, From: "n2"}
	for name, c := range map[string]struct {
		beat  Beat
		found Message
		want  Kind
	}{
		"for an earlier boot":       {Beat{Boot: 6, State: Watched}, reset, Clear},
		"for this one":              {Beat{Boot: 7, State: Watched}, reset, Reset},
		"for this one, by its name": {Beat{Boot: 6, State: Watched}, Message{Kind: Reset, From: "n2", Boot: 7}, Reset},
		"of nobody knows when":      {Beat{}, reset, Clear},
		"exit":                      {Beat{Boot: 7, State: Watched}, Message{Kind: Exit, From: "n2"}, Clear},
	} {
		_, paths := disks(t, 1)
		h := DefaultHeader()
		put(t, paths[0], 1, h.EncodeBeat("n1", c.beat))
		put(t, paths[0], 2, h.EncodeMessage(c.found))
		own := NewOwnSlot(paths[0], "N1", 7, time.Minute)
		sight, err := own.Look(t.Context())
		if err != nil || sight.Message.Kind != c.want {
			t.Errorf("%s: %+v, %v", name, sight, err)
		}
		if err := own.Close(); err != nil {
			t.Error(err)
		}
	}
}
