package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/program"
)

const drbdInterval = 5 * time.Second

// restoredFile exists from the moment when this node has discarded its log, until its DRBD volumes are marked.
func (c Config) restoredFile() string { return filepath.Join(c.StateDir, "restored") }

// reportDRBD keeps the state of this node's DRBD volumes in its attributes, for the status on every node.
func (c databaseCluster) reportDRBD(ctx context.Context) {
	_, err := os.Stat(c.cfg.restoredFile())
	for restored := err == nil; ctx.Err() == nil; {
		changed, st := c.machine.changes.wait(), c.machine.State()
		volumes, me := drbd.Volumes(st.Config.Policy), st.Nodes[c.name]
		if (len(volumes) > 0 || restored) && me != nil && me.Phase == state.PhaseMember && c.joined() && c.member.View().Quorum {
			events, failed := drbdEvents(ctx), error(nil) // the next round repeats a failed step
			for _, v := range volumes {
				failed = errors.Join(failed, c.repairDRBD(ctx, st, v.Name, events, restored))
				if now := drbd.ParseEvents(events, v.Name); now != drbd.ReplicaOf(me.Attributes, v.Name) {
					_ = c.SetAttribute(ctx, c.name, drbd.ReplicaPrefix+v.Name, now.String())
				}
			}
			if failed != nil {
				c.log.Warn("cannot resynchronize the DRBD volumes of this restored node yet", "error", failed)
			}
			restored = restored && (failed != nil || os.Remove(c.cfg.restoredFile()) != nil)
			changed = nil
		}
		var again <-chan time.Time
		if len(volumes) > 0 || restored { // an idle daemon sleeps
			again = time.After(drbdInterval)
		} else if changed == nil {
			continue
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-again:
		}
	}
}

// repairDRBD marks this node's copy of a volume after a restore, and later begins a full copy from the primary.
func (c databaseCluster) repairDRBD(ctx context.Context, st *state.State, volume, events string, restored bool) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	mark := drbd.Restored(volume, c.name)
	switch primary, canCopy := drbd.Direction(events, volume); {
	case restored && !primary:
		return c.SetAttribute(ctx, "", mark, "restored")
	case st.Attributes[mark] == "" || !primary && !canCopy:
		return nil
	case canCopy:
		c.log.Warn("this node was restored from an earlier copy: DRBD copies all data from the primary", "volume", volume)
		if _, err := program.Ordinary().Output(exec.CommandContext(ctx, "drbdadm", "invalidate", volume)); err != nil {
			return fmt.Errorf("drbdadm invalidate %s: %w", volume, err)
		}
	}
	return c.SetAttribute(ctx, "", mark, "") // DRBD knows now that the disk is inconsistent, or an operator has chosen this copy
}

// drbdEvents is empty if the kernel cannot be asked. drbdsetup would load a missing module, with default parameters.
func drbdEvents(ctx context.Context) string {
	if _, err := os.Stat("/proc/drbd"); err != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, 2*drbdInterval)
	defer cancel()
	out, _ := program.Ordinary().Output(exec.CommandContext(ctx, "drbdsetup", "events2", "--now", "all"))
	return string(out)
}
