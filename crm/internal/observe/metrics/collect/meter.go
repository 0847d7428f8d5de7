package collect

import (
	"math"
	"path/filepath"
	"runtime"
	"time"

	"github.com/prometheus/procfs"
	"github.com/prometheus/procfs/blockdevice"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// The most subjects of each kind. They bound the cost of a measurement, and fit into a slot on the disk.
const (
	maxDisks      = 16
	maxInterfaces = 16
	maxResources  = 64
)

var unknown = math.NaN()

// Meter measures one machine. It is for one goroutine.
type Meter struct {
	root    string
	proc    procfs.FS
	block   blockdevice.FS
	files   files
	cgroups cgroups
	mounts  mounts
	aside   aside
	rates   rates

	resources resources
}

// New makes a meter for the machine whose /proc and /sys are under root.
func New(root string) (*Meter, error) {
	proc, err := procfs.NewFS(filepath.Join(root, "proc"))
	if err != nil {
		return nil, err
	}
	block, err := blockdevice.NewFS(filepath.Join(root, "proc"), filepath.Join(root, "sys"))
	if err != nil {
		return nil, err
	}
	return &Meter{root: root, proc: proc, block: block, cgroups: findCgroups(root), mounts: watchMounts(root)}, nil
}

// Close releases the meter.
func (m *Meter) Close() { m.mounts.close() }

// Measure returns the node, and then its disks, interfaces and resources. now is read from a monotonic clock.
func (m *Meter) Measure(now time.Duration, running []Resource) []metrics.Subject {
	m.rates.begin(now)
	node := metrics.NewSubject(metrics.Node, "")
	m.processors(&node)
	m.memory(&node)
	m.pressure(&node)
	interfaces, resources, disks := m.interfaces(&node), m.measureResources(now, running), m.disks(&node)
	out := append(make([]metrics.Subject, 0, 1+len(disks)+len(interfaces)+len(resources)), node)
	return append(append(append(out, disks...), interfaces...), resources...)
}

func (m *Meter) processors(node *metrics.Subject) {
	busy, cores := unknown, unknown
	if m.cgroups.contained {
		busy, cores = m.containerCPU(), float64(runtime.NumCPU())
	}
	if math.IsNaN(busy) {
		if stat, err := m.proc.Stat(); err == nil {
			c := stat.CPUTotal // its guests are part of User and Nice
			busy, cores = c.User+c.Nice+c.System+c.IRQ+c.SoftIRQ, float64(len(stat.CPU))
		}
	} else if limit := m.containerCores(); limit > 0 {
		cores = min(cores, limit)
	}
	node.Set(metrics.CPU, m.rates.of(metrics.CPU, "", busy))
	node.Set(metrics.CPUs, cores)
	if load, err := m.proc.LoadAvg(); err == nil {
		node.Set(metrics.Load1, load.Load1)
	}
}

// memory counts as used what a new program could not have without swapping.
func (m *Meter) memory(node *metrics.Subject) {
	info, err := m.proc.Meminfo()
	if err != nil {
		return
	}
	size := number(info.MemTotalBytes)
	used, swap := size-number(info.MemAvailableBytes), number(info.SwapTotalBytes)-number(info.SwapFreeBytes)
	if m.cgroups.contained {
		if own, ownSwap, limit := m.containerMemory(); !math.IsNaN(own) {
			used, swap = own, ownSwap
			if limit < size {
				size = limit
			}
		}
	}
	node.Set(metrics.Memory, used)
	node.Set(metrics.MemorySize, size)
	node.Set(metrics.Swap, swap)
}

func number(n *uint64) float64 {
	if n == nil {
		return unknown
	}
	return float64(*n)
}

// pressures are the kernel's names, with the metrics of nodes and resources.
var pressures = []struct {
	name           string
	node, resource metrics.Metric
}{
	{"cpu", metrics.CPUPressure, metrics.ResourceCPUPressure},
	{"memory", metrics.MemoryPressure, metrics.ResourceMemoryPressure},
	{"io", metrics.IOPressure, metrics.ResourceIOPressure},
}

// pressure is the share of the time in which some task has waited. The kernel's own averages would blur a short shortage.
func (m *Meter) pressure(node *metrics.Subject) {
	for _, p := range pressures {
		file := filepath.Join(m.root, "proc/pressure", p.name)
		if m.cgroups.contained && m.cgroups.unified != "" {
			file = m.cgroups.unified + "/" + p.name + ".pressure"
		}
		node.Set(p.node, m.rates.of(p.node, "", m.waited(file)))
	}
}

// total adds a value to a metric of the node, unless it is a gap.
func total(node *metrics.Subject, m metrics.Metric, v float64) {
	if before := node.Get(m); math.IsNaN(before) {
		node.Set(m, v)
	} else if !math.IsNaN(v) {
		node.Set(m, before+v)
	}
}
