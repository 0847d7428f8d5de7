package image

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// absentHardware names the directories of drivers for devices that no guest has.
var absentHardware = []string{"sound", "gpu", "media", "wireless", "ethernet", "usb", "iio", "staging", "hid", "comedi"}

// unpackKernel moves the modules of the kernel's package into the root, and the kernel into the image.
func (b *builder) unpackKernel(ctx context.Context) error {
	unpack := "mkdir kernel && dpkg-deb --fsys-tarfile kernel.deb | tar -xC kernel --exclude=" + strings.Join(absentHardware, " --exclude=")
	if _, err := b.run(ctx, "sh", "-c", unpack); err != nil {
		return err
	}
	kernels, _ := filepath.Glob(filepath.Join(b.work, "kernel/boot/vmlinuz-*"))
	if len(kernels) != 1 {
		return errors.New("the package of the kernel does not contain /boot/vmlinuz")
	}
	b.version = strings.TrimPrefix(filepath.Base(kernels[0]), "vmlinuz-")
	from, to := filepath.Join(b.work, "kernel/usr/lib/modules", b.version), b.root("usr/lib/modules/"+b.version)
	if !exists(from) { // Debian 12
		from = filepath.Join(b.work, "kernel/lib/modules", b.version)
	}
	if err := errors.Join(os.RemoveAll(to), os.MkdirAll(filepath.Dir(to), 0o755), os.Rename(from, to)); err != nil {
		return err
	}
	if err := filepath.WalkDir(to, trimModule); err != nil {
		return err
	}
	if _, err := b.run(ctx, "chroot", "root", "/sbin/depmod", b.version); err != nil {
		return err
	}
	return decompressKernel(ctx, kernels[0], b.output(Kernel))
}

// trimModule hides a module's BPF type information and its signature from the kernel.
// Verifying them takes several seconds of each emulated boot.
func trimModule(path string, _ fs.DirEntry, err error) error {
	if err != nil || filepath.Ext(path) != ".ko" {
		return err
	}
	module, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if i := bytes.LastIndex(module, []byte("\x00.BTF\x00")); i >= 0 { // the section names come last
		copy(module[i:], "\x00.btf")
	}
	return os.WriteFile(path, bytes.TrimSuffix(module, []byte("~Module signature appended~\n")), 0o644)
}

// decompressKernel saves each guest the time to decompress an xz kernel. Other formats are fast enough.
func decompressKernel(ctx context.Context, from, to string) error {
	kernel, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if i := bytes.Index(kernel, []byte("\xfd7zXZ\x00\x00")); i >= 0 {
		xz := exec.CommandContext(ctx, "xz", "--decompress", "--single-stream")
		xz.Stdin = bytes.NewReader(kernel[i:])
		if kernel, err = xz.Output(); err != nil {
			return fmt.Errorf("decompress the kernel: %w", err)
		}
	}
	return os.WriteFile(to, kernel, 0o644)
}
