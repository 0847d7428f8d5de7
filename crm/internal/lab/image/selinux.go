package image

import (
	"context"
	"os"
	"path/filepath"
	"slices"
)

const (
	selinuxPolicy = "selinux-policy-default"
	// selinuxMarker is an empty file in the directory of an image whose files are labeled.
	selinuxMarker = "selinux"
)

// HasSELinux reports whether the image in dir boots with SELinux enforcing.
func HasSELinux(dir string) bool { return exists(filepath.Join(dir, selinuxMarker)) }

// enableSELinux labels the files of an image that includes the policy. Doing that at the first boot is too slow under emulation.
func (b *builder) enableSELinux(ctx context.Context) error {
	if !slices.Contains(b.image.Packages, selinuxPolicy) {
		return nil
	}
	const script = `sed -i 's/^SELINUX=.*/SELINUX=enforcing/' /etc/selinux/config
rm -f /.autorelabel
mount -t proc proc /proc
/sbin/setfiles -F -m -e /proc /etc/selinux/default/contexts/files/file_contexts /`
	if _, err := b.run(ctx, "chroot", "root", "/bin/sh", "-ec", script); err != nil {
		return err
	}
	return os.WriteFile(b.output(selinuxMarker), nil, 0o644)
}
