package db

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/datagate"
)

// The primary n1 was restored, and has since written past the position of n2 and n3, which hold the newer data.
func TestWhichWritesACommandDiscards(t *testing.T) {
	held := datagate.Comparison{Source: "n1", Position: "5", SourcePosition: "3", Extra: "4-5"}
	s := Survey{
		Copies: []Copy{
			{Node: "n1", Reading: datagate.Reading{Position: "7"}},
			{Node: "n2", Reading: datagate.Reading{Position: "5"}, Held: held},
			{Node: "n3", Error: "the server is not running", Held: held},
			{Node: "n4", Reading: datagate.Reading{Position: "6"}},
			{Node: "n5", Error: "the node is offline"},
			{Node: "n6", Reading: datagate.Reading{Empty: true}},
		},
		Covers: func(a, b datagate.Reading) bool { return b.Position != "" && a.Position >= b.Position },
	}
	const unknown = "n5 may have writes that n1 lacks: the position of n5 is unknown (the node is offline), and n1 is at 7"
	for _, x := range []struct {
		got  []string
		want string
	}{
		{s.Rebuild("n2", "n1"), "n2 has writes that n1 lacks (4-5): n2 is at 5, and n1 at 3; these writes are also on n3"},
		{s.Rebuild("n4", "n1"), ""},
		{s.Rebuild("n5", "n1"), unknown + "; no other node is known to have these writes"},
		{s.Rebuild("n6", "n1"), ""},
		{Survey{s.Copies[:3], s.Covers}.Promote("n2"), "n1 may have writes that n2 lacks: n1 is at 7, and n2 is at 5"},
		{Survey{s.Copies[:1], s.Covers}.Promote("n1"), ""},
	} {
		if got := strings.Join(x.got, "\n"); got != x.want {
			t.Errorf("got %q\nwant %q", got, x.want)
		}
	}
}
