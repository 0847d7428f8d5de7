package balance

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

func TestFreePorts(t *testing.T) {
	tcp := func(first, last uint16) table.Listen {
		return table.Listen{Protocol: table.TCP, First: first, Last: last}
	}
	taken := []table.Listen{tcp(443, 443), {Protocol: table.UDP, First: 53, Last: 53}, tcp(80, 90), tcp(82, 82), tcp(1, 1), tcp(60000, 65535)}
	if got, want := fmt.Sprint(freePorts(taken)), "[tcp:2-79 tcp:91-442 tcp:444-59999]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
