package watchdog

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Device is an open watchdog, which counts.
type Device struct {
	file     *os.File
	identity string
	timeout  time.Duration
}

// Open starts the watchdog, or takes over one that an earlier process left
// counting. It resets the machine after timeout without [Device.Feed], or
// earlier: see [Device.Timeout].
func Open(path string, timeout time.Duration) (*Device, error) {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	switch {
	case errors.Is(err, unix.EBUSY):
		return nil, fmt.Errorf("watchdog %s: another program is using it: stop that program (the service sbd or watchdog, or systemd with RuntimeWatchdogSec=)", path)
	case errors.Is(err, os.ErrNotExist):
		return nil, fmt.Errorf("watchdog %s: the device does not exist: load the driver of this machine's watchdog", path)
	case err != nil:
		return nil, fmt.Errorf("watchdog: %w", err)
	}
	d := &Device{file: file}
	if err := d.set(timeout); err != nil {
		return nil, errors.Join(fmt.Errorf("watchdog %s: %w", path, err), d.Disarm())
	}
	return d, nil
}

// set sees to it that the machine is reset in time also when this process dies.
func (d *Device) set(timeout time.Duration) error {
	info, err := unix.IoctlGetWatchdogInfo(int(d.file.Fd()))
	if err != nil {
		return fmt.Errorf("the device is not a watchdog: %w", err)
	}
	d.identity = strings.TrimRight(string(info.Identity[:]), "\x00")
	if info.Options&unix.WDIOF_MAGICCLOSE == 0 {
		return fmt.Errorf("%s is disarmed when the program that feeds it dies, so it cannot be used for fencing", d.identity)
	}
	// An earlier user, such as systemd, may have written the magic character to a stopped watchdog. The kernel
	// keeps that permission to stop until the next write, and would stop the watchdog when this process dies.
	if _, err := d.file.Write([]byte{0}); err != nil {
		return err
	}
	return d.count(timeout)
}

// count tells the driver the timeout, and reads what it made of it: some know
// only a few values, and some none but their own.
func (d *Device) count(timeout time.Duration) error {
	fd := int(d.file.Fd())
	refused := unix.IoctlSetPointerInt(fd, unix.WDIOC_SETTIMEOUT, int(timeout/time.Second))
	seconds, err := unix.IoctlGetInt(fd, unix.WDIOC_GETTIMEOUT)
	if err != nil {
		return fmt.Errorf("%s does not report its timeout: %w", d.identity, err)
	}
	d.timeout = time.Duration(seconds) * time.Second
	if d.timeout < timeout/2 || d.timeout > timeout {
		return errors.Join(fmt.Errorf("%s uses a timeout of %v instead of the requested %v", d.identity, d.timeout, timeout), refused)
	}
	return nil
}

// Timeout is how long the machine lives without [Device.Feed].
func (d *Device) Timeout() time.Duration { return d.timeout }

// String is what the driver calls itself, and the timeout.
func (d *Device) String() string { return fmt.Sprintf("%s, %v", d.identity, d.timeout) }

// Feed begins the count anew.
func (d *Device) Feed() error {
	if err := unix.IoctlWatchdogKeepalive(int(d.file.Fd())); err != nil {
		return fmt.Errorf("feeding the watchdog: %w", err)
	}
	return nil
}

// Suspend stops the countdown and keeps the device open. Feeding has no effect until [Device.Resume].
// It fails if the driver was loaded with nowayout.
func (d *Device) Suspend() error {
	return unix.IoctlSetPointerInt(int(d.file.Fd()), unix.WDIOC_SETOPTIONS, unix.WDIOS_DISABLECARD)
}

// Resume starts a new countdown after [Device.Suspend].
func (d *Device) Resume() error {
	return unix.IoctlSetPointerInt(int(d.file.Fd()), unix.WDIOC_SETOPTIONS, unix.WDIOS_ENABLECARD)
}

// Shorten begins the last count, of the given length if the driver can do that, and returns
// how long it is. The caller must not feed again.
func (d *Device) Shorten(timeout time.Duration) time.Duration {
	before := d.timeout
	if errors.Join(d.count(timeout), d.Feed()) != nil { // some drivers take the new time when they are fed
		return max(before, d.timeout) // whichever of both it counts now
	}
	return d.timeout
}

// Disarm stops the count and closes the device. A kernel that was told never to
// stop one (nowayout) goes on counting all the same, and resets the machine.
func (d *Device) Disarm() error {
	if _, err := d.file.WriteString("V"); err != nil {
		return errors.Join(fmt.Errorf("stopping the watchdog: %w", err), d.file.Close())
	}
	return d.file.Close()
}

// Abandon closes the device, which goes on counting.
func (d *Device) Abandon() error { return d.file.Close() }
