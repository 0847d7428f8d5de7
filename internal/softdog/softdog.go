// Package softdog loads the kernel's software watchdog on a machine that has no other.
package softdog

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Load loads the module unless the device exists. It overrides a soft_noboot in modprobe.d, with which the
// watchdog would only log its expiry.
func Load(ctx context.Context, device string) error {
	if _, err := os.Stat(device); !errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return modprobe(ctx, "softdog", "soft_noboot=0")
}

// Available returns an error if the running kernel has no such module.
func Available(ctx context.Context) error { return modprobe(ctx, "--dry-run", "softdog") }

func modprobe(ctx context.Context, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if out, err := exec.CommandContext(ctx, "modprobe", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("cannot load the kernel module softdog (%w): %s", err, plain.OneLine(string(out)))
	}
	return nil
}
