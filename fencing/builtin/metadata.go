package builtin

import (
	"context"
	"io/fs"
	"os"
	"sync"

	"github.com/holdfast-ha/holdfast/fencing/agent"
)

// A fencing needs the metadata of all devices, and a program takes up to some tenths of a second to print it.
// So it can be asked for in advance.

// remembered is the metadata of programs, by the agent's name.
type remembered struct{ sync.Map }

// described is what a program has said while it was a certain file.
type described struct {
	file     fs.FileInfo
	metadata agent.Metadata
}

// Metadata returns what an agent says about itself.
func (a Agents) Metadata(ctx context.Context, name string) (agent.Metadata, error) {
	if d, ok := a.Devices[name]; ok {
		return d.Metadata(), nil
	}
	if m, ok := a.known.of(name, a.program(name)); ok {
		return m, nil
	}
	return a.Programs.Metadata(ctx, name)
}

// Remember keeps a program's metadata until its file changes. One that fails is asked again when it is needed.
func (a Agents) Remember(ctx context.Context, name string) {
	file := a.program(name) // before the question, so that a change meanwhile is noticed
	if m, err := a.Metadata(ctx, name); err == nil && file != nil && a.known != nil {
		a.known.Store(name, described{file, m})
	}
}

// program is an agent's file, or nil.
func (a Agents) program(name string) fs.FileInfo {
	path, err := a.Programs.Find(name)
	if err != nil {
		return nil
	}
	file, _ := os.Stat(path) // nil if it has just gone
	return file
}

func (r *remembered) of(name string, file fs.FileInfo) (agent.Metadata, bool) {
	if r == nil || file == nil {
		return agent.Metadata{}, false
	}
	stored, _ := r.Load(name)
	d, ok := stored.(described)
	return d.metadata, ok && os.SameFile(d.file, file) && d.file.Size() == file.Size() && d.file.ModTime().Equal(file.ModTime())
}
