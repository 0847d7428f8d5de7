package api

import (
	"strings"
	"testing"
)

func TestNoTakeoverIsPromisedThatNeedsAPerson(t *testing.T) {
	const confirm = "'crm node confirm-off n2'"
	for _, c := range []struct {
		alone     Alone
		byHand    string
		want, not string
	}{
		{AloneReady, "", "may take over", confirm},
		{AloneReady, "no fence device can fence n2", confirm, "may take over"},
		{AloneFencing, "", confirm, "not fenced"},
		{AloneFencing, "fencing is switched off", confirm, "is being fenced"},
	} {
		members := []Member{{Name: "n1", Voter: true}, {Name: "n2", Voter: true}, {Name: "n3"}}
		got := Cluster{Self: "n1", Voters: 2, Members: members, Alone: c.alone, ByHand: c.byHand}.Takeover()
		if !strings.Contains(got, c.want) || !strings.Contains(got, c.byHand) || strings.Contains(got, c.not) {
			t.Errorf("%s, %q: %s", c.alone, c.byHand, got)
		}
	}
}
