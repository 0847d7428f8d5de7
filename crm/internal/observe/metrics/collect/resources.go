package collect

import (
	"bytes"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// Resource is one that runs on the node and has a unit, a main process or metrics of its own.
type Resource struct {
	Name string
	Unit string
	Main func() int // finds the process, or returns 0; it may hang

	// Report adds the values that only the agent knows, such as replication lag. It may be nil.
	Report func(*metrics.Subject)
}

// processesPerRound bounds the cost of a resource such as a database with a process for each client.
// With more, the resources are measured less often, at least once a minute, and their values repeat.
const (
	processesPerRound = 100
	reportingPerRound = 200 * time.Millisecond // the same limit for counting the connections of a busy balancer
	longestRest       = 5
)

// resources is what the meter remembers of them.
type resources struct {
	rates     rates
	units     map[string]string // their cgroups
	mains     map[string]process
	relatives map[int]relatives
	last      []metrics.Subject
	rest      int // rounds until the next measurement
	processes int // read in this round
}

func (m *Meter) measureResources(now time.Duration, running []Resource) []metrics.Subject {
	r := &m.resources
	if r.rest > 0 {
		r.rest--
		r.last = slices.DeleteFunc(r.last, func(s metrics.Subject) bool {
			return !slices.ContainsFunc(running, func(o Resource) bool { return o.Name == s.Name })
		})
		return r.last
	}
	running = running[:min(len(running), maxResources)]
	r.rates.begin(now)
	r.last, r.processes = r.last[:0], 0
	m.findUnits(running)
	families := m.families(running)
	var reporting time.Duration
	for _, rsc := range running {
		s := metrics.NewSubject(metrics.Resource, rsc.Name)
		if cgroup := r.units[rsc.Unit]; cgroup != "" {
			m.unit(&s, cgroup)
		} else if main, ok := r.mains[rsc.Name]; ok {
			m.setUsage(&s, strconv.Itoa(main.pid), m.usageOf(families[main.pid], usage{unknown, unknown, 0, 0}))
		} else if rsc.Report == nil {
			continue
		}
		if rsc.Report != nil {
			began := time.Now()
			rsc.Report(&s)
			reporting += time.Since(began)
		}
		r.last = append(r.last, s)
	}
	r.rest = min(r.processes/processesPerRound+int(reporting/reportingPerRound), longestRest)
	return r.last
}

// findUnits searches the cgroups only if one of a unit is not where it was.
func (m *Meter) findUnits(running []Resource) {
	r := &m.resources
	if !slices.ContainsFunc(running, func(rsc Resource) bool { return rsc.Unit != "" && !exists(r.units[rsc.Unit]) }) {
		return
	}
	all := m.cgroups.units()
	r.units = map[string]string{}
	for _, rsc := range running {
		r.units[rsc.Unit] = all[rsc.Unit]
	}
}

// unit takes from the processes what the cgroup does not count. That always includes I/O, which a cgroup counts once
// for each layer of a device.
func (m *Meter) unit(s *metrics.Subject, cgroup string) {
	m.setUsage(s, cgroup, m.usageOf(m.processesIn(cgroup), usage{cpu: m.cpuTime(cgroup), memory: m.workingSet(cgroup)}))
	for _, p := range pressures {
		s.Set(p.resource, m.resources.rates.of(p.resource, cgroup, m.waited(cgroup+"/"+p.name+".pressure")))
	}
}

// processesIn lists the processes of a cgroup and of the cgroups below it, such as those of a container.
func (m *Meter) processesIn(cgroup string) (pids []int) {
	for word := range bytes.FieldsSeq(m.files.read(cgroup + "/cgroup.procs")) {
		if pid, err := strconv.Atoi(string(word)); err == nil {
			pids = append(pids, pid)
		}
	}
	entries, _ := os.ReadDir(cgroup) // the unit may have stopped
	for _, e := range entries {
		if e.IsDir() {
			pids = append(pids, m.processesIn(cgroup+"/"+e.Name())...)
		}
	}
	return pids
}

// usage has seconds and bytes.
type usage struct{ cpu, memory, read, written float64 }

func (m *Meter) setUsage(s *metrics.Subject, of string, u usage) {
	rates := &m.resources.rates
	s.Set(metrics.ResourceCPU, rates.of(metrics.ResourceCPU, of, u.cpu))
	s.Set(metrics.ResourceMemory, u.memory)
	s.Set(metrics.ResourceRead, rates.of(metrics.ResourceRead, of, u.read))
	s.Set(metrics.ResourceWritten, rates.of(metrics.ResourceWritten, of, u.written))
}

// usageOf adds up the I/O of some processes, and what else is unknown so far. The counters of a process include its
// children that have ended. Memory that the processes share, such as a database's buffers, counts once.
func (m *Meter) usageOf(pids []int, u usage) usage {
	m.resources.processes += len(pids)
	var ticks, private, shared float64
	for _, pid := range pids {
		dir := filepath.Join(m.root, "proc", strconv.Itoa(pid))
		io := m.files.read(dir + "/io")
		if io == nil && !exists(dir) {
			continue
		}
		u.read, u.written = u.read+numberAfter(io, "\nread_bytes: "), u.written+numberAfter(io, "\nwrite_bytes: ")
		if math.IsNaN(u.cpu) {
			stat := m.stat(pid)
			ticks += float64(stat.UTime+stat.STime) + float64(stat.CUTime+stat.CSTime)
		}
		if math.IsNaN(u.memory) {
			if pages := bytes.Fields(m.files.read(dir + "/statm")); len(pages) > 2 {
				private, shared = private+numberAfter(pages[1], "")-numberAfter(pages[2], ""), max(shared, numberAfter(pages[2], ""))
			}
		}
	}
	if math.IsNaN(u.cpu) {
		u.cpu = ticks / 100 // USER_HZ
	}
	if math.IsNaN(u.memory) {
		u.memory = (private + shared) * float64(os.Getpagesize())
	}
	return u
}
