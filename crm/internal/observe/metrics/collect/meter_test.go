package collect

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// machine is a tree with the files of /proc and /sys.
type machine struct {
	*testing.T
	root  string
	meter *Meter
	now   time.Duration
	runs  []Resource
}

func newMachine(t *testing.T, files ...string) *machine {
	m := &machine{T: t, root: t.TempDir()}
	m.write("sys/block/none", "", "proc/self/mountinfo", "")
	m.write(files...)
	var err error
	if m.meter, err = New(m.root); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(m.meter.Close)
	return m
}

// write takes pairs of a path and a text.
func (m *machine) write(files ...string) {
	for i := 0; i < len(files); i += 2 {
		path := filepath.Join(m.root, files[i])
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			m.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(files[i+1]), 0o644); err != nil {
			m.Fatal(err)
		}
	}
}

// measure takes the next measurement, and checks it against words such as "eth0:interface-sent=100" and "cpu=NaN".
func (m *machine) measure(want string) metrics.Sample {
	m.Helper()
	m.now += metrics.Interval
	s := metrics.Frame{Subjects: m.meter.Measure(m.now, m.runs)}.Sample("n1")
	for word := range strings.FieldsSeq(want) {
		key, value, _ := strings.Cut(word, "=")
		name, metric, named := strings.Cut(key, ":")
		if !named {
			name, metric = "", key
		}
		if got := fmt.Sprintf("%.10g", s.Of(metrics.Metric(metric).Info().Kind)[name].Get(metrics.Metric(metric))); got != value {
			m.Errorf("at %v %s is %s, not %s", m.now, key, got, value)
		}
	}
	return s
}

func cpuFile(user, idle int) string {
	return fmt.Sprintf("cpu  %d 0 0 %d 50 0 0 0 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\ncpu1 0 0 0 0 0 0 0 0 0 0\n", user, idle)
}

func pressureFile(some int) string {
	return fmt.Sprintf("some avg10=0.00 avg60=0.00 avg300=0.00 total=%d\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=7\n", some)
}

// netFile takes pairs of a name and the bytes sent.
func netFile(interfaces ...any) string {
	return "Inter-|\n face |\n" + fmt.Sprintf(strings.Repeat("%s: 1 0 0 0 0 0 0 0 %d 0 0 0 0 0 0 0\n", len(interfaces)/2), interfaces...)
}

const memoryFile = "MemTotal: 4096 kB\nMemFree: 100 kB\nMemAvailable: 1024 kB\nSwapTotal: 8 kB\nSwapFree: 6 kB\n"

func TestAMachineIsMeasured(t *testing.T) {
	m := newMachine(t,
		"proc/stat", cpuFile(1000, 1000), "proc/meminfo", memoryFile, "proc/loadavg", "1.50 1.00 0.50 1/100 42\n", "proc/pressure/memory", pressureFile(1e6),
		"proc/net/dev", netFile("lo", 5, "eth0", 1000, "bond0", 1000), "sys/class/net/eth0/device", "",
		"proc/diskstats", "8 1 sda1 1 0 100 0 1 0 100 0 0 1000 0\n", "data/x", "",
		"proc/self/mountinfo", "2 1 8:1 /sub /data/again rw - xfs /dev/sda1 rw\n1 0 8:1 / /data rw - xfs /dev/sda1 rw\n"+
			"3 1 0:9 / /home rw - nfs4 far:/home rw\n4 1 8:2 / /image ro - ext4 /dev/sda2 ro\n")
	m.measure("cpu=NaN cpus=2 load1=1.5 memory=3145728 memory-size=4194304 swap=2048 memory-pressure=NaN sent=NaN")
	m.write("proc/stat", cpuFile(2500, 1500), "proc/pressure/memory", pressureFile(3.5e6), "proc/net/dev", netFile("lo", 9000, "eth0", 3000, "bond0", 3000),
		"proc/diskstats", "8 1 sda1 1 0 120 0 1 0 300 0 0 6000 0\n")
	s := m.measure("cpu=1.5 memory-pressure=0.25 io-pressure=NaN sent=200 bond0:interface-sent=200 lo:interface-sent=NaN /data:disk-read=1024 written=10240 /data:disk-busy=0.5")
	if len(s.Disks) != 1 || !(s.Disks["/data"][metrics.DiskSize] > 0) || s.Values[metrics.Fullest] != s.Disks["/data"][metrics.DiskFull] {
		t.Errorf("a local disk that can fill counts once, and no other: %v", s)
	}
}

func TestCountersMakeGapsAndNeverSpikes(t *testing.T) {
	m := newMachine(t)
	for _, step := range []struct{ file, want string }{
		{netFile("eth0", 4294966000), "NaN"}, // the daemon has started, or the machine
		{netFile("eth0", 4294967000), "100"},
		{netFile("eth0", 704), "NaN"}, // wrapped
		{netFile("eth0", 1704), "NaN"},
		{netFile("eth0", 2704), "100"},
		{netFile(), "NaN"}, // gone
		{netFile("eth0", 9000000), "NaN"},
		{"unreadable\n\neth0\n", "NaN"},
		{netFile("eth0", 9002000), "NaN"},
		{netFile("eth0", 9003000), "100"},
	} {
		m.write("proc/net/dev", step.file)
		m.measure("sent=" + step.want + " eth0:interface-sent=" + step.want)
	}
	m.now += time.Hour // the machine was frozen
	m.measure("sent=NaN")
}

func TestAContainerIsItsCgroups(t *testing.T) {
	for version, c := range map[string]struct {
		files      []string
		cpu, spent string
	}{
		"1": {[]string{
			"memory/memory.stat", "cache 1\ninactive_file 1\nhierarchical_memory_limit 2000\ntotal_inactive_file 300\ntotal_swap 5\n", "memory/memory.usage_in_bytes", "1300\n",
			"cpuacct/cpuacct.usage", "0\n", "cpu/cpu.cfs_quota_us", "50000\n", "cpu/cpu.cfs_period_us", "100000\n",
		}, "cpuacct/cpuacct.usage", "2500000000\n"},
		"2": {[]string{
			"cgroup.controllers", "", "cgroup.events", "", "memory.stat", "anon 1\ninactive_file 300\n", "memory.current", "1300\n", "memory.max", "2000\n",
			"memory.swap.current", "5\n", "cpu.stat", "usage_usec 0\n", "cpu.max", "50000 100000\n",
		}, "cpu.stat", "usage_usec 2500000\n"},
	} {
		t.Run(version, func(t *testing.T) {
			for i := 0; i < len(c.files); i += 2 {
				c.files[i] = "sys/fs/cgroup/" + c.files[i]
			}
			m := newMachine(t, append(c.files, "proc/stat", cpuFile(1, 1), "proc/meminfo", memoryFile)...)
			m.measure("memory=1000 memory-size=2000 swap=5 cpus=0.5")
			m.write("sys/fs/cgroup/"+c.cpu, c.spent, "sys/fs/cgroup/memory.max", "max\n", "sys/fs/cgroup/memory/memory.stat", "\nhierarchical_memory_limit 9223372036854771712\ntotal_inactive_file 0\n")
			m.measure("cpu=0.25 memory-size=4194304")
		})
	}
}

// process has 10 private pages and 100 shared ones.
func (m *machine) process(pid, parent, session, ticks, written int) {
	dir := fmt.Sprintf("proc/%d/", pid)
	m.write(dir+"stat", fmt.Sprintf("%d (a b) S %d 0 %d 0 0 0 0 0 0 0 %d 0 0 0 0 0 1 0 77%s\n", pid, parent, session, ticks, strings.Repeat(" 0", 30)),
		dir+"statm", "999 110 100 0 0 0 0\n", dir+"io", fmt.Sprintf("rchar: 9\nread_bytes: 0\nwrite_bytes: %d\ncancelled_write_bytes: 1\n", written))
}

func TestAResourceIsItsUnitOrItsProcesses(t *testing.T) {
	unit := "sys/fs/cgroup/system.slice/system-web.slice/web@a.service/"
	m := newMachine(t, "sys/fs/cgroup/cgroup.controllers", "", unit+"cgroup.procs", "20\n", unit+"cpu.stat", "usage_usec 0\n",
		unit+"memory.current", "5000\n", unit+"memory.stat", "anon 1\ninactive_file 1000\n", unit+"io.pressure", pressureFile(0))
	m.runs = []Resource{{Name: "db", Main: func() int { return 10 }}, {Name: "web", Unit: "web@a.service"}, {Name: "ended", Main: func() int { return 99 }}, {Name: "oneshot", Unit: "once.service"}}
	for round, want := range []string{
		fmt.Sprintf("db:resource-memory=%d db:resource-cpu=NaN web:resource-memory=4000", 130*os.Getpagesize()),
		"db:resource-cpu=0.3 db:resource-written=30 web:resource-cpu=2 web:resource-written=10 web:resource-io-pressure=0.1",
	} {
		m.write(unit+"cpu.stat", fmt.Sprintf("usage_usec %d\n", round*20e6), unit+"io.pressure", pressureFile(round*1e6))
		for _, p := range [][3]int{{10, 1, 10}, {11, 10, 11}, {12, 1, 10}, {20, 1, 20}} { // a child with its own session, an orphan, a stranger
			m.process(p[0], p[1], p[2], 100*round, 100*round)
		}
		if s := m.measure(want); len(s.Resources) != 2 {
			t.Errorf("what has no processes has no figures: %v", s.Resources)
		}
	}
}

func TestAUnitIncludesItsContainer(t *testing.T) {
	unit := "sys/fs/cgroup/system.slice/app.service/"
	m := newMachine(t, "sys/fs/cgroup/cgroup.controllers", "", unit+"runtime/cgroup.procs", "20\n", unit+"payload/cgroup.procs", "21\n")
	m.runs = []Resource{{Name: "app", Unit: "app.service"}}
	m.process(20, 1, 20, 0, 0)
	m.process(21, 20, 21, 0, 0)
	m.measure(fmt.Sprintf("app:resource-memory=%d", 120*os.Getpagesize()))
}

func TestManyProcessesAreReadLessOften(t *testing.T) {
	m := newMachine(t)
	m.runs = []Resource{{Name: "db", Main: func() int { return 10 }}}
	for pid := range processesPerRound {
		m.process(10+pid, 10, 10, 0, 0)
	}
	m.measure("db:resource-cpu=NaN")
	m.process(10, 1, 10, 2000, 0)
	m.measure("db:resource-cpu=NaN")
	m.measure("db:resource-cpu=1")
	m.measure("db:resource-cpu=1")
}

func TestACallThatHangsIsWaitedForOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, calls, back := newMachine(t, "proc/meminfo", memoryFile), 0, make(chan int)
		m.process(10, 1, 10, 0, 0)
		m.runs = []Resource{{Name: "db", Main: func() int { calls++; <-back; return 10 }}}
		began := time.Now()
		for range 3 {
			m.measure("memory=3145728 db:resource-memory=NaN")
		}
		if synctest.Wait(); calls != 1 || time.Since(began) != hangLimit {
			t.Errorf("%d calls in %v", calls, time.Since(began))
		}
		close(back)
		synctest.Wait()
		if s := m.measure(""); len(s.Resources) != 1 {
			t.Error("it is not measured after the call has returned")
		}
	})
}

func thisMachine(t testing.TB) (*Meter, []Resource) {
	m, err := New("/")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(m.Close)
	return m, []Resource{{Name: "test", Main: os.Getpid}}
}

func TestThisKernelIsUnderstood(t *testing.T) {
	m, runs := thisMachine(t)
	m.Measure(0, runs)
	s := metrics.Frame{Subjects: m.Measure(metrics.Interval, runs)}.Sample("n1")
	if math.IsNaN(s.Values.Get(metrics.CPU)) || !(s.Values[metrics.Memory] > 0) || s.Values[metrics.Memory] > s.Values[metrics.MemorySize] || s.Resources["test"][metrics.ResourceMemory] < 1<<20 {
		t.Errorf("%+v", s)
	}
}

func BenchmarkMeasure(b *testing.B) {
	m, runs := thisMachine(b)
	for now := time.Duration(0); b.Loop(); now += metrics.Interval {
		m.Measure(now, runs)
	}
}
