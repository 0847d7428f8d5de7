package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"time"

	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/bench/internal/results"
	"github.com/holdfast-ha/holdfast/internal/thread"
)

const haproxyConfig = `
defaults
  mode tcp
  timeout connect 30s
  timeout client 30s
  timeout server 30s
listen bench
  bind 10.0.0.100:8002
  server a 10.0.1.2:8002
`

// The sizes of one turn. Connections come in batches, since HAProxy is cheapest with many at once.
const (
	batch   = 32
	batches = 125
	singles = 500
)

// way is one way to the server, with the results of its turns.
type way struct {
	name string
	to   unix.SockaddrInet4
	pid  int // of the balancer, if it is a process

	costs, connections, exchanges []time.Duration // one for each turn
}

// compare lets the ways take turns. The virtual server is stopped for the others, so that they do
// not pay for connection tracking.
func compare(agent *balance.Agent, program string, rounds int) error {
	haproxy := child("", program, "-db", "-f", "/run/haproxy.cfg")
	if err := cmp.Or(os.WriteFile("/run/haproxy.cfg", []byte(haproxyConfig), 0o600), haproxy.Start()); err != nil {
		return fmt.Errorf("%w; name the program with -haproxy", err)
	}
	ways := []*way{
		{name: "direct link", to: unix.SockaddrInet4{Addr: [4]byte{10, 0, 2, 2}, Port: 8000}},
		{name: "virtual_server", to: unix.SockaddrInet4{Addr: [4]byte{10, 0, 0, 100}, Port: 8001}},
		{name: "HAProxy " + haproxyVersion(program), to: unix.SockaddrInet4{Addr: [4]byte{10, 0, 0, 100}, Port: 8002}, pid: haproxy.Process.Pid},
	}
	params := map[string]string{"address": "10.0.0.100", "listen": "tcp:8001", "server": "a=10.0.1.2:8001"}
	for round := range rounds {
		fmt.Fprintf(os.Stderr, "round %d of %d\n", round+1, rounds)
		if err := errors.Join(
			ways[0].turn(), operate(agent, agents.Start, "lb", params), ways[1].turn(), operate(agent, agents.Stop, "lb", params), ways[2].turn(),
		); err != nil {
			return err
		}
	}
	return show(ways)
}

// haproxyVersion returns "" if the program does not tell.
func haproxyVersion(program string) string {
	out, _ := exec.Command(program, "-v").Output()
	return regexp.MustCompile(`\d+\.\d+\.\d+`).FindString(string(out))
}

func show(ways []*way) error {
	spread := func(samples []time.Duration) string { return results.Spread(results.In(time.Microsecond, samples), 0) }
	rows := [][]string{{"Path", "CPU time per connection, in µs", "Request on a new connection, in µs", "Request on an open connection, in µs", "Samples"}}
	for _, w := range ways {
		rows = append(rows, []string{w.name, spread(w.costs), spread(w.connections), spread(w.exchanges), fmt.Sprint(len(w.costs))})
	}
	return results.Table(os.Stdout, rows)
}

// processorTime is that of all threads of a process; 0 is this one.
func processorTime(pid int) time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(int32(^pid<<3|2), &t) // the clock of clock_getcpuclockid(3); a process that has ended shows in its connections
	return time.Duration(t.Nano())
}

func (w *way) processorTime() time.Duration {
	if w.pid == 0 {
		return processorTime(0)
	}
	return processorTime(0) + processorTime(w.pid)
}

// turn measures one way. One thread is both client and server, with blocking calls, so that
// neither adds a wait for the scheduler.
func (w *way) turn() error {
	done := make(chan error, 1)
	thread.Go(func() {
		done <- w.measure()
	})
	select {
	case err := <-done:
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		return nil
	case <-time.After(2 * time.Minute):
		return fmt.Errorf("%s: a connection hangs", w.name)
	}
}

func enter(name string) error {
	namespace, err := netns.GetFromName(name)
	if err != nil {
		return err
	}
	defer namespace.Close()
	return netns.Set(namespace)
}

func (w *way) measure() error {
	if err := enter("servers"); err != nil {
		return err
	}
	listener, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
	defer unix.Close(listener)
	if err := cmp.Or(err, unix.SetsockoptInt(listener, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1),
		unix.Bind(listener, &unix.SockaddrInet4{Port: w.to.Port}), unix.Listen(listener, 2*batch), enter("client")); err != nil {
		return err
	}
	before := w.processorTime()
	for range batches {
		clients, servers, err := w.open(listener, batch)
		if err = errors.Join(err, closeAll(clients, servers)); err != nil {
			return err
		}
	}
	w.costs = append(w.costs, (w.processorTime()-before)/(batch*batches))
	var connections, exchanges []time.Duration
	for range singles {
		began := time.Now()
		clients, servers, err := w.open(listener, 1)
		if err != nil {
			return err
		}
		opened := time.Now()
		err = errors.Join(each(unix.Write, clients), each(unix.Read, servers), each(unix.Write, servers), each(unix.Read, clients))
		connections, exchanges = append(connections, opened.Sub(began)), append(exchanges, time.Since(opened))
		if err = errors.Join(err, closeAll(clients, servers)); err != nil {
			return err
		}
	}
	w.connections, w.exchanges = append(w.connections, results.Median(connections)), append(w.exchanges, results.Median(exchanges))
	return nil
}

// open makes n connections, and has each ask and get its answer.
func (w *way) open(listener, n int) (clients, servers []int, err error) {
	for range n {
		c, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
		if err = cmp.Or(err, unix.Connect(c, &w.to)); err != nil {
			return nil, nil, err
		}
		clients = append(clients, c)
	}
	if err := each(unix.Write, clients); err != nil {
		return nil, nil, err
	}
	for range n {
		s, _, err := unix.Accept(listener)
		if err != nil {
			return nil, nil, err
		}
		servers = append(servers, s)
	}
	return clients, servers, errors.Join(each(unix.Read, servers), each(unix.Write, servers), each(unix.Read, clients))
}

// each reads or writes one byte on every socket.
func each(transfer func(int, []byte) (int, error), sockets []int) error {
	for _, s := range sockets {
		if n, err := transfer(s, []byte{0}); n != 1 {
			return cmp.Or(err, errors.New("a connection was closed"))
		}
	}
	return nil
}

// closeAll closes the servers first, and waits until the clients know.
func closeAll(clients, servers []int) (err error) {
	for _, s := range servers {
		err = errors.Join(err, unix.Close(s))
	}
	for _, c := range clients {
		_, unread := unix.Read(c, []byte{0})
		err = errors.Join(err, unread, unix.Close(c))
	}
	return err
}
