package pr

import (
	"bytes"
	"cmp"
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// passed is what the machine says when all went well there.
const passed = "the kernel's disk keeps the rules"

// modules make a disk that three machines see, out of memory; those that they need
// come before them.
var modules = []string{"sd_mod", "tcm_loop"}

// TestTheKernelsTarget boots a virtual machine that runs nothing but this test's
// program, for a machine's own kernel may have no SCSI. The kernel is that of the lab's guest image.
func TestTheKernelsTarget(t *testing.T) {
	if testing.Short() {
		t.Skip("left out: boots a virtual machine")
	}
	qemu, err := exec.LookPath("qemu-system-x86_64")
	if err != nil {
		testenv.Missing(t, "needs qemu-system-x86_64 (Debian: qemu-system-x86)")
	}
	guest := filepath.Join(cmp.Or(os.Getenv("HOLDFAST_LAB_CACHE"), "/var/cache/holdfast/lab"), "default")
	kernel := filepath.Join(guest, "kernel")
	if _, err := os.Stat(kernel); err != nil {
		testenv.Missing(t, "needs the guest image (run 'crm lab image')")
	}
	image, err := initramfs(filepath.Join(guest, "modules"))
	if errors.Is(err, errNotStatic) {
		testenv.Missing(t, "%v", err)
	} else if err != nil {
		t.Fatal(err)
	}
	disk := filepath.Join(t.TempDir(), "initramfs")
	if err := os.WriteFile(disk, image, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Hang)
	defer cancel()
	out, err := exec.CommandContext(ctx, qemu, "-m", "512", "-nographic", "-no-reboot", "-nodefaults", "-serial", "stdio",
		"-kernel", kernel, "-initrd", disk, "-append", "console=ttyS0 quiet panic=-1").CombinedOutput()
	if err != nil || !bytes.Contains(out, []byte(passed)) {
		t.Errorf("%v\n%s", err, out)
	}
}

var errNotStatic = errors.New("needs a static test binary (CGO_ENABLED=0)")

// initramfs holds this program as the first process, and the modules in the order in
// which they load.
func initramfs(moduleDir string) ([]byte, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	if f, err := elf.Open(self); err != nil || len(f.Sections) == 0 || f.Section(".interp") != nil {
		return nil, errNotStatic
	}
	program, err := os.ReadFile(self)
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	err = filepath.WalkDir(moduleDir, func(path string, _ fs.DirEntry, err error) error {
		if name, is := strings.CutSuffix(strings.TrimSuffix(filepath.Base(path), ".xz"), ".ko"); is {
			files[strings.ReplaceAll(name, "-", "_")] = path
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	var image bytes.Buffer
	entry(&image, "init", program)
	var loaded []string
	var load func(name string) error
	load = func(name string) error {
		if slices.Contains(loaded, name) {
			return nil
		}
		loaded = append(loaded, name)
		data, err := readModule(files[name])
		if err != nil {
			return fmt.Errorf("the kernel's module %s: %w", name, err)
		}
		f, err := elf.NewFile(bytes.NewReader(data))
		if err != nil {
			return fmt.Errorf("the kernel's module %s: %w", name, err)
		}
		defer f.Close()
		info, err := f.Section(".modinfo").Data()
		if err != nil {
			return err
		}
		for line := range bytes.SplitSeq(info, []byte{0}) {
			needs, is := strings.CutPrefix(string(line), "depends=")
			for n := range strings.SplitSeq(needs, ",") {
				if is && n != "" {
					if err := load(strings.ReplaceAll(n, "-", "_")); err != nil {
						return err
					}
				}
			}
		}
		order++
		entry(&image, fmt.Sprintf("%02d.ko", order), data)
		return nil
	}
	order = 0
	for _, name := range modules {
		if err := load(name); err != nil {
			return nil, err
		}
	}
	entry(&image, "TRAILER!!!", nil)
	return image.Bytes(), nil
}

// readModule decompresses a module if necessary, as for Debian 13.
func readModule(path string) ([]byte, error) {
	if filepath.Ext(path) == ".xz" {
		return exec.Command("xz", "--decompress", "--stdout", path).Output()
	}
	return os.ReadFile(path)
}

var order int

// entry writes one file as cpio's "newc" format has it.
func entry(image *bytes.Buffer, name string, data []byte) {
	const regular = 0o100755
	fields := []int{0, regular, 0, 0, 1, 0, len(data), 0, 0, 0, 0, len(name) + 1, 0}
	image.WriteString("070701")
	for _, f := range fields {
		fmt.Fprintf(image, "%08x", f)
	}
	image.WriteString(name + "\x00")
	pad := func() { image.Write(make([]byte, -image.Len()&3)) }
	pad()
	image.Write(data)
	pad()
}
