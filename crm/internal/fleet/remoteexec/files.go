package remoteexec

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// Measure fills in the size and the checksum of a content.
func (p *Put) Measure(content io.Reader) (err error) {
	sum := sha256.New()
	p.Size, err = io.Copy(sum, io.LimitReader(content, MaxFile+1))
	p.Sum = hex.EncodeToString(sum.Sum(nil))
	return err
}

func (p *Put) do(ctx context.Context, _ *Host, content io.Reader, _ func(Progress)) Outcome {
	content = &verified{ctx, io.LimitReader(content, p.Size), sha256.New(), p.Sum}
	if p.Recursive {
		return fileOutcome(ctx, p.unpack(content))
	}
	mode, path := p.Mode, p.Path
	if info, err := os.Stat(path); err == nil && info.IsDir() && p.Name != "" {
		path = filepath.Join(path, filepath.Base(p.Name))
	}
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		mode = cmp.Or(mode, p.NewMode)
	}
	staged, err := atomicfile.Stage(path, content, atomicfile.Mode(modeBits(mode)), p.Owner)
	if err != nil {
		return fileOutcome(ctx, err)
	}
	defer staged.Discard()
	if ctx.Err() != nil {
		return BrokenOff(ctx)
	}
	return fileOutcome(ctx, staged.Commit())
}

// verified is a content that fails at its end unless it has the checksum.
type verified struct {
	ctx     context.Context
	content io.Reader
	sum     hash.Hash
	want    string
}

// Read implements io.Reader.
func (v *verified) Read(b []byte) (int, error) {
	n, err := v.content.Read(b)
	v.sum.Write(b[:n])
	if err == io.EOF && hex.EncodeToString(v.sum.Sum(nil)) != v.want {
		err = errors.New("checksum mismatch: the source may have changed during the transfer")
	}
	return n, cmp.Or(v.ctx.Err(), err)
}

func (g *Get) do(ctx context.Context, _ *Host, _ io.Reader, tell func(Progress)) Outcome {
	if g.Recursive {
		return fileOutcome(ctx, g.pack(ctx, tell))
	}
	return fileOutcome(ctx, g.send(ctx, tell))
}

func (g *Get) send(ctx context.Context, tell func(Progress)) error {
	f, _, err := atomicfile.Open(g.Path)
	if err != nil {
		return err
	}
	defer f.Close()
	room := cmp.Or(g.Most, MaxFile)
	tooLarge := fmt.Errorf("%s is larger than %s", g.Path, bytesize.Text(room))
	if info, err := f.Stat(); err == nil && info.Size() > room {
		return tooLarge
	}
	for buffer := make([]byte, piece); ctx.Err() == nil; {
		n, err := f.Read(buffer)
		switch room -= int64(n); {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		case room < 0: // it has grown, or lies in /proc
			return tooLarge
		}
		tell(Progress{Stdout: buffer[:n]})
	}
	return ctx.Err()
}

func fileOutcome(ctx context.Context, err error) Outcome {
	switch {
	case err == nil:
		return Outcome{Result: OK}
	case ctx.Err() != nil:
		return BrokenOff(ctx)
	}
	return Ended(Failed, "%v", err)
}
