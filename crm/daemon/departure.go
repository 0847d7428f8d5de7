package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// An only voter that has rebooted must know that its former voters are not running the cluster (rule R6 in
// membership/core). SBD can neither fence a node whose daemon was stopped nor tell whether it is off. So a daemon
// that stops without a vote leaves a departure mark in its slot, which the only voter accepts as its answer.
//
// Invariant: no daemon takes part in the cluster while a majority of the disks show its mark.

// departure is the record, in the state directory, of a mark that may be on the disks.
type departure struct {
	Slot  string   `json:"slot"`
	Disks []string `json:"disks"`
}

const (
	departureDiskLimit = 3 * time.Second  // for one access to a disk
	departureWait      = 10 * time.Second // for disks that appear late in a boot
)

func (d *Daemon) departureFile() string { return filepath.Join(d.cfg.StateDir, "sbd-departure.json") }

// departureOf says where a node's mark belongs. Disks is empty without SBD.
func (d *Daemon) departureOf(node string) departure {
	w := selfFencingOf(d.machine.State(), node, d.hasWitness())
	return departure{w.slot, strings.Fields(w.disks)}
}

func (p departure) set(departed bool) error {
	disks, err := sbd.Open(p.Disks, departureDiskLimit)
	if disks == nil { // otherwise err is about single disks, which report it again when they are used
		return err
	}
	defer disks.Close()
	return disks.SetDeparted(p.Slot, departed)
}

func (p departure) isMarked() bool {
	disks, _ := sbd.Open(p.Disks, departureDiskLimit) // disks that cannot be opened show no mark
	defer disks.Close()
	return disks.Departed(p.Slot)
}

// markDeparture is called when this node has left cleanly and no longer watches its slot.
func (d *Daemon) markDeparture() {
	p, self, n := d.departureOf(d.name), d.member.View().Named(d.name), d.machine.State().Nodes[d.name]
	if len(p.Disks) == 0 || self.Voter || !self.Voted || !d.member.Replayed() || n == nil || len(n.Kept) > 0 {
		return
	}
	text, err := json.Marshal(p)
	if err == nil {
		err = durable.WriteFile(d.departureFile(), text, 0o600)
	}
	if err == nil {
		err = p.set(true)
	}
	if err != nil {
		d.log.Warn("cannot record this node's departure on the SBD disks: if the other node reboots, it will wait for this node", "error", err)
	}
}

// clearDeparture removes the mark of an earlier daemon. It must succeed before the log is opened.
func (d *Daemon) clearDeparture(ctx context.Context) error {
	file := d.departureFile()
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var p departure
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	if err != nil {
		return fmt.Errorf("cannot read %s: %w", file, err)
	}
	ctx, cancel := context.WithTimeout(ctx, departureWait)
	defer cancel()
	for err = p.set(false); err != nil; err = p.set(false) {
		if sleep.For(ctx, time.Second) != nil {
			return fmt.Errorf("this node cannot return without its SBD disks; if the cluster no longer uses them, remove %s: %w", file, err)
		}
	}
	return os.Remove(file)
}

// awaited lists the former voters that this node waits for.
func (d *Daemon) awaited() (names []string) {
	for _, m := range d.member.View().Members {
		if m.Awaited {
			names = append(names, m.Name)
		}
	}
	return names
}

// excuseDeparted ends the wait for former voters once all of them show the mark. They are excused together,
// because one that is running could pass the cluster on to one that was excused earlier.
func (d *Daemon) excuseDeparted(ctx context.Context) {
	unmarked := func(node string) bool { return !d.departureOf(node).isMarked() }
	for waiting := true; waiting; waiting = d.member.View().Waiting {
		if sleep.For(ctx, time.Second) != nil {
			return
		}
		names := d.awaited()
		if slices.ContainsFunc(names, unmarked) {
			continue
		}
		for _, name := range names {
			// Boot 0 only ends the wait. It cannot start a takeover if the member has answered meanwhile.
			if _, err := d.member.TakeOver(ctx, name, 0, nil, false); err == nil {
				d.log.Info("starting without a node whose SBD slot shows that it has stopped", "node", name)
			}
		}
	}
}
