package daemon

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbservice"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd/restore"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// executorAgent is the agent with which the executor runs an operation.
func (d *Daemon) executorAgent(spec agents.Spec) (agents.Agent, error) {
	a, err := d.agents.Lookup(spec)
	if err == nil && trait.Mirror.Has(spec.Class, spec.Type) {
		a = d.agents.restored.Around(a)
	}
	return a, err
}

// watchDRBDRestores compares the records often while DRBD writes or a volume is unsettled, and rarely otherwise.
func (d *Daemon) watchDRBDRestores(ctx context.Context) {
	var counters []byte
	var failing bool
	var compareErr error
	var lastChange, lastRound, lastComparison time.Time
	for ctx.Err() == nil {
		var next <-chan time.Time
		changed := d.machine.Changed()
		if len(drbd.Volumes(d.machine.State().Config.Policy)) > 0 { // an idle daemon sleeps
			now, err := os.ReadFile("/proc/drbd")
			written := err == nil && (!bytes.Equal(now, counters) || !bytes.Contains(now, []byte("dw:"))) // DRBD 9 has no counters there
			if counters = now; written {
				lastChange = time.Now()
			}
			// The peer raises its count at most one interval after this node has seen the same write.
			if time.Since(lastChange) < 4*restore.Interval || time.Since(lastRound) > drbdInterval {
				unsettled, err := d.agents.restored.Round(ctx, written) // the next round repeats a failed step
				if len(unsettled) > 0 {
					lastChange = time.Now()
				}
				if time.Since(lastComparison) > restore.CompareInterval {
					compareErr, lastComparison = d.agents.restored.Compare(ctx), time.Now()
				}
				if err = errors.Join(err, compareErr); err != nil && !failing {
					d.log.Warn("cannot check whether a DRBD volume was restored", "error", err)
				}
				failing = err != nil
				lastRound = time.Now()
			}
			changed, next = nil, time.After(restore.Interval)
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-next:
		}
	}
}

// drbdHost is the [restore.Host] of a daemon.
type drbdHost struct {
	databaseCluster
	clients map[string]*api.Client // the guard makes one call of Peers at a time
}

func (h drbdHost) Volumes() []string {
	return lists.Map(drbd.Volumes(h.machine.State().Config.Policy), func(v drbd.Volume) string { return v.Name })
}

// resource returns the primitive of a volume.
func (h drbdHost) resource(volume string) *policy.Resource {
	config := h.machine.State().Config.Policy
	for _, v := range drbd.Volumes(config) {
		if v.Name == volume {
			return state.FindResource(config, v.Primitive)
		}
	}
	return &policy.Resource{}
}

func (h drbdHost) LeftAlone(volume string) bool { return h.leftAlone(h.resource(volume).ID) }

func (drbdHost) Running(ctx context.Context, volume string) bool {
	return drbd.ParseEvents(drbdEvents(ctx), volume).Disk != ""
}

func (drbdHost) Sync(ctx context.Context, volume string) drbd.Sync {
	return drbd.ParseSync(drbdEvents(ctx), volume)
}

func (h drbdHost) Waiting(volume, peer string) bool {
	st := h.machine.State()
	promoted, runs := st.Instances(h.resource(volume).ID)[peer]
	return runs && !promoted && drbd.ReplicaOf(st.Nodes[peer].Attributes, volume).Disk == drbd.UpToDate && drbd.FenceOf(st.Attributes, volume) == nil
}

func (h drbdHost) Drbdadm(ctx context.Context, command, volume string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	args := append(strings.Fields(command), volume)
	if file, _ := static.Value(h.resource(volume).Params, "drbdconf"); file != "" {
		args = append([]string{"-c", file}, args...)
	}
	out, err := program.Ordinary().Output(exec.CommandContext(ctx, "drbdadm", args...))
	if err != nil {
		return "", fmt.Errorf("drbdadm %s %s: %w: %s", command, volume, err, out)
	}
	return string(out), nil
}

func (h drbdHost) Peers(ctx context.Context, seen map[string]uint64) (records map[string]restore.Record, failed error) {
	ctx, cancel := context.WithTimeout(ctx, drbdInterval)
	defer cancel()
	records, volumes := map[string]restore.Record{}, h.Volumes()
	for name, n := range h.machine.State().Nodes {
		_, known := seen[name]
		if name == h.name || n.Phase != state.PhaseMember || !known && !slices.ContainsFunc(volumes, func(v string) bool { return drbd.ReplicaOf(n.Attributes, v).Disk != "" }) {
			continue
		}
		if r, err := h.ask(ctx, name); err == nil {
			records[name] = r
		} else if apitypes.AsError(err).Kind != apitypes.NoSuch { // release 0.4 keeps no record
			failed = errors.Join(failed, fmt.Errorf("cannot ask %s whether this node was restored from an earlier copy: %w", name, err))
		}
	}
	return records, failed
}

func (h drbdHost) ask(ctx context.Context, node string) (r restore.Record, err error) {
	client := h.clients[node]
	if delete(h.clients, node); client == nil {
		if client, err = h.peer(node); err != nil {
			return r, err
		}
	}
	reading, err := client.ReadDatabase(ctx, dbservice.DRBDRecord, apitypes.ReadingRequest{})
	if err != nil {
		client.Close()
		return r, err
	}
	h.clients[node] = client
	return r, json.Unmarshal([]byte(reading.Lineage), &r)
}

func (h drbdHost) Hold(ctx context.Context, volume, peer string) {
	if h.Attribute(h.name, restore.HeldPrefix+volume) != peer {
		_ = h.SetAttribute(ctx, h.name, restore.HeldPrefix+volume, peer) // the next round repeats it
	}
}

func (h drbdHost) Log(volume, text string) { h.log.Warn(text, "volume", volume) }
