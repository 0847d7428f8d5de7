package balance

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

func TestWhichFormerTargetsAreKept(t *testing.T) {
	a, b := table.Target{Address: netip.MustParseAddrPort("10.0.0.1:80"), Weight: 1}, table.Target{Address: netip.MustParseAddrPort("10.0.0.2:80"), Weight: 1}
	d := &director{service: Service{Method: table.NAT, Return: table.Route, Listen: []Listen{{Protocol: table.TCP}}}, former: []table.Target{a, b}}
	for _, step := range []struct {
		what          string
		after         time.Duration
		targets, want []table.Target
	}{
		{"a is drained", 0, []table.Target{{Address: a.Address}, b}, []table.Target{a, b}},
		{"a fails", 0, []table.Target{b}, []table.Target{b}},
		{"a returns", 0, []table.Target{a, b}, []table.Target{b}},
		{"the time is over", trackingTime, []table.Target{a, b}, nil},
	} {
		if got := d.withFormer(table.Table{Targets: step.targets}, time.UnixMilli(0).Add(step.after)).Former; !slices.Equal(got, step.want) {
			t.Errorf("%s: got %v, want %v", step.what, got, step.want)
		}
	}
}
