package executor

import (
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// lackFile is the suffix of the files that store a resource's lack. They are kept beside
// the run files, and vanish with them at a reboot.
const lackFile = ".lack"

// keepLack brings a resource's file in step with what it waits for, so that the next
// daemon goes on waiting. e.mu is held.
func (e *Executor) keepLack(name string) {
	if e.cfg.RunDir == "" {
		return
	}
	var what any
	if l := e.lacks[name]; l != nil {
		what = l
	}
	if err := writeKept(e.cfg.RunDir, name, lackFile, what); err != nil {
		e.cfg.Logger.Warn("the next daemon will not know what this resource waits for", "resource", name, "error", err)
	}
}

// resume goes on waiting for what earlier daemons of this boot have waited for, if the
// failures still count. e.mu is held.
func (e *Executor) resume(me *state.Node) {
	if e.cfg.RunDir == "" {
		return
	}
	files, _ := filepath.Glob(filepath.Join(e.cfg.RunDir, "*"+lackFile)) // the pattern is a good one
	for _, file := range files {
		l := &lack{}
		b, err := os.ReadFile(file)
		if err == nil {
			err = json.Unmarshal(b, l)
		}
		if err != nil || l.Op == nil {
			e.cfg.Logger.Warn("what a resource waits for is forgotten: clean it up if it does not start", "file", file, "error", err)
			continue
		}
		name := l.Op.Action.HistoryID
		for record := range l.Failed {
			probed := record == "monitor_0" && me.LastFailed(name) // a failed probe has no count
			if me.Failures[name+"#"+record].Count == 0 && !probed {
				delete(l.Failed, record)
			}
		}
		if len(l.Failed) > 0 {
			e.await(name, l)
		} else {
			e.keepLack(name)
		}
	}
}
