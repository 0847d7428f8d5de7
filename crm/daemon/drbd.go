package daemon

import (
	"context"
	"os"
	"os/exec"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const drbdInterval = 5 * time.Second

// reportDRBD keeps the state of this node's DRBD volumes in its attributes, for the status on every node.
func (c databaseCluster) reportDRBD(ctx context.Context) {
	last := map[string]drbd.Replica{}
	for {
		changed, st := c.machine.Changed(), c.machine.State()
		if volumes := drbd.Volumes(st.Config.Policy); len(volumes) == 0 { // an idle daemon sleeps
			select {
			case <-ctx.Done():
			case <-changed:
			}
		} else if me := st.Nodes[c.name]; me != nil && me.Phase == state.PhaseMember && c.joined() && c.member.View().Quorum {
			events := drbdEvents(ctx)
			for _, v := range volumes {
				now, before := drbd.ParseEvents(events, v.Name), last[v.Name]
				if last[v.Name] = now; now.Connection == "StandAlone" && before.Connection != now.Connection {
					now.Connection = "Unconnected" // each start passes through StandAlone, which is critical if it lasts
				}
				if now == (drbd.Replica{Disk: drbd.UpToDate, Connection: drbd.Connected}) && c.agents.restored.Record().Copies[v.Name].Unverified {
					now.Disk = drbd.Unverified
				}
				if now != drbd.ReplicaOf(me.Attributes, v.Name) {
					_ = c.SetAttribute(ctx, c.name, drbd.ReplicaPrefix+v.Name, now.String()) // the next round repeats it
				}
			}
		}
		if sleep.For(ctx, drbdInterval) != nil {
			return
		}
	}
}

// drbdEvents is empty if the kernel cannot be asked. drbdsetup would load a missing module, with default parameters.
func drbdEvents(ctx context.Context) string {
	if _, err := os.Stat("/proc/drbd"); err != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, 2*drbdInterval)
	defer cancel()
	out, _ := program.Ordinary().Output(exec.CommandContext(ctx, "drbdsetup", "events2", "--now", "--statistics", "all"))
	return string(out)
}
