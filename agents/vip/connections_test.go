package vip

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/tcpreset"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// connect opens a connection from the far machine to a server that listens on all addresses.
func (s *segment) connect(network, ip string) (client, server net.Conn) {
	l, err := (&net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, 0) }) // fails for tcp4
	}}).Listen(s.t.Context(), network, ":0")
	s.check(err)
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	s.inFar(func() (err error) {
		client, err = (&net.Dialer{KeepAlive: -1}).Dial("tcp", net.JoinHostPort(ip, port))
		return err
	})
	server, err = l.Accept()
	s.check(err)
	s.t.Cleanup(func() { client.Close(); server.Close() })
	s.check(errors.Join(server.(*net.TCPConn).SetKeepAlive(false), client.SetDeadline(time.Now().Add(testenv.Hang))))
	return client, server
}

func (s *segment) isReset(client net.Conn) {
	s.t.Helper()
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, unix.ECONNRESET) {
		s.t.Errorf("the client of %s got %v, want a reset", client.RemoteAddr(), err)
	}
}

func (s *segment) works(client, server net.Conn) {
	s.t.Helper()
	_, sent := server.Write([]byte("x"))
	_, received := client.Read(make([]byte, 1))
	s.check(errors.Join(sent, received))
}

// reportOf returns the first report that has clients of an address.
func reportOf(t *testing.T, a *Agent, ip string) (found tcpreset.Report) {
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Hang)
	defer cancel()
	a.ReportClients(ctx, func(r tcpreset.Report) {
		if found == nil && len(r["/"+ip]) > 0 {
			found = r
			cancel()
		}
	})
	return found
}

func TestAStopResetsTheConnectionsOfItsAddress(t *testing.T) {
	s := newSegment(t)
	for ip, network := range map[string]string{"10.77.0.79": "tcp4", "10.77.0.80": "tcp6", "fd77::80": "tcp6"} {
		a, req := newAgent(t), request(map[string]string{"ip": ip})
		expectRun(t, a, req, agents.Start, "ok")
		client, server := s.connect(network, ip)
		other, otherServer := s.connect(network, "10.77.0.1")

		req.Returns = true
		expectRun(t, a, req, agents.Stop, "ok")
		expectRun(t, a, req, agents.Start, "ok")
		s.works(client, server)

		req.Returns, a.listing.at = false, time.Time{}
		expectRun(t, a, req, agents.Stop, "ok")
		s.isReset(client)
		s.works(other, otherServer)
	}
}

func TestTheNextHolderEndsTheConnectionsOfALostNode(t *testing.T) {
	s := newSegment(t)
	for ip, reportIsLate := range map[string]bool{"10.77.0.81": false, "fd77::81": false, "10.77.0.82": true} {
		lost, next, req := newAgent(t), newAgent(t), request(map[string]string{"ip": ip})
		expectRun(t, lost, req, agents.Start, "ok")
		alive, aliveServer := s.connect("tcp6", ip)
		client, server := s.connect("tcp6", ip)
		report := reportOf(t, lost, ip)
		raw, err := server.(*net.TCPConn).SyscallConn()
		s.check(err)
		s.check(raw.Control(func(fd uintptr) { // in this mode, a socket is closed without a word
			s.check(unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_REPAIR, 1))
		}))
		server.Close()

		if !reportIsLate {
			next.LearnClients("n1", report)
		}
		expectRun(t, next, req, agents.Start, "ok")
		if reportIsLate {
			next.LearnClients("n1", report)
		}
		s.isReset(client)
		s.works(alive, aliveServer)
		expectRun(t, next, req, agents.Stop, "ok")
	}
}

func TestASlowListingDoesNotDelayTheNextReport(t *testing.T) {
	newSegment(t)
	a := newAgent(t)
	expectRun(t, a, request(map[string]string{"ip": "10.77.0.79"}), agents.Start, "ok")
	<-a.clients.changed
	a.listing.Lock() // the first listing waits, as for the CPU of a busy machine
	time.AfterFunc(time.Second, a.listing.Unlock)
	ctx, cancel := context.WithTimeout(t.Context(), 45*time.Second)
	defer cancel()
	reports := 0
	a.ReportClients(ctx, func(tcpreset.Report) {
		if reports++; reports == 2 {
			cancel()
		}
	})
	if reports < 2 {
		t.Error("the second report has not come")
	}
}
