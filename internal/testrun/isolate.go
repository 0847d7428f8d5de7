package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// errUnprivileged means that this process cannot create namespaces, so its tests cannot mount either.
var errUnprivileged = errors.New("no permission to create namespaces")

// isolate runs a command as process 1 of new PID, mount and network namespaces. The command must call runInit.
func isolate(cmd *exec.Cmd) error {
	runtime.LockOSThread() // Pdeathsig is sent when the parent thread exits
	defer runtime.UnlockOSThread()
	// Unshareflags also makes all mounts private.
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWPID | unix.CLONE_NEWNET, Unshareflags: unix.CLONE_NEWNS, Pdeathsig: syscall.SIGTERM}
	if err := cmd.Run(); !errors.Is(err, unix.EPERM) {
		return err
	}
	return errUnprivileged
}

// cleanupTime is how long the remaining processes get after a failed or interrupted test binary.
// The guard of a lab needs it to remove the lab's cgroups, which belong to no namespace.
const cleanupTime = 5 * time.Second

// runInit prepares the new namespaces, runs a command and reaps orphans. When process 1 exits, the kernel
// kills the remaining processes and discards the mounts and interfaces.
func runInit(cmd *exec.Cmd) error {
	if err := unix.Mount("proc", "/proc", "proc", 0, ""); err != nil {
		return fmt.Errorf("mounting /proc: %w", err)
	}
	if err := enableLoopback(); err != nil {
		return fmt.Errorf("enabling the loopback interface: %w", err)
	}
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	if err := cmd.Start(); err != nil {
		return err
	}
	passed, empty := make(chan bool, 1), make(chan struct{})
	go func() {
		for {
			var status unix.WaitStatus
			if pid, err := unix.Wait4(-1, &status, 0, nil); errors.Is(err, unix.ECHILD) {
				close(empty)
				return
			} else if pid == cmd.Process.Pid {
				passed <- status == 0
			}
		}
	}()
	select {
	case ok := <-passed:
		if ok {
			return nil
		}
	case <-interrupted:
	}
	select {
	case <-empty:
	case <-time.After(cleanupTime):
	}
	return errReported
}

func enableLoopback() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	request, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request)
}
