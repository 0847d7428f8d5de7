package collect

import (
	"cmp"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/sys/mountinfo"
	"github.com/prometheus/procfs/blockdevice"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// local are the file systems that answer statfs without asking another machine.
var local = []string{"ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "bcachefs", "jfs", "vfat", "exfat", "ntfs3"}

// mounts are the file systems that can fill. The table is read again only when the kernel says that it has changed.
type mounts struct {
	table string
	watch int // a descriptor of the table, or -1
	list  []mount
	known bool
}

type mount struct {
	point  string
	device uint64
}

func watchMounts(root string) mounts {
	m := mounts{table: filepath.Join(root, "proc/self/mountinfo")}
	m.watch, _ = unix.Open(m.table, unix.O_RDONLY|unix.O_CLOEXEC, 0) // then there are no disks
	return m
}

func (m *mounts) close() {
	if m.watch >= 0 {
		unix.Close(m.watch)
	}
}

// stale reports whether anything was mounted or unmounted since the list was read; see proc_pid_mounts(5).
func (m *mounts) stale() bool {
	if n, _ := unix.Poll([]unix.PollFd{{Fd: int32(m.watch), Events: unix.POLLPRI}}, 0); n > 0 {
		m.known = false
	}
	return !m.known
}

// read lists each file system once, at the shortest of its mount points.
func (m *mounts) read() {
	m.list = nil
	table, err := os.Open(m.table)
	if err != nil {
		return
	}
	defer table.Close()
	all, err := mountinfo.GetMountsFromReader(table, func(i *mountinfo.Info) (skip, stop bool) {
		isDisk := slices.Contains(local, i.FSType) || i.Mountpoint == "/" && (i.FSType == "overlay" || i.FSType == "tmpfs")
		return !isDisk || !strings.HasPrefix(i.Options, "rw") || strings.HasPrefix(i.Mountpoint, "/run/host/"), false
	})
	m.known = err == nil
	slices.SortFunc(all, func(a, b *mountinfo.Info) int {
		return cmp.Or(len(a.Mountpoint)-len(b.Mountpoint), cmp.Compare(a.Mountpoint, b.Mountpoint))
	})
	for _, i := range all {
		device := unix.Mkdev(uint32(i.Major), uint32(i.Minor))
		if source := new(unix.Stat_t); i.FSType == "btrfs" && strings.HasPrefix(i.Source, "/dev/") && unix.Stat(i.Source, source) == nil {
			device = uint64(source.Rdev) // the table has a number that no device has
		}
		if len(m.list) < maxDisks && !slices.ContainsFunc(m.list, func(o mount) bool { return o.device == device || o.point == i.Mountpoint }) {
			m.list = append(m.list, mount{strings.Clone(i.Mountpoint), device})
		}
	}
}

func (m *Meter) disks(node *metrics.Subject) (out []metrics.Subject) {
	if m.mounts.stale() {
		m.mounts.read()
	}
	var devices []blockdevice.Diskstats
	if slices.ContainsFunc(m.mounts.list, func(d mount) bool { return unix.Major(d.device) != 0 }) {
		devices, _ = m.block.ProcDiskstats() // then only the space is known
	}
	for _, d := range m.mounts.list {
		s := metrics.NewSubject(metrics.Disk, strings.ToValidUTF8(d.point, "\uFFFD"))
		for _, device := range devices {
			if unix.Mkdev(device.MajorNumber, device.MinorNumber) == d.device {
				m.traffic(&s, strconv.FormatUint(d.device, 10), device.IOStats)
			}
		}
		// After an unmount the answer is that of the file system below.
		if space, _ := ask(&m.aside, d.point, func() *unix.Statfs_t { return statfs(filepath.Join(m.root, d.point)) }); space != nil && !m.mounts.stale() {
			setSpace(&s, space)
		}
		total(node, metrics.Read, s.Get(metrics.DiskRead))
		total(node, metrics.Written, s.Get(metrics.DiskWritten))
		if full := s.Get(metrics.DiskFull); full > node.Get(metrics.Fullest) || math.IsNaN(node.Get(metrics.Fullest)) {
			node.Set(metrics.Fullest, full)
		}
		out = append(out, s)
	}
	return out
}

// sector is the unit of /proc/diskstats, whatever the device's own is.
const sector = 512

func (m *Meter) traffic(s *metrics.Subject, device string, io blockdevice.IOStats) {
	s.Set(metrics.DiskRead, sector*m.rates.of(metrics.DiskRead, device, float64(io.ReadSectors)))
	s.Set(metrics.DiskWritten, sector*m.rates.of(metrics.DiskWritten, device, float64(io.WriteSectors)))
	s.Set(metrics.DiskBusy, m.rates.of(metrics.DiskBusy, device, float64(io.IOsTotalTicks))/1000)
}

func statfs(path string) *unix.Statfs_t {
	var st unix.Statfs_t
	if unix.Statfs(path, &st) != nil || st.Blocks == 0 {
		return nil
	}
	return &st
}

// setSpace counts as df does: the blocks that are reserved for root are neither used nor usable.
func setSpace(s *metrics.Subject, st *unix.Statfs_t) {
	used, block := float64(st.Blocks)-float64(st.Bfree), float64(st.Frsize)
	s.Set(metrics.DiskUsed, used*block)
	s.Set(metrics.DiskSize, float64(st.Blocks)*block)
	s.Set(metrics.DiskFull, used/(used+float64(st.Bavail)))
	if st.Files > 0 {
		s.Set(metrics.DiskInodes, 1-float64(st.Ffree)/float64(st.Files))
	}
}
