package hosts_test

import (
	"net"
	"net/netip"
	"sync"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// nameServer is a name server on the client: each name has the client's address.
type nameServer struct {
	t   *testing.T
	lab *hosts.Lab
	at  netip.Addr

	mu   sync.Mutex
	conn net.PacketConn
	away bool
}

// serveNames begins to answer.
func serveNames(t *testing.T, lab *hosts.Lab, link int) *nameServer {
	t.Helper()
	s := &nameServer{t: t, lab: lab, at: lab.Address(hosts.Client, link)}
	s.comeBack()
	t.Cleanup(func() { s.leave(false) })
	return s
}

// leave ends the answers. A server that is mute hears the questions all the same; of
// another one the kernel says that nobody listens.
func (s *nameServer) leave(mute bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.away = true
	if s.conn != nil && !mute {
		_ = s.conn.Close()
		s.conn = nil
	}
}

// comeBack answers again.
func (s *nameServer) comeBack() {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.away = false
	if s.conn != nil {
		return
	}
	err := hosts.Inside(s.lab.Init(hosts.Client), func() (err error) {
		s.conn, err = net.ListenPacket("udp", netip.AddrPortFrom(s.at, 53).String())
		return err
	})
	if err != nil {
		s.t.Fatal(err)
	}
	go s.serve(s.conn)
}

func (s *nameServer) serve(conn net.PacketConn) {
	buffer := make([]byte, 1500)
	for {
		n, from, err := conn.ReadFrom(buffer)
		if err != nil {
			return // it was closed
		}
		s.mu.Lock()
		away := s.away
		s.mu.Unlock()
		if answer := s.answer(buffer[:n]); answer != nil && !away {
			_, _ = conn.WriteTo(answer, from) // the client retries
		}
	}
}

func (s *nameServer) answer(question []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(question) != nil || len(m.Questions) != 1 {
		return nil
	}
	m.Response, m.RecursionAvailable, m.Additionals = true, true, nil
	if q := m.Questions[0]; q.Type == dnsmessage.TypeA {
		m.Answers = []dnsmessage.Resource{{
			Header: dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class},
			Body:   &dnsmessage.AResource{A: s.at.As4()},
		}}
	}
	answer, err := m.Pack()
	if err != nil {
		return nil
	}
	return answer
}
