package lab

import (
	"context"
	"errors"
	"io"
	"os"
	"path"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/filecopy"
)

// Home is where relative paths on a host begin.
const Home = "/root"

// Spot is a path on a host, or on this machine.
type Spot struct {
	Host *Host // nil: this machine
	Path string
	Keep bool // as a target: files that exist are not replaced
}

func (s Spot) path() string {
	if s.Host == nil || path.IsAbs(s.Path) {
		return s.Path
	}
	return Home + "/" + s.Path // keeps a slash at the end
}

func (s Spot) pack(ctx context.Context, w io.Writer) error {
	switch {
	case s.Host == nil:
		return filecopy.Pack(w, s.Path)
	case s.Host.VM != nil:
		return s.Host.VM.Agent().Pack(ctx, w, s.path())
	}
	return hosts.Inside(s.Host.Init, func() error { return filecopy.Pack(w, s.path()) })
}

func (s Spot) unpack(ctx context.Context, r io.Reader, name string) error {
	target := filecopy.Target{Path: s.path(), Name: name, Keep: s.Keep}
	switch {
	case s.Host == nil:
		return filecopy.Unpack(r, target)
	case s.Host.VM != nil:
		return s.Host.VM.Agent().Unpack(ctx, r, target)
	}
	return hosts.Inside(s.Host.Init, func() error { return filecopy.Unpack(r, target) })
}

// Copy copies a file or a directory, as cp -r does: into the target if that is a directory,
// or else under its name.
func Copy(ctx context.Context, from, to Spot) error {
	r, w := io.Pipe()
	packed := make(chan error, 1)
	go func() {
		err := from.pack(ctx, w)
		w.CloseWithError(err)
		packed <- err
	}()
	err := to.unpack(ctx, r, path.Base(from.Path))
	_ = r.Close() // stops the source if the target has failed
	if err := <-packed; err != nil && !errors.Is(err, io.ErrClosedPipe) {
		return err
	}
	return err
}

// Write writes a file on a host.
func Write(ctx context.Context, h *Host, path string, data []byte) error {
	if h.VM != nil {
		return h.VM.Agent().Install(ctx, hosts.File{Path: path, Data: data, Mode: 0o600})
	}
	return hosts.Inside(h.Init, func() error { return os.WriteFile(path, data, 0o600) })
}
