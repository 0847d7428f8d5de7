package enroll

import (
	"bytes"
	"cmp"
	"debug/elf"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// File is a package or binary of Holdfast on this machine.
type File struct {
	Path   string
	Format string // "deb", "rpm", or "" for a binary
	Arch   string // "" for a package whose name does not tell; the package manager then checks it
}

// Identify determines the format and architecture of a file.
func Identify(path string) (File, error) {
	f := File{Path: path}
	in, err := os.Open(path)
	if err != nil {
		return f, exit.Errorf(exit.NoInput, "%w", err)
	}
	defer in.Close()
	if binary, err := elf.NewFile(in); err == nil {
		f.Arch = cmp.Or(map[elf.Machine]string{elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64"}[binary.Machine], binary.Machine.String())
		return f, nil
	}
	switch magic, err := io.ReadAll(io.LimitReader(in, 32)); {
	case err != nil:
		return f, exit.Errorf(exit.NoInput, "%w", err)
	case bytes.HasPrefix(magic, []byte("!<arch>\ndebian-binary")):
		f.Format = "deb"
	case bytes.HasPrefix(magic, []byte("\xed\xab\xee\xdb")):
		f.Format = "rpm"
	default:
		return f, exit.Errorf(exit.Data, "%s is not a deb package, an rpm package or a binary", path)
	}
	for machine, arch := range architectures {
		if name := filepath.Base(path); strings.Contains(name, machine) || strings.Contains(name, arch) {
			f.Arch = arch
		}
	}
	return f, nil
}

// fits reports whether the file can be installed on a machine. A binary never replaces a package's file.
func (f File) fits(machine Facts) bool {
	if f.Format == "" {
		return f.Arch == machine.Arch && !machine.Packaged
	}
	return f.Format == machine.Format && (f.Arch == "" || f.Arch == machine.Arch)
}
