package sim

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// fileDisk holds a host's managed files in the order of proxyFiles. A file's content is also its checksum.
type fileDisk struct {
	installed, backups [2]string
	records            [2]file.Record
	journal            []file.Switch
}

// filePass is the [file.Host] of one pass. It works on a copy of the disk and records the result of each write. The
// daemon replays the writes in virtual time, so that a start or a power loss can occur between any two.
type filePass struct {
	fileDisk
	wanted  [2]string
	writes  []fileDisk
	failsIn int // counts down to a write that fails
}

func slot(path string) int { return slices.Index(proxyFiles, path) }

func (p *filePass) write(change func()) error {
	if p.failsIn--; p.failsIn == 0 {
		return errDisk
	}
	change()
	p.writes = append(p.writes, p.fileDisk)
	return nil
}

func (p *filePass) Sums(path string) (want, have string, err error) {
	return p.wanted[slot(path)], p.installed[slot(path)], nil
}

func (p *filePass) Stage(_, checked []string) map[string]error {
	if last := checked[len(checked)-1]; strings.HasSuffix(p.wanted[slot(last)], invalid) {
		return map[string]error{last: errors.New("the check failed")}
	}
	return nil
}

func (p *filePass) Backup(path string, _ bool) error {
	return p.write(func() { p.backups[slot(path)] = p.installed[slot(path)] })
}

func (p *filePass) Commit(path string) error {
	return p.write(func() { p.installed[slot(path)] = p.wanted[slot(path)] })
}

func (p *filePass) Restore(path string) error {
	return p.write(func() { p.installed[slot(path)] = p.backups[slot(path)] })
}

func (p *filePass) Save(path string, r file.Record) error {
	return p.write(func() { p.records[slot(path)] = r })
}

func (p *filePass) SaveJournal(journal []file.Switch) error {
	return p.write(func() { p.journal = slices.Clone(journal) })
}

func (p *filePass) Then([]string) map[string]error  { return nil }
func (p *filePass) Record(path string) file.Record  { return p.records[slot(path)] }
func (p *filePass) Journal() ([]file.Switch, error) { return slices.Clone(p.journal), nil }

// fileDriver is a daemon's loop for managed files.
type fileDriver struct {
	syncing bool
	synced  uint64 // the index of the last pass; 0 requests another pass
}

// fileLoop compares the files every minute, even if nothing has changed.
func (d *daemon) fileLoop() {
	d.after(time.Minute, d.fileLoop)
	d.synced = 0
	d.syncFiles()
}

// syncFiles starts a pass if one is due.
func (d *daemon) syncFiles() {
	h, w, st := d.h, d.h.w, d.state
	if me := st.Nodes[h.name]; d.syncing || st.Deliveries.Index == 0 || me == nil || me.Incarnation != d.inc || d.synced == st.FilesIndex(h.name) {
		return
	}
	d.syncing, d.synced = true, st.FilesIndex(h.name)
	order, pass, outcomes := st.FileOrder(h.name, d.clock(), d.view.Format), &filePass{fileDisk: h.disk.files}, map[string]file.Outcome{}
	for _, f := range order.Files {
		pass.wanted[slot(f.Path)] = string(f.Content)
	}
	if w.rollouts.faulted && !w.rolls.over {
		pass.failsIn = w.rng.IntN(100)
	}
	if mutate := w.opts.mutant.fileOrder; mutate != nil {
		mutate(&order)
	}
	file.Sync(pass, order, func(path string, o file.Outcome) { outcomes[path] = o })
	receipt := state.NewReceipt(d.synced, outcomes)
	receipt.Boot = h.boot
	d.replayWrites(pass.writes, receipt)
}

func (d *daemon) replayWrites(writes []fileDisk, receipt state.Receipt) {
	w, k := d.h.w, &d.h.disk
	if len(writes) == 0 {
		d.reportFiles(receipt)
		return
	}
	d.after(w.between(0, max(k.slow, 50*time.Millisecond))+max(k.hang.Sub(w.now), 0), func() {
		before := k.files.installed
		if k.files = writes[0]; k.files.installed != before {
			d.h.filesChanged(before)
		}
		d.replayWrites(writes[1:], receipt)
	})
}

func (d *daemon) reportFiles(receipt state.Receipt) {
	due := func() bool {
		me := d.state.Nodes[d.h.name]
		return me != nil && !reflect.DeepEqual(me.Receipt, receipt)
	}
	d.insistWhile(due, state.Command{By: d.h.name, Delivered: &state.Delivered{Node: d.h.name, Incarnation: d.inc, Receipt: receipt}}, firstPause, func(reply) {
		d.syncing = false
		d.syncFiles()
	})
}
