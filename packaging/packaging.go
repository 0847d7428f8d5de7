// Package packaging embeds the system files that Holdfast needs, such as systemd units, so that the static
// binary can install them itself.
//
//	packaging.Install("/", packaging.Node, "/usr/local/bin/crm")   // on the first 'crm cluster init'
//
// A file that a distribution package installed or an administrator modified is never overwritten.
package packaging

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/durable"
)

// The units of the daemons.
const (
	Node    = "holdfast.service"
	Witness = "holdfast-witness.service"
)

// builtProgram is where the units expect the program, unless they are told
// otherwise.
const builtProgram = "/usr/local/bin/crm"

//go:embed systemd/*.service
var units embed.FS

// Unit is the text of a unit for a program at a path, as the newest systemd reads it.
func Unit(name, program string) string {
	text, err := units.ReadFile("systemd/" + name)
	if err != nil {
		panic(err) // the name is one of ours
	}
	return strings.ReplaceAll(string(text), "ExecStart="+builtProgram+" ", "ExecStart="+program+" ")
}

// UnitHere is Unit for this machine's systemd.
func UnitHere(name, program string) string { return For(systemdVersion(), Unit(name, program)) }

// For leaves out of a unit what a version of systemd does not know and would complain of
// in the journal each time that it reads the unit. 0 is an unknown version.
func For(version int, unit string) string {
	if version == 0 || version >= 254 { // systemd's NEWS: RestartMode= came with 254
		return unit
	}
	return strings.Replace(unit, "RestartMode=direct\n", "", 1)
}

// systemdVersion is that of the systemd that is installed here: "systemd 252 (252.39-1~deb12u2)".
// 0: there is none, or it does not say.
func systemdVersion() int {
	out, err := exec.Command("systemctl", "--version").Output()
	if err != nil {
		return 0
	}
	fields := strings.Fields(string(out))
	if len(fields) < 2 || fields[0] != "systemd" {
		return 0
	}
	version, _ := strconv.Atoi(fields[1]) // 0 if it is none
	return version
}

// Install writes a unit below root when no folder of units has it, and lists
// what it wrote. program is what the unit shall run; it must be absolute.
func Install(root, name, program string) ([]string, error) {
	if !filepath.IsAbs(program) {
		return nil, fmt.Errorf("unit %s: the program %q is not an absolute path", name, program)
	}
	for _, dir := range []string{"etc/systemd/system", "run/systemd/system", "usr/local/lib/systemd/system", "usr/lib/systemd/system", "lib/systemd/system"} {
		_, err := os.Lstat(filepath.Join(root, dir, name))
		if err == nil {
			return nil, nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("unit %s: %w", name, err)
		}
	}
	path := filepath.Join(root, "etc/systemd/system", name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, fmt.Errorf("unit %s: %w", name, err)
	}
	if err := durable.WriteFile(path, []byte(UnitHere(name, program)), 0o644); err != nil {
		return nil, fmt.Errorf("unit %s: %w", name, err)
	}
	return []string{path}, nil
}
