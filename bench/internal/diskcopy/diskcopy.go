// Package diskcopy runs a benchmark in a temporary copy of this machine's disk, so that it can
// install other cluster managers for its test hosts without changing the machine.
package diskcopy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// Package is a package of Debian, with a program that shows whether it is installed.
type Package struct{ Name, Program string }

// inCopy is set in the environment of this program when it runs in the copy of the disk.
const inCopy = "HOLDFAST_BENCH_COPY"

// copyDisk makes a mount namespace whose root is an overlay of this machine's, and starts
// this program there again. What is written lies in the folder $1, or in memory.
const copyDisk = `set -e
mount --make-rprivate /
place=$1 self=$2 crm=$3
shift 3
if [ -z "$place" ]; then place=/mnt; mount -t tmpfs tmpfs /mnt; fi
mkdir -p "$place/upper" "$place/work" "$place/root"
mount -t overlay -o "lowerdir=/,upperdir=$place/upper,workdir=$place/work" overlay "$place/root"
cd "$place/root"
for d in proc sys dev; do mount --rbind /$d $d; done
mount -t tmpfs -o mode=0755 tmpfs run
mount -t tmpfs -o mode=1777 tmpfs tmp
mkdir run/old run/bench
cp "$self" run/bench/bench
cp "$crm" usr/local/bin/crm # the hosts have what is on the disk
names=$(readlink -f /etc/resolv.conf)
case $names in /run/*) mkdir -p ".${names%/*}"; cp "$names" ".$names" ;; esac
pivot_root . run/old
cd /
umount -l /run/old
exec /run/bench/bench "$@"`

// Prepare starts this program again in the copy, and returns there once the packages are installed.
// The copy has crm as /usr/local/bin/crm. The folder place keeps what is written; "" is memory.
func Prepare(ctx context.Context, place, crm string, packages []Package) error {
	if os.Getenv(inCopy) != "" {
		return install(ctx, packages)
	}
	if reasons := hosts.Missing(true); len(reasons) > 0 {
		return errors.New(strings.Join(reasons, "; "))
	}
	return enter(place, crm)
}

// enter does not return unless it fails.
func enter(place, crm string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	unshare, err := exec.LookPath("unshare")
	if err != nil {
		return err
	}
	if crm, err = filepath.Abs(crm); err != nil {
		return err
	}
	if place != "" {
		if place, err = filepath.Abs(place); err != nil {
			return err
		}
	}
	args := append([]string{"unshare", "--mount", "sh", "-c", copyDisk, "sh", place, self, crm}, os.Args[1:]...)
	return syscall.Exec(unshare, args, append(os.Environ(), inCopy+"=yes"))
}

// install puts the packages that are missing into the copy, and starts nothing of them.
func install(ctx context.Context, packages []Package) error {
	var missing []string
	for _, p := range packages {
		if _, err := os.Stat(p.Program); err != nil {
			missing = append(missing, p.Name)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	if _, err := exec.LookPath("apt-get"); err != nil {
		return errors.New("this needs Debian, or the programs of the packages " + strings.Join(missing, ", "))
	}
	fmt.Fprintln(os.Stderr, "installing, into a copy of this machine's disk:", strings.Join(missing, " "))
	if err := os.WriteFile("/usr/sbin/policy-rc.d", []byte("#!/bin/sh\nexit 101\n"), 0o755); err != nil {
		return err
	}
	for _, args := range [][]string{{"update", "-q"}, append([]string{"install", "-qy", "--no-install-recommends"}, missing...)} {
		cmd := exec.CommandContext(ctx, "apt-get", args...)
		cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("apt-get %s: %w\n%s", args[0], err, out)
		}
	}
	return nil
}
