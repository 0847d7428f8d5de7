package remoteexec

import (
	"archive/tar"
	"bufio"
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/atomicfile"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/filetree"
)

// TreeLimits bound a recursive copy. Each staged file holds one of the daemon's file descriptors.
var TreeLimits = filetree.Limits{Files: 5000, Bytes: MaxFile}

// unpack replaces no file before all files are staged and the checksum is verified.
func (p *Put) unpack(archive io.Reader) error {
	root := p.Path
	if info, err := os.Stat(root); err == nil && info.IsDir() && p.Name != filepath.Base(root) {
		root = filepath.Join(root, filepath.Clean("/"+p.Name))
	}
	tree := atomicfile.NewTree(root)
	var staged []*atomicfile.Staged
	err := filetree.Unpack(archive, TreeLimits, func(h *tar.Header, content io.Reader) error {
		mode, owner := uint32(h.Mode&0o777), p.Owner
		if p.Preserve && owner == "" {
			mode, owner = uint32(h.Mode), cmp.Or(h.Uname, strconv.Itoa(h.Uid))+":"+cmp.Or(h.Gname, strconv.Itoa(h.Gid))
		}
		if h.Typeflag == tar.TypeDir {
			return tree.Mkdir(h.Name, atomicfile.Mode(mode|0o700), owner)
		}
		if _, err := os.Lstat(filepath.Join(root, h.Name)); err == nil && !p.Preserve {
			mode = 0
		}
		s, err := tree.Stage(h.Name, content, atomicfile.Mode(cmp.Or(modeBits(p.Mode), mode)), owner)
		if err == nil {
			staged = append(staged, s)
		}
		return err
	})
	for _, s := range staged {
		if err == nil {
			err = s.Commit()
		}
		s.Discard()
	}
	return err
}

func (g *Get) pack(ctx context.Context, tell func(Progress)) error {
	root, err := atomicfile.NewTree(g.Path).OpenRoot()
	if err != nil {
		return err
	}
	defer root.Close()
	out := bufio.NewWriterSize(progressWriter{ctx, tell}, piece)
	if err := filetree.Pack(out, root, filetree.Limits{Files: TreeLimits.Files, Bytes: cmp.Or(g.Most, MaxFile)}); err != nil {
		return err
	}
	return out.Flush()
}

// progressWriter sends data as the node's standard output.
type progressWriter struct {
	ctx  context.Context
	tell func(Progress)
}

// Write implements io.Writer.
func (w progressWriter) Write(b []byte) (int, error) {
	w.tell(Progress{Stdout: b})
	return len(b), w.ctx.Err()
}
