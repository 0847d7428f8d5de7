package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestADiskThatIsMountedByHandIsNotMountedAgain(t *testing.T) {
	for _, node := range []string{"n1", "n2", "n3"} {
		w := three(t, 5, cluster())
		report := func(text string) {
			w.apply(state.Command{By: node, SetAttribute: &state.SetAttribute{Node: node, Name: fault.AsideAttribute, Value: text}})
		}
		w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "a", TargetRole: new("Stopped")}})
		w.run(10 * time.Second)
		report("a /mnt")
		w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "a", TargetRole: new("")}})
		if w.run(time.Minute); w.on("a") != "" || w.on("b") != "" || w.on("d") == "" {
			w.fail("while %s has the disk, a is on %q, b on %q, d on %q", node, w.on("a"), w.on("b"), w.on("d"))
		}
		report("")
		w.run(5 * time.Second)
		w.wantRunning("a", "b")
	}
}
