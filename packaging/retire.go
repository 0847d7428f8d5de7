package packaging

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Where the packages install the program and the units.
const (
	Program = "/usr/bin/crm"
	UnitDir = "/usr/lib/systemd/system"
)

// firstRelease is the digest of the node's unit as the first release wrote it.
const firstRelease = "94b3248ed218b239fe5430f337f7f6317a3869030ffc268639ee0bd034e0b0f4"

// ErrChanged is returned by [Retire] for a unit that its administrator has edited.
var ErrChanged = errors.New("it has local changes")

// Retire removes a unit that [Install] wrote below root, because it would hide the package's. An
// enabled unit stays enabled. It returns the path of the unit, or "" if there was none.
func Retire(root, name string) (string, error) {
	path := filepath.Join(root, "etc/systemd/system", name)
	if info, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) || err == nil && !info.Mode().IsRegular() {
		return "", nil // a link masks the unit, or is the administrator's choice of one
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return path, err
	}
	if d := digest(string(text)); d != digest(Unit(name, Program)) && d != firstRelease {
		return path, ErrChanged
	}
	links, err := filepath.Glob(filepath.Join(root, "etc/systemd/system/*.wants", name))
	if err != nil {
		return path, err
	}
	for _, link := range links {
		if err := errors.Join(os.Remove(link), os.Symlink(filepath.Join(UnitDir, name), link)); err != nil {
			return path, err
		}
	}
	return path, os.Remove(path)
}

// digest ignores comments, and what Install adapts to the machine.
func digest(unit string) string {
	sum := sha256.New()
	for line := range strings.Lines(For(1, unit)) {
		line = strings.TrimSpace(line)
		if command, ok := strings.CutPrefix(line, "ExecStart="); ok {
			_, arguments, _ := strings.Cut(command, " ")
			line = "ExecStart=crm " + arguments
		}
		if line != "" && line[0] != '#' {
			fmt.Fprintln(sum, line)
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}
