package main

import (
	"fmt"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/bench/internal/loopback"
)

// usage is what the daemons of a cluster have taken so far, all together.
type usage struct {
	cpu     time.Duration
	wakeUps uint64 // of threads that had gone to sleep
	own     uint64 // bytes of RssAnon
}

func usageOf(c *loopback.Cluster) (u usage, err error) {
	for _, d := range c.Daemons {
		pid := d.Process.Pid
		var cpu unix.Timespec
		if err := unix.ClockGettime(int32(^pid<<3|2), &cpu); err != nil { // clock_getcpuclockid(3); /proc has only ticks
			return u, fmt.Errorf("cannot read the CPU time of daemon %d: %w", pid, err)
		}
		u.cpu += time.Duration(cpu.Nano())
		threads, err := procfs.AllThreads(pid)
		if err != nil {
			return u, err
		}
		var status procfs.ProcStatus
		for _, thread := range threads {
			if status, err = thread.NewStatus(); err != nil {
				return u, err
			}
			u.wakeUps += status.VoluntaryCtxtSwitches
		}
		if status.RssAnon == 0 {
			return u, fmt.Errorf("a daemon of %s has exited", c.CRM)
		}
		u.own += status.RssAnon
	}
	return u, nil
}
