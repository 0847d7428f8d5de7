// Package sockets reads /proc to list the machine's listening sockets and the processes that own them.
package sockets

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// Listening returns the inodes of the sockets that would get what clients send to an address of this machine,
// by port. The protocol is "tcp" or "udp".
func Listening(protocol string, at netip.Addr) map[uint16][]uint64 {
	state := map[string]string{"tcp": "0A", "udp": "07"}[protocol] // listening; not connected
	exact, found := map[uint16][]uint64{}, map[uint16][]uint64{}
	for _, table := range []string{protocol, protocol + "6"} {
		f, err := os.Open("/proc/self/net/" + table)
		if err != nil {
			continue
		}
		lines := bufio.NewScanner(f)
		lines.Scan() // the heading
		for lines.Scan() {
			local, socket, ok := parse(lines.Text(), state)
			if !ok && protocol == "tcp" {
				break // those that listen come first: tcp_seq_start() in net/ipv4/tcp_ipv4.c
			}
			switch port := local.Port(); {
			case !ok:
			case local.Addr() == at:
				exact[port] = append(exact[port], socket)
			case local.Addr().IsUnspecified() && (local.Addr().Is6() || at.Is4()):
				found[port] = append(found[port], socket)
			}
		}
		f.Close()
	}
	maps.Copy(found, exact) // the kernel prefers them
	return found
}

// parse reads a line of /proc/net/tcp or udp (proc_pid_net(5)); false if its socket is in another state.
func parse(line, state string) (local netip.AddrPort, socket uint64, ok bool) {
	fields := strings.Fields(line)
	if len(fields) < 10 || fields[3] != state {
		return local, 0, false
	}
	address, port, _ := strings.Cut(fields[1], ":")
	raw, err1 := hex.DecodeString(address)
	number, err2 := strconv.ParseUint(port, 16, 16)
	socket, err3 := strconv.ParseUint(fields[9], 10, 64)
	if err1 != nil || err2 != nil || err3 != nil || len(raw)%4 != 0 {
		return local, 0, false
	}
	for word := range slices.Chunk(raw, 4) { // written as a number of this machine
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	ip, ok := netip.AddrFromSlice(raw)
	return netip.AddrPortFrom(ip.Unmap(), uint16(number)), socket, ok
}

// Holds says whether a process has one of the sockets; known is false if it may not be asked.
func Holds(pid int, sockets []uint64) (has, known bool) {
	dir := fmt.Sprintf("/proc/%d/fd", pid)
	files, err := os.ReadDir(dir)
	if err != nil {
		return false, os.IsNotExist(err) // it has ended
	}
	for _, f := range files {
		link, err := os.Readlink(filepath.Join(dir, f.Name()))
		number, isSocket := strings.CutPrefix(link, "socket:[")
		if err != nil || !isSocket {
			continue
		}
		if n, err := strconv.ParseUint(strings.TrimSuffix(number, "]"), 10, 64); err == nil && slices.Contains(sockets, n) {
			return true, true
		}
	}
	return false, true
}

// Holder names the process that has one of the sockets, for people. It goes through all files of all processes.
func Holder(sockets []uint64) string {
	pids, _ := proc.IDs() // a parent mostly comes before its workers
	for _, pid := range pids {
		if has, _ := Holds(pid, sockets); has {
			return ProcessName(pid)
		}
	}
	return "another process"
}

// ProcessName is "nginx (process 812)".
func ProcessName(pid int) string {
	name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	if err != nil {
		return fmt.Sprintf("process %d", pid)
	}
	return fmt.Sprintf("%s (process %d)", plain.Line(string(name), 64), pid)
}
