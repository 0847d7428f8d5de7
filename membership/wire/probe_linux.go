package wire

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Probes ask the kernels of peers whether their machines run. They use plain sockets and no
// goroutine: on a busy machine a goroutine might not get to see an answer in time, and the peer
// would be taken for dead.

// openProbes is how many probes wait for an answer on one link. The oldest gives way.
const openProbes = 8

// probes are those that wait for an answer.
type probes struct {
	mu      sync.Mutex
	closed  bool
	open    []probe
	early   []core.ID // answers that came at once
	unasked []core.ID // for lack of a socket or port
}

type probe struct {
	fd    int
	to    core.ID
	link  int
	local bool // the peer shares this machine, so a refusal says nothing
}

// Probe begins a connection to a peer on each link. It never blocks.
func (n *Net) Probe(to core.ID) { n.ProbeExcept(to, [core.MaxLinks]bool{}) }

// ProbeExcept is like [Net.Probe], but leaves out some links.
func (n *Net) ProbeExcept(to core.ID, skip [core.MaxLinks]bool) {
	p := n.table.Load().byID[to]
	n.probes.mu.Lock()
	defer n.probes.mu.Unlock()
	if p == nil || n.probes.closed {
		return
	}
	for link, l := range n.links() {
		if addr, has := p.addr(link); has && !skip[link] {
			n.probes.send(probe{to: to, link: link, local: addr.Addr().IsLoopback() || addr.Addr() == l.local.Addr()}, l.local.Addr(), addr)
		}
	}
}

func (ps *probes) send(p probe, from netip.Addr, to netip.AddrPort) {
	same := func(o probe) bool { return o.to == p.to && o.link == p.link }
	waiting := lists.Count(ps.open, same)
	if waiting >= openProbes {
		oldest := slices.IndexFunc(ps.open, same)
		unix.Close(ps.open[oldest].fd)
		ps.open = slices.Delete(ps.open, oldest, oldest+1)
	}
	var err error
	if p.fd, err = probeSocket(from); err != nil {
		ps.unasked = append(ps.unasked, p.to)
		return
	}
	if err = unix.Connect(p.fd, sockaddr(to)); errors.Is(err, unix.EINPROGRESS) {
		ps.open = append(ps.open, p)
		return
	}
	defer unix.Close(p.fd)
	if p.answeredBy(err) {
		ps.early = append(ps.early, p.to)
	} else if errors.Is(err, unix.EADDRNOTAVAIL) { // no free port
		ps.unasked = append(ps.unasked, p.to)
	}
}

// probeSocket returns a socket whose connection the peer's daemon never sees: the last packet of
// the handshake is held back, and closing resets. So probes do not fill the queue of a paused daemon.
func probeSocket(from netip.Addr) (int, error) {
	family := unix.AF_INET6
	if from.Is4() {
		family = unix.AF_INET
	}
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_QUICKACK, 0)
	recordICMP(fd)
	_ = unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1})
	_ = unix.Bind(fd, sockaddr(netip.AddrPortFrom(from, 0))) // if the address is gone, the route chooses one
	return fd, nil
}

func sockaddr(a netip.AddrPort) unix.Sockaddr {
	if a.Addr().Is4() {
		return &unix.SockaddrInet4{Addr: a.Addr().As4(), Port: int(a.Port())}
	}
	out := &unix.SockaddrInet6{Addr: a.Addr().As16(), Port: int(a.Port())}
	if zone := a.Addr().Zone(); zone != "" {
		index, _ := strconv.Atoi(zone)
		if link, err := net.InterfaceByName(zone); err == nil {
			index = link.Index
		}
		out.ZoneId = uint32(index)
	}
	return out
}

// answeredBy says whether the outcome of a connection comes from the peer's kernel.
func (p probe) answeredBy(err error) bool {
	return err == nil || !p.local && (errors.Is(err, unix.ECONNREFUSED) || errors.Is(err, unix.ECONNRESET)) && !rejectedByICMP(p.fd)
}

// A kernel refuses a connection with a reset. A firewall on the way usually rejects it by ICMP, which gives the
// same error, and says nothing about the peer. The socket's error queue tells the two apart.

func recordICMP(fd int) {
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_RECVERR, 1)
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_RECVERR, 1) // fails for IPv4
}

func rejectedByICMP(fd int) bool {
	_, _, err := unix.Recvfrom(fd, make([]byte, 1), unix.MSG_ERRQUEUE|unix.MSG_DONTWAIT)
	return err == nil
}

// firewallRejects reports whether a connection to an address is rejected by ICMP. It waits for the answer.
func firewallRejects(from netip.Addr, to netip.AddrPort) bool {
	fd, err := probeSocket(from)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	_ = unix.Connect(fd, sockaddr(to))
	// The kernel may drop an ICMP error that arrives during connect, so this includes the first retransmission.
	for err = unix.EINTR; errors.Is(err, unix.EINTR); {
		_, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, 1500)
	}
	return rejectedByICMP(fd)
}

// Answers returns the peers whose machines have answered a probe since the last call. It never blocks.
func (n *Net) Answers() []core.ID {
	ps := &n.probes
	ps.mu.Lock()
	defer ps.mu.Unlock()
	answers := ps.early
	ps.early = nil
	ps.open = slices.DeleteFunc(ps.open, func(p probe) bool {
		ended, err := outcome(p.fd)
		if ended {
			defer unix.Close(p.fd)
		}
		if ended && p.answeredBy(err) {
			answers = append(answers, p.to)
		}
		return ended
	})
	return answers
}

// Unasked returns the peers to which a probe could not be sent since the last call. It never blocks.
func (n *Net) Unasked() []core.ID {
	n.probes.mu.Lock()
	defer n.probes.mu.Unlock()
	unasked := n.probes.unasked
	n.probes.unasked = nil
	return unasked
}

// outcome says whether a connection is made or has failed, and why.
func outcome(fd int) (ended bool, err error) {
	if ready, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, 0); ready <= 0 {
		return false, nil
	}
	code, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)
	if err == nil && code != 0 {
		err = unix.Errno(code)
	}
	return true, err
}

func (ps *probes) close() {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for _, p := range ps.open {
		unix.Close(p.fd)
	}
	ps.open, ps.closed = nil, true
}
