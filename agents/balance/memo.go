package balance

import (
	"encoding/json"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// memo is what a director knew last. It is kept in the run directory from start to stop, so that a
// restarted daemon computes the same table before it has heard from the cluster.
type memo struct {
	Boot      string             `json:"boot,omitempty"`    // the kernel's boot ID
	Started   int64              `json:"started,omitempty"` // Unix milliseconds
	Table     table.Table        `json:"table"`
	Instances []Server           `json:"instances,omitempty"`
	Settings  map[string]Setting `json:"settings,omitempty"`
	Verdicts  map[string]Verdict `json:"verdicts,omitempty"`
}

// ofThisBoot reports whether the table was made since the machine started. A run directory that is
// on a disk outlives a reboot, and the table does not.
func (m *memo) ofThisBoot() bool {
	boot, err := proc.BootID()
	return err == nil && m.Boot == boot
}

func (r *resource) memoPath() string {
	return filepath.Join(r.agent.dir, url.PathEscape(r.name)+".json")
}

// readMemo returns nil if there is no usable memo.
func (r *resource) readMemo() *memo {
	var m memo
	text, err := os.ReadFile(r.memoPath())
	if err != nil || json.Unmarshal(text, &m) != nil || !m.Table.Address.IsValid() {
		return nil
	}
	return &m
}

// Resume guards the tables that an earlier daemon has left. A starting daemon takes seconds to be in
// charge of them again, and a flush of the ruleset meanwhile would reset their connections.
func (a *Agent) Resume() {
	files, _ := os.ReadDir(a.dir) // without it, nothing was left
	for _, file := range files {
		escaped, isMemo := strings.CutSuffix(file.Name(), ".json")
		if name, err := url.PathUnescape(escaped); isMemo && err == nil {
			a.resource(name).resume()
		}
	}
}

func (r *resource) resume() {
	r.lock <- struct{}{}
	defer r.release()
	m := r.readMemo()
	if m == nil || !m.ofThisBoot() || m.Table.Method != table.NAT || r.director != nil || r.resumed != nil {
		return
	}
	if condition, err := r.agent.nft.Inspect(r.name, m.Table); err == nil && condition == table.Intact {
		r.resumed, _ = r.agent.nft.Guard(r.name, m.Table) // the director tries again, and tells of an error
	}
}

// writeMemo only warns if it fails, since traffic does not depend on the memo.
func (d *director) writeMemo(m memo) {
	m.Boot, _ = proc.BootID() // without it, a table that is gone counts as stopped
	text, err := json.Marshal(m)
	if string(text) == d.written {
		return
	}
	d.written = string(text)
	if err == nil {
		err = d.saveMemo(text)
	}
	if err != nil {
		d.agent.log.Warn("cannot save the state of a virtual server; the state will be lost if the daemon restarts", "resource", d.name, "error", err)
	}
}

// disownMemo makes the memo say that a table which is gone was stopped. A stop by hand runs in a process
// of its own, and the daemon would otherwise put the table back.
func (r *resource) disownMemo() {
	if m := r.readMemo(); m != nil {
		m.Boot = ""
		text, _ := json.Marshal(m) // it was just read from JSON
		_ = r.saveMemo(text)       // the removal that follows tells of an error
	}
}

func (r *resource) saveMemo(text []byte) error {
	if err := os.MkdirAll(r.agent.dir, 0o700); err != nil {
		return err
	}
	return durable.WriteFile(r.memoPath(), text, 0o600)
}

func (r *resource) removeMemo() error {
	if err := os.Remove(r.memoPath()); !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
		return err
	}
	return nil
}
