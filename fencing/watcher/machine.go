package watcher

import (
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/fencing/watchdog"
)

// Machine is the host of a node: its watchdog and the means to reset it.
type Machine interface {
	// Arm starts the watchdog that is called device, with a timeout or a shorter
	// one. virtual allows one that stands still together with its machine.
	Arm(device string, virtual bool, timeout time.Duration) (Watchdog, error)
	// End ends the machine as a message says.
	End(sbd.Kind) error
}

// ThisMachine is the one that runs this process. Nodes that share a machine, as in
// a test bed, must not have it: one message would end all of them.
type ThisMachine struct{}

// Arm opens the hardware's watchdog.
func (ThisMachine) Arm(device string, virtual bool, timeout time.Duration) (Watchdog, error) {
	if err := refuseVirtual(virtual); err != nil {
		return nil, err
	}
	wd, err := watchdog.Open(device, timeout)
	if err != nil {
		return nil, err
	}
	return wd, nil
}

// CanArm returns why Arm would fail, as far as that shows without opening the device, which would start it.
func (ThisMachine) CanArm(device string, virtual bool) error {
	if err := refuseVirtual(virtual); err != nil {
		return err
	}
	if _, err := os.Stat(device); err != nil {
		return fmt.Errorf("no watchdog: %w", err)
	}
	return nil
}

func refuseVirtual(allowed bool) error {
	if how := watchdog.Virtual(os.DirFS("/")); how != "" && !allowed {
		return fmt.Errorf("this is a virtual machine (%s), whose watchdog stops when the hypervisor pauses it: fence it through the hypervisor, or set allow_virtual = true", how)
	}
	return nil
}

// End ends this machine at once: nothing is stopped, nothing is written out. It
// returns only if that did not work, or has not worked yet.
func (ThisMachine) End(kind sbd.Kind) error {
	key, call := "b", unix.LINUX_REBOOT_CMD_RESTART
	switch kind {
	case sbd.Off:
		key, call = "o", unix.LINUX_REBOOT_CMD_POWER_OFF
	case sbd.Crashdump:
		key = "c"
	}
	pressed := os.WriteFile("/proc/sysrq-trigger", []byte(key), 0)
	if pressed == nil {
		return nil
	}
	return errors.Join(pressed, unix.Reboot(call))
}

// Now is a monotonic clock that also runs while the machine is suspended, so a reading from before a suspension is old
// after it.
func Now() time.Time {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		panic(err) // no kernel that runs this program lacks it
	}
	return time.Unix(0, 0).Add(time.Duration(t.Nano()))
}
