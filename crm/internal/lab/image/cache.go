package image

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// recipeVersion is part of the cache key. Increase it whenever a change to this package changes the image.
const recipeVersion = 1

// The files in the directory of an image.
const (
	Kernel    = "kernel"
	Initramfs = "initramfs"
	Root      = "root.img"
	Var       = "var.img"
	Modules   = "modules"
)

// Image is an entry of the cache.
type Image struct {
	Dir      string   `json:"directory"`
	Release  string   `json:"release"`            // Debian's code name
	Packages []string `json:"packages,omitempty"` // in addition to the base system
	Cached   bool     `json:"cached"`             // it existed when it was looked up
}

// Find looks up the image with these additional packages. It does not build the image.
func Find(packages []string) (*Image, error) {
	release, err := debianRelease()
	if err != nil {
		return nil, err
	}
	cache, err := filepath.Abs(cmp.Or(os.Getenv("HOLDFAST_LAB_CACHE"), "/var/cache/holdfast/lab"))
	if err != nil {
		return nil, err
	}
	i := &Image{Release: release, Packages: slices.Compact(slices.Sorted(slices.Values(packages)))}
	i.Packages = slices.DeleteFunc(i.Packages, func(name string) bool { return slices.Contains(basePackages, name) })
	key := sha256.Sum256(fmt.Append(nil, recipeVersion, basePackages, bootModules, initScript, i.Packages))
	i.Dir = filepath.Join(cache, fmt.Sprintf("%s-%x", release, key[:6]))
	i.Cached = exists(i.Dir)
	return i, nil
}

// Ensure builds the image unless it is cached, and reports each step to progress.
// The link "default" in the cache names the image without additional packages.
func (i *Image) Ensure(ctx context.Context, progress func(string)) error {
	if !i.Cached {
		if err := i.add(ctx, progress); err != nil {
			return err
		}
	}
	link, name := filepath.Join(filepath.Dir(i.Dir), "default"), filepath.Base(i.Dir)
	if current, _ := os.Readlink(link); len(i.Packages) > 0 || current == name {
		return nil
	}
	if err := os.Remove(link); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := os.Symlink(name, link); !errors.Is(err, os.ErrExist) {
		return err
	}
	return nil // a concurrent process has created the link
}

// add builds the image in a temporary directory and moves it into the cache.
func (i *Image) add(ctx context.Context, progress func(string)) (err error) {
	cache, err := lockCache(ctx, filepath.Dir(i.Dir), progress)
	if err != nil {
		return err
	}
	defer cache.Close()
	if exists(i.Dir) { // another process built it while this one waited
		return nil
	}
	b := &builder{image: i, work: filepath.Join(cache.Name(), "holdfast-build.tmp"), progress: progress}
	if err := os.RemoveAll(b.work); err != nil { // left by a build that was killed
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(b.work)) }()
	if err := b.build(ctx); err != nil {
		return err
	}
	if err := unix.Syncfs(int(cache.Fd())); err != nil {
		return err
	}
	return os.Rename(b.output(""), i.Dir)
}

// lockCache waits until no other process builds an image. Closing the file releases the lock.
func lockCache(ctx context.Context, dir string, progress func(string)) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	for first := true; ; first = false {
		switch err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); {
		case err == nil:
			return f, nil
		case !errors.Is(err, unix.EWOULDBLOCK):
			return nil, errors.Join(fmt.Errorf("lock %s: %w", dir, err), f.Close())
		case first:
			progress("waiting for another process that is building an image")
		}
		if sleep.For(ctx, 200*time.Millisecond) != nil {
			return nil, errors.Join(ctx.Err(), f.Close())
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
