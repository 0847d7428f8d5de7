package collect

import (
	"bytes"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// cgroups says where the hierarchies are mounted.
type cgroups struct {
	top       string // has the controllers of version 1
	unified   string // version 2, or ""
	contained bool   // the root that this process sees is not that of the machine
}

func findCgroups(root string) cgroups {
	c := cgroups{top: filepath.Join(root, "sys/fs/cgroup")}
	for _, dir := range []string{c.top, c.top + "/unified"} {
		if exists(dir + "/cgroup.controllers") {
			c.unified = dir
		}
	}
	// Only the machine's root lacks cgroup.events in version 2, and has release_agent in version 1.
	c.contained = c.unified == c.top && exists(c.top+"/cgroup.events") || exists(c.top+"/memory/memory.stat") && !exists(c.top+"/memory/release_agent")
	return c
}

func exists(path string) bool { return unix.Access(path, unix.F_OK) == nil }

// units finds the cgroups of systemd's units, by their names.
func (c cgroups) units() map[string]string {
	found := map[string]string{}
	var walk func(dir string)
	walk = func(dir string) {
		entries, _ := os.ReadDir(dir) // without systemd there are none
		for _, e := range entries {
			if name := e.Name(); e.IsDir() && !strings.HasSuffix(name, ".slice") {
				found[strings.TrimPrefix(name, "_")] = dir + "/" + name // systemd escapes what could be taken for a file of the kernel
			} else if e.IsDir() && name != "user.slice" {
				walk(dir + "/" + name)
			}
		}
	}
	if c.unified != "" {
		walk(c.unified)
	} else {
		walk(c.top + "/systemd")
	}
	return found
}

// containerCPU is the processor time of all that runs in the container, in seconds.
func (m *Meter) containerCPU() float64 {
	if m.cgroups.unified == m.cgroups.top {
		return m.cpuTime(m.cgroups.top)
	}
	return m.files.number(m.cgroups.top+"/cpuacct/cpuacct.usage", "") / 1e9
}

// containerCores is the container's quota. Without one it is not above zero.
func (m *Meter) containerCores() float64 {
	if m.cgroups.unified == m.cgroups.top {
		text := m.files.read(m.cgroups.top + "/cpu.max")
		return numberAfter(text, "") / numberAfter(text, " ")
	}
	return m.files.number(m.cgroups.top+"/cpu/cpu.cfs_quota_us", "") / m.files.number(m.cgroups.top+"/cpu/cpu.cfs_period_us", "")
}

func (m *Meter) containerMemory() (used, swap, limit float64) {
	top := m.cgroups.top
	if m.cgroups.unified == top {
		return m.workingSet(top), m.files.number(top+"/memory.swap.current", ""), m.files.number(top+"/memory.max", "")
	}
	used = m.files.number(top+"/memory/memory.usage_in_bytes", "")
	stat := m.files.read(top + "/memory/memory.stat")
	return max(0, used-numberAfter(stat, "\ntotal_inactive_file ")), numberAfter(stat, "\ntotal_swap "), numberAfter(stat, "\nhierarchical_memory_limit ")
}

// cpuTime is in seconds. Version 2 has it also without the controller.
func (m *Meter) cpuTime(cgroup string) float64 {
	return m.files.number(cgroup+"/cpu.stat", "usage_usec ") / 1e6
}

// workingSet is a cgroup's memory without the cache that the kernel drops first.
func (m *Meter) workingSet(cgroup string) float64 {
	all := m.files.number(cgroup+"/memory.current", "")
	if math.IsNaN(all) {
		return all
	}
	return max(0, all-m.files.number(cgroup+"/memory.stat", "\ninactive_file "))
}

// waited is in seconds. The file's first line is that of some tasks.
func (m *Meter) waited(file string) float64 { return m.files.number(file, " total=") / 1e6 }

// files reads those of the kernel's files that package procfs does not know, into one buffer.
type files struct{ buffer []byte }

// read returns the text until the next call, or nothing.
func (f *files) read(path string) []byte {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer unix.Close(fd)
	for used := 0; ; {
		if used == len(f.buffer) {
			f.buffer = append(f.buffer, make([]byte, 4096)...)
		}
		n, err := unix.Read(fd, f.buffer[used:])
		if err != nil {
			return nil
		} else if n == 0 {
			return f.buffer[:used]
		}
		used += n
	}
}

func (f *files) number(path, label string) float64 { return numberAfter(f.read(path), label) }

// numberAfter is the number behind the first such label. It is unknown for a word, such as "max".
func numberAfter(text []byte, label string) float64 {
	_, rest, _ := bytes.Cut(text, []byte(label))
	if end := bytes.IndexAny(rest, " \n"); end >= 0 {
		rest = rest[:end]
	}
	if len(rest) > 0 {
		if n, err := strconv.ParseFloat(string(rest), 64); err == nil {
			return n
		}
	}
	return unknown
}
