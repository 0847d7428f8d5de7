package main

import (
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// idleCores is the most CPU load, in cores, that other programs may cause on an idle machine.
const idleCores = 0.25

// describeConditions returns a sentence with the date, the commit and the machine.
func describeConditions(allowBusy bool) (string, error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return "", err
	}
	load, err := coresInUse(proc)
	if err != nil {
		return "", err
	}
	state := "an idle"
	if load > idleCores {
		if !allowBusy {
			return "", fmt.Errorf("the machine is busy: other programs use %.1f cores; stop them, or specify -busy", load)
		}
		state = "a **busy**"
	}
	cpus, cpuErr := proc.CPUInfo()
	memory, memoryErr := proc.Meminfo()
	kernel, kernelErr := proc.SysctlStrings("kernel.osrelease")
	commit, commitErr := describeCommit()
	if err := errors.Join(cpuErr, memoryErr, kernelErr, commitErr); err != nil {
		return "", err
	}
	return fmt.Sprintf("Measured on %s at commit %s, on %s machine: %s, %d cores, %.0f GiB, Linux %s.", time.Now().Format(time.DateOnly),
		commit, state, cpus[0].ModelName, runtime.NumCPU(), float64(*memory.MemTotal)/(1<<20), kernel[0]), nil
}

// coresInUse samples the CPU load. The load average would still include the build that has just finished.
func coresInUse(proc procfs.FS) (float64, error) {
	const interval = 3 * time.Second
	first, firstErr := proc.Stat()
	time.Sleep(interval)
	last, lastErr := proc.Stat()
	used := func(s procfs.CPUStat) float64 { return s.User + s.Nice + s.System + s.IRQ + s.SoftIRQ + s.Steal }
	return (used(last.CPUTotal) - used(first.CPUTotal)) / interval.Seconds(), errors.Join(firstErr, lastErr)
}

// describeCommit ignores changes to Markdown files, which an earlier run leaves behind.
func describeCommit() (string, error) {
	hash, hashErr := exec.Command("git", "rev-parse", "--short", "HEAD").Output()
	changes, statusErr := exec.Command("git", "status", "--porcelain", "--", ":!*.md").Output()
	if err := errors.Join(hashErr, statusErr); err != nil {
		return "", fmt.Errorf("git cannot identify the commit: %w", err)
	}
	commit := strings.TrimSpace(string(hash))
	if len(changes) > 0 {
		commit += " with uncommitted changes"
	}
	return commit, nil
}
