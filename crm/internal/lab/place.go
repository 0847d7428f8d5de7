package lab

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// runDir holds a folder for each lab. Everybody may see the names in it; only root
// may use the sockets.
const runDir = "/run/holdfast-lab"

// DefaultName is the lab that is meant where none is named.
const DefaultName = "lab"

var goodName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,30}$`) })

// CheckName says what is wrong with the name of a lab.
func CheckName(name string) error {
	if !goodName().MatchString(name) {
		return fail(api.BadRequest, "%q is not a valid lab name: use up to 31 lowercase letters, digits and dashes", name)
	}
	return nil
}

// place is a lab's folder. It is only made by placeOf, so that no name leads out of
// runDir: all that is in a place may be removed.
type place string

func placeOf(name string) (place, error) {
	if err := CheckName(name); err != nil {
		return "", err
	}
	return place(filepath.Join(runDir, name)), nil
}

func (p place) name() string   { return filepath.Base(string(p)) }
func (p place) socket() string { return filepath.Join(string(p), "socket") }
func (p place) log() string    { return filepath.Join(string(p), "log") }
func (p place) keeper() string { return filepath.Join(string(p), "pid") }
func (p place) words() string  { return filepath.Join(string(p), "hosts") } // for completion

func (p place) exists() bool {
	_, err := os.Stat(string(p))
	return err == nil
}

// lock takes the lab for this process and those that inherit the file. It is nil
// while a keeper has it.
func (p place) lock() (*os.File, error) {
	path := filepath.Join(string(p), "lock")
	for {
		if err := os.MkdirAll(string(p), 0o755); err != nil {
			return nil, fmt.Errorf("the lab's directory: %w", err)
		}
		f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
		if errors.Is(err, fs.ErrNotExist) {
			continue // a lab of this name has just ended
		} else if err != nil {
			return nil, fmt.Errorf("the lab's lock: %w", err)
		}
		err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == nil && isAt(f, path) {
			return f, nil
		}
		if cerr := f.Close(); cerr != nil {
			return nil, fmt.Errorf("the lab's lock: %w", cerr)
		}
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil, nil
		} else if err != nil {
			return nil, fmt.Errorf("the lab's lock: %w", err)
		}
	}
}

// isAt says whether a file is still what a path names: a lab that ends removes its
// folder.
func isAt(f *os.File, path string) bool {
	opened, err := f.Stat()
	if err != nil {
		return false
	}
	there, err := os.Stat(path)
	return err == nil && os.SameFile(opened, there)
}

// Names are the labs of this machine, those that crashed included.
func Names() ([]string, error) {
	entries, err := os.ReadDir(runDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("cannot list the labs on this machine: %w", err)
	}
	var names []string
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}
