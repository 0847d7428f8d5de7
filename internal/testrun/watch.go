package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"
)

// progressMark begins the lines by which a test binary tells 'go test -json' that a test begins or ends.
const progressMark = 0x16

// progress passes a test binary's output on, and notes these marks.
type progress struct {
	io.Writer
	made atomic.Bool
}

func (p *progress) Write(text []byte) (int, error) {
	// A line that only names the test which logs next is no progress.
	if bytes.Count(text, []byte{progressMark}) > bytes.Count(text, []byte("\x16=== NAME")) {
		p.made.Store(true)
	}
	return p.Writer.Write(text)
}

// watch runs a test binary. One that stalls gets SIGQUIT, and so prints the stacks of its goroutines and fails.
// The last line of the output is the CPU time that it took, with the programs that it has waited for.
func watch(cmd *exec.Cmd, stall time.Duration, to io.Writer) error {
	out := &progress{Writer: to}
	cmd.Stdout, cmd.Stderr = out, out
	cmd.WaitDelay = 4 * time.Minute // a server that a test has left may keep the output open
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error)
	go func() { ended <- cmd.Wait() }()
	const looks = 100
	tick := time.NewTicker(stall / looks)
	defer tick.Stop()
	for quiet, signal := 0.0, syscall.SIGQUIT; ; {
		select {
		case err := <-ended:
			if signal != syscall.SIGQUIT {
				fmt.Fprintf(to, "stalled: no test has begun or ended for %v\n", stall)
			}
			fmt.Fprintf(to, "%s%v\n", cpuTime, (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Round(100*time.Millisecond))
			if errors.Is(err, exec.ErrWaitDelay) {
				return errors.New("a program that the tests have started is still running")
			}
			return err
		case <-tick.C:
		}
		if quiet += share(); out.made.Swap(false) {
			quiet = 0
		} else if quiet >= looks {
			_ = cmd.Process.Signal(signal) // it may have ended just now
			quiet, signal = 0, syscall.SIGKILL
		}
	}
}

// cpuTime begins that last line.
const cpuTime = "CPU time: "

// share is the part of a processor that a program gets now. Time counts only by that part.
func share() float64 {
	var load float64
	text, _ := os.ReadFile("/proc/loadavg") // without it the machine counts as idle
	_, _ = fmt.Sscan(string(text), &load)
	return min(1, float64(runtime.NumCPU())/load)
}
