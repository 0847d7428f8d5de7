package image

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// bootModules drive the devices of a guest. The initramfs loads them, so udev need not search for drivers.
var bootModules = []string{"virtio_pci", "virtio_rng", "virtio_blk", "virtio_net", "crc32c_generic", "ext4", "virtio_scsi", "sd_mod", "i6300esb"}

// initScript mounts the first three disks and starts systemd.
const initScript = `#!/busybox sh
for module in /*.ko*; do /busybox insmod $module; done
set -e
/busybox mkdir -p /dev /new
/busybox mount -t devtmpfs dev /dev
/busybox mount -t ext4 /dev/vda /new
/busybox mount -t ext4 /dev/vdb /new/var
/busybox mount -t ext4 /dev/vdc /new/usr/local
exec /busybox switch_root /new /sbin/init
`

func (b *builder) writeInitramfs(ctx context.Context) error {
	dir := filepath.Join(b.work, "initramfs")
	err := errors.Join(os.Mkdir(dir, 0o755), os.Link(b.root("usr/bin/busybox"), dir+"/busybox"), os.WriteFile(dir+"/init", []byte(initScript), 0o755))
	if err != nil {
		return err
	}
	order, err := b.run(ctx, append([]string{"chroot", "root", "/sbin/modprobe", "--set-version", b.version, "--all", "--show-depends"}, bootModules...)...)
	if err != nil {
		return err
	}
	var added []string
	for line := range strings.Lines(order) {
		fields := strings.Fields(line)
		if len(fields) < 2 || fields[0] != "insmod" || slices.Contains(added, fields[1]) {
			continue
		}
		if strings.Contains(fields[1], "/arch/x86/crypto/") { // optional, and the emulated CPU cannot load them
			continue
		}
		added = append(added, fields[1])
		if err := os.Link(b.root(fields[1]), fmt.Sprintf("%s/%02d-%s", dir, len(added), filepath.Base(fields[1]))); err != nil {
			return err
		}
	}
	_, err = b.run(ctx, "sh", "-c", `cd initramfs && find . | ./busybox cpio -o -H newc >"$0"`, b.output(Initramfs))
	return err
}
