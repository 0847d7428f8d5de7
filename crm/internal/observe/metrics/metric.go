package metrics

import (
	"fmt"
	"math"
	"slices"
)

// Kind is what a metric is measured of.
type Kind uint8

// The kinds. Their numbers are on the disk.
const (
	Node Kind = iota
	Disk
	Interface
	Resource
)

// Metric names something that is measured.
type Metric string

// The metrics; [All] explains them.
const (
	CPU            Metric = "cpu"
	CPUs           Metric = "cpus"
	Load1          Metric = "load1"
	Memory         Metric = "memory"
	MemorySize     Metric = "memory-size"
	Swap           Metric = "swap"
	CPUPressure    Metric = "cpu-pressure"
	MemoryPressure Metric = "memory-pressure"
	IOPressure     Metric = "io-pressure"
	Read           Metric = "read"
	Written        Metric = "written"
	Received       Metric = "received"
	Sent           Metric = "sent"
	Fullest        Metric = "fullest"

	DiskUsed    Metric = "disk-used"
	DiskSize    Metric = "disk-size"
	DiskFull    Metric = "disk-full"
	DiskInodes  Metric = "disk-inodes"
	DiskRead    Metric = "disk-read"
	DiskWritten Metric = "disk-written"
	DiskBusy    Metric = "disk-busy"

	InterfaceReceived Metric = "interface-received"
	InterfaceSent     Metric = "interface-sent"
	InterfaceErrors   Metric = "interface-errors"

	ResourceCPU            Metric = "resource-cpu"
	ResourceMemory         Metric = "resource-memory"
	ResourceRead           Metric = "resource-read"
	ResourceWritten        Metric = "resource-written"
	ResourceCPUPressure    Metric = "resource-cpu-pressure"
	ResourceMemoryPressure Metric = "resource-memory-pressure"
	ResourceIOPressure     Metric = "resource-io-pressure"
	ResourceLag            Metric = "resource-lag"
	ResourceLagBytes       Metric = "resource-lag-bytes"
	ResourceConnections    Metric = "resource-connections"
)

// Unit is what a metric's values count.
type Unit uint8

// The units.
const (
	Number Unit = iota
	Cores
	Bytes
	BytesPerSecond
	PerSecond
	Ratio // 0 to 1
	Seconds
	Count
)

// Info describes a metric.
type Info struct {
	Metric     Metric
	Kind       Kind
	Unit       Unit
	Prometheus string // without the prefix; empty if the status already exports the value
	Title      string
}

// All are the metrics, by kind. A metric's place in its kind is its place on the disk, so a new one goes last there.
var All = []Info{
	{CPU, Node, Cores, "node_cpu_busy_cores", "CPU in use"},
	{CPUs, Node, Cores, "node_cpu_cores", "CPUs"},
	{Load1, Node, Number, "node_load1", "One-minute load average"},
	{Memory, Node, Bytes, "node_memory_used_bytes", "Memory in use"},
	{MemorySize, Node, Bytes, "node_memory_size_bytes", "Memory"},
	{Swap, Node, Bytes, "node_swap_used_bytes", "Swap in use"},
	{CPUPressure, Node, Ratio, "node_cpu_pressure_ratio", "Time spent waiting for CPU"},
	{MemoryPressure, Node, Ratio, "node_memory_pressure_ratio", "Time spent waiting for memory"},
	{IOPressure, Node, Ratio, "node_io_pressure_ratio", "Time spent waiting for disks"},
	{Read, Node, BytesPerSecond, "node_read_bytes_per_second", "Read from all disks"},
	{Written, Node, BytesPerSecond, "node_written_bytes_per_second", "Written to all disks"},
	{Received, Node, BytesPerSecond, "node_received_bytes_per_second", "Received from the network"},
	{Sent, Node, BytesPerSecond, "node_sent_bytes_per_second", "Sent to the network"},
	{Fullest, Node, Ratio, "node_fullest_disk_ratio", "Space in use on the fullest disk"},

	{DiskUsed, Disk, Bytes, "disk_used_bytes", "Space in use"},
	{DiskSize, Disk, Bytes, "disk_size_bytes", "Size of the file system"},
	{DiskFull, Disk, Ratio, "disk_full_ratio", "Share of the usable space in use"},
	{DiskInodes, Disk, Ratio, "disk_inodes_ratio", "Share of the inodes in use"},
	{DiskRead, Disk, BytesPerSecond, "disk_read_bytes_per_second", "Read from the device"},
	{DiskWritten, Disk, BytesPerSecond, "disk_written_bytes_per_second", "Written to the device"},
	{DiskBusy, Disk, Ratio, "disk_busy_ratio", "Time the device was busy"},

	{InterfaceReceived, Interface, BytesPerSecond, "interface_received_bytes_per_second", "Received"},
	{InterfaceSent, Interface, BytesPerSecond, "interface_sent_bytes_per_second", "Sent"},
	{InterfaceErrors, Interface, PerSecond, "interface_errors_per_second", "Packets with errors"},

	{ResourceCPU, Resource, Cores, "resource_cpu_busy_cores", "CPU in use"},
	{ResourceMemory, Resource, Bytes, "resource_memory_used_bytes", "Memory in use"},
	{ResourceRead, Resource, BytesPerSecond, "resource_read_bytes_per_second", "Read from disks"},
	{ResourceWritten, Resource, BytesPerSecond, "resource_written_bytes_per_second", "Written to disks"},
	{ResourceCPUPressure, Resource, Ratio, "resource_cpu_pressure_ratio", "Time spent waiting for CPU"},
	{ResourceMemoryPressure, Resource, Ratio, "resource_memory_pressure_ratio", "Time spent waiting for memory"},
	{ResourceIOPressure, Resource, Ratio, "resource_io_pressure_ratio", "Time spent waiting for disks"},

	{ResourceLag, Resource, Seconds, "", "Replication lag"},
	{ResourceLagBytes, Resource, Bytes, "", "Replication lag in bytes"},
	{ResourceConnections, Resource, Count, "", "Balancer connections"},
}

// Metrics are those of a kind, in their order. A kind of a later version has none.
func (k Kind) Metrics() []Info {
	from, _ := slices.BinarySearchFunc(All, int(k), byKind)
	to, _ := slices.BinarySearchFunc(All, int(k)+1, byKind)
	return All[from:to]
}

func byKind(i Info, k int) int { return int(i.Kind) - k }

// Info describes the metric. It is zero for an unknown one.
func (m Metric) Info() Info {
	if i := slices.IndexFunc(All, func(i Info) bool { return i.Metric == m }); i >= 0 {
		return All[i]
	}
	return Info{}
}

// Format is a value for people, as "1.5 GiB" or "12%". A gap is "-".
func (u Unit) Format(v float64) string {
	switch {
	case math.IsNaN(v):
		return "-"
	case u == Ratio:
		return fmt.Sprintf("%.0f%%", 100*v)
	case u == BytesPerSecond:
		return Bytes.Format(v) + "/s"
	case u == PerSecond:
		return fmt.Sprintf("%.1f/s", v)
	case u == Count:
		return fmt.Sprintf("%.0f", v)
	case u == Seconds && v < 0.9995:
		return fmt.Sprintf("%.3g ms", 1000*v)
	case u == Seconds:
		return fmt.Sprintf("%.1f s", v)
	case u != Bytes:
		return fmt.Sprintf("%.2f", v)
	}
	prefixes := []string{"", "Ki", "Mi", "Gi", "Ti", "Pi"}
	for ; v >= 999.5 && len(prefixes) > 1; v /= 1024 {
		prefixes = prefixes[1:]
	}
	if v < 9.95 && prefixes[0] != "" {
		return fmt.Sprintf("%.1f %sB", v, prefixes[0])
	}
	return fmt.Sprintf("%.0f %sB", v, prefixes[0])
}
