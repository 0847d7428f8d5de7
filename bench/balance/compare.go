package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"text/tabwriter"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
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

	costs, connections, exchanges []time.Duration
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
		{name: "HAProxy", to: unix.SockaddrInet4{Addr: [4]byte{10, 0, 0, 100}, Port: 8002}, pid: haproxy.Process.Pid},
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

func show(ways []*way) error {
	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "medians\tprocessor time per connection\tof that the balancer\tconnections per second of it\tconnect and answer\tanswer")
	for i, w := range ways {
		own, rate := median(w.costs)-median(ways[0].costs), "-"
		if i > 0 && own > 0 {
			rate = fmt.Sprint(int64(time.Second / own))
		}
		fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%s\t%s\n", w.name, median(w.costs), own, rate, median(w.connections), median(w.exchanges))
	}
	return out.Flush()
}

func median(all []time.Duration) time.Duration {
	if len(all) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(all))[len(all)/2]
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
