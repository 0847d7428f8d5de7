package postgres

import (
	"testing"

	"github.com/holdfast-ha/holdfast/internal/datagate"
)

func TestWhichReadingCoversAnother(t *testing.T) {
	primary := datagate.Reading{Position: "0/9000 on timeline 2", Lineage: "77\n1\t0/5000\tno recovery target specified\n"}
	for other, want := range map[datagate.Reading]bool{
		primary: true,
		{Position: "0/9008 on timeline 2", Lineage: primary.Lineage}:      false,
		{Position: "0/5000 on timeline 1", Lineage: "77\n"}:               true,
		{Position: "0/5008 on timeline 1", Lineage: "77\n"}:               false,
		{Position: "0/5000 on timeline 1", Lineage: "7\n"}:                false,
		{Position: "0/6000 on timeline 2", Lineage: "77\n1\t0/4000\tx\n"}: false,
	} {
		if got := new(Agent).Covers(primary, other); got != want {
			t.Errorf("%+v: %t", other, got)
		}
	}
}
