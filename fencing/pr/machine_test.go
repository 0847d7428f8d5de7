package pr

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

func TestMain(m *testing.M) {
	if os.Getpid() == 1 {
		inMachine()
	}
	os.Exit(m.Run())
}

// inMachine is the only process of a virtual machine.
func inMachine() {
	err := func() error {
		from, write, err := loopback("a", "b", "c")
		if err != nil {
			return fmt.Errorf("the kernel's target: %w", err)
		}
		return rules(from, write)
	}()
	if err == nil {
		fmt.Println(passed)
	} else {
		fmt.Println(err)
	}
	_ = unix.Reboot(unix.LINUX_REBOOT_CMD_RESTART)
}

// loopback makes a disk of memory that each machine sees as one of its own.
func loopback(machines ...string) (from func(string) Disk, write func(string) error, err error) {
	const target = "/sys/kernel/config/target"
	const disk = target + "/core/rd_mcp_0/disk"
	mount := func(kind, at string) {
		err = errors.Join(err, os.MkdirAll(at, 0o755), unix.Mount(kind, at, kind, 0, ""))
	}
	mkdir := func(path string) { err = errors.Join(err, os.MkdirAll(path, 0o755)) }
	put := func(path, text string) { err = errors.Join(err, os.WriteFile(path, []byte(text), 0o644)) }
	mount("proc", "/proc")
	mount("sysfs", "/sys")
	mount("devtmpfs", "/dev")
	list, _ := filepath.Glob("/*.ko")
	for _, path := range list {
		f, ferr := os.Open(path)
		err = errors.Join(err, ferr, unix.FinitModule(int(f.Fd()), "", 0))
	}
	mount("configfs", "/sys/kernel/config")
	mkdir("/var/target/pr") // what survives the loss of power is written here
	mkdir(disk)
	put(disk+"/control", "rd_pages=1024")
	put(disk+"/enable", "1")
	put(disk+"/wwn/vpd_unit_serial", "0123456789")
	paths := map[string]string{}
	for i, m := range machines {
		group := fmt.Sprintf("%s/loopback/naa.500140500000000%d/tpgt_1", target, i)
		mkdir(group)
		put(group+"/nexus", fmt.Sprintf("naa.600140500000000%d", i))
		mkdir(group + "/lun/lun_0")
		err = errors.Join(err, os.Symlink(disk, group+"/lun/lun_0/disk"))
		paths[m] = fmt.Sprintf("/dev/sd%c", 'a'+i)
		for range 1000 { // the kernel probes the disk asynchronously, and creates its node before it can be opened
			if f, missing := os.Open(paths[m]); missing == nil {
				err = errors.Join(err, f.Close())
				break
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
	from = func(machine string) Disk {
		d, oerr := Open(paths[machine])
		if oerr != nil {
			panic(oerr)
		}
		d.(*device).gentle = true
		return d
	}
	return from, func(machine string) error { return writeTo(paths[machine]) }, err
}

// writeTo writes past every cache. The kernel has no errno of its own for a conflict.
func writeTo(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|unix.O_DIRECT|unix.O_SYNC, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	block := make([]byte, 2*4096)
	skip := -int(uintptr(unsafe.Pointer(&block[0]))) & 4095
	if _, err = f.Write(block[skip : skip+4096]); errors.Is(err, unix.EBADE) || errors.Is(err, unix.EIO) {
		return ErrConflict
	}
	return err
}
