package lvs

import (
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"slices"

	"github.com/cloudflare/ipvs"
	"github.com/cloudflare/ipvs/netmask"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// Flags of the scheduler, as ipvsadm(8) names them.
const (
	mhFallback = ipvs.ServiceSchedulerOpt1 // skip servers of weight 0
	mhPort     = ipvs.ServiceSchedulerOpt2 // hash the client's port too
)

// Kernel is the IPVS of the process's network namespace.
type Kernel struct {
	// Dial connects to IPVS, as [ipvs.New] does.
	Dial func() (ipvs.Client, error)
}

// step is one request to the kernel.
type step func() error

// each calls f for the service of every port, until it fails.
func (k Kernel) each(t table.Table, f func(ipvs.Client, ipvs.Service) error) error {
	c, err := k.Dial()
	if err != nil {
		return explain(err)
	}
	if closer, ok := c.(io.Closer); ok {
		defer closer.Close()
	}
	if _, err := c.Info(); err != nil {
		return explain(err)
	}
	for _, l := range t.Listen {
		for _, port := range l.Ports() {
			if err := f(c, service(t, l.Protocol, port)); err != nil {
				return fmt.Errorf("IPVS service %s %s: %w", l.Protocol, netip.AddrPortFrom(t.Address, port), err)
			}
		}
	}
	return nil
}

func explain(err error) error {
	switch {
	case errors.Is(err, os.ErrNotExist):
		return fmt.Errorf(`IPVS is %w: load the module ip_vs, or use method = "nat"`, table.ErrUnavailable)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("IPVS is %w: the daemon must run as root (CAP_NET_ADMIN)", table.ErrUnavailable)
	}
	return fmt.Errorf("cannot reach IPVS: %w", err)
}

func service(t table.Table, p table.Protocol, port uint16) ipvs.Service {
	bits := t.Address.BitLen()
	s := ipvs.Service{
		Address: t.Address, Port: port, Protocol: ipvs.Protocol(p.Number()), Family: ipvs.INET6,
		Netmask: netmask.MaskFrom(bits, bits), Scheduler: "mh", Flags: mhFallback | mhPort,
	}
	if t.Address.Is4() {
		s.Family = ipvs.INET
	}
	if t.Sticky {
		s.Flags = mhFallback
	}
	return s
}

func destination(t table.Table, s ipvs.Service, target table.Target) ipvs.Destination {
	d := ipvs.Destination{Address: target.Address.Addr(), Port: s.Port, Family: s.Family, Weight: uint32(target.Weight), FwdMethod: ipvs.DirectRoute}
	if t.Method == table.Tunnel {
		d.FwdMethod = ipvs.Tunnel
	}
	return d
}

// lookup finds a service and its destinations. The service is nil if the kernel does not have it.
func lookup(c ipvs.Client, s ipvs.Service) (*ipvs.Service, []ipvs.DestinationExtended, error) {
	all, err := c.Services()
	if err != nil && !errors.Is(err, os.ErrNotExist) { // the library's answer for an empty list
		return nil, nil, err
	}
	i := slices.IndexFunc(all, func(o ipvs.ServiceExtended) bool {
		return o.Address == s.Address && o.Port == s.Port && o.Protocol == s.Protocol
	})
	if i < 0 {
		return nil, nil, nil
	}
	destinations, err := c.Destinations(s)
	if errors.Is(err, os.ErrNotExist) {
		err = nil
	}
	return &all[i].Service, destinations, err
}

// compare lists what turns a service into the wanted one. A server that is no longer wanted stays
// with weight 0 while it has connections; leftovers are the removals of those that have none.
func compare(c ipvs.Client, t table.Table, s ipvs.Service) (exists bool, steps, leftovers []step, err error) {
	have, present, err := lookup(c, s)
	switch {
	case err != nil:
		return false, nil, nil, err
	case have == nil:
		steps = append(steps, func() error { return needsScheduler(c.CreateService(s)) })
	case have.Scheduler != s.Scheduler || have.Flags&^ipvs.ServiceHashed != s.Flags:
		steps = append(steps, func() error { return needsScheduler(c.UpdateService(s)) })
	}
	var lowered []step // after the others, so that there is always a server for new connections
	for _, target := range t.Targets {
		want := destination(t, s, target)
		i := slices.IndexFunc(present, func(d ipvs.DestinationExtended) bool { return d.Address == want.Address && d.Port == want.Port })
		if i < 0 {
			steps = append(steps, func() error { return c.CreateDestination(s, want) })
			continue
		}
		if update := func() error { return c.UpdateDestination(s, want) }; want.Weight < present[i].Weight {
			lowered = append(lowered, update)
		} else if want.Weight != present[i].Weight || want.FwdMethod != present[i].FwdMethod {
			steps = append(steps, update)
		}
		present = slices.Delete(present, i, i+1)
	}
	for _, d := range present {
		if d.Weight != 0 {
			d.Weight = 0
			lowered = append(lowered, func() error { return c.UpdateDestination(s, d.Destination) })
		} else if d.ActiveConnections+d.InactiveConnections == 0 {
			leftovers = append(leftovers, func() error { return c.RemoveDestination(s, d.Destination) })
		}
	}
	return have != nil, append(steps, lowered...), leftovers, nil
}

func needsScheduler(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("the scheduler mh is %w: load the module ip_vs_mh", table.ErrUnavailable)
	}
	return err
}

// Available returns an error that matches [table.ErrUnavailable] if IPVS cannot be used.
func (k Kernel) Available() error { return k.each(table.Table{}, nil) }

// Inspect compares the kernel's services with the wanted table.
func (k Kernel) Inspect(_ string, want table.Table) (table.Condition, error) {
	some, differs := false, false
	err := k.each(want, func(c ipvs.Client, s ipvs.Service) error {
		exists, steps, _, err := compare(c, want, s)
		some, differs = some || exists, differs || len(steps) > 0
		return err
	})
	switch {
	case !some:
		return table.Absent, err
	case differs:
		return table.Altered, err
	}
	return table.Intact, err
}

// Apply makes the services of the table's ports the wanted ones.
func (k Kernel) Apply(_ string, want table.Table) error {
	return k.each(want, func(c ipvs.Client, s ipvs.Service) error {
		_, steps, leftovers, err := compare(c, want, s)
		for _, do := range append(steps, leftovers...) {
			if err := do(); err != nil {
				return err
			}
		}
		return err
	})
}

// Remove deletes the services of the table's ports.
func (k Kernel) Remove(_ string, last table.Table) error {
	return k.each(last, func(c ipvs.Client, s ipvs.Service) error {
		if have, _, err := lookup(c, s); have == nil {
			return err
		}
		return c.RemoveService(s)
	})
}

// Count counts the established TCP connections and the UDP flows of each server. Other ports have none,
// since connections end with their service.
func (k Kernel) Count(t table.Table, _ []table.Listen) (table.Census, error) {
	counts := map[netip.AddrPort]int{}
	return table.Census{Open: counts}, k.each(t, func(c ipvs.Client, s ipvs.Service) error {
		_, present, err := lookup(c, s)
		for _, d := range present {
			n := d.ActiveConnections
			if s.Protocol == ipvs.UDP {
				n = d.InactiveConnections // IPVS never calls a UDP flow active
			}
			counts[netip.AddrPortFrom(d.Address, d.Port)] += int(n)
		}
		return err
	})
}

// Cut removes servers that the table no longer has. With the setting expire_nodest_conn, IPVS then
// forgets their connections, and a client gets a reset when it sends again.
func (k Kernel) Cut(t table.Table, cuts []table.Cut) error {
	return k.each(t, func(c ipvs.Client, s ipvs.Service) error {
		_, present, err := lookup(c, s)
		for _, d := range present {
			if slices.ContainsFunc(cuts, func(cut table.Cut) bool {
				return table.Serves(cut.Server, netip.AddrPortFrom(d.Address, d.Port)) && (!cut.OnlyUDP || s.Protocol == ipvs.UDP)
			}) {
				err = errors.Join(err, c.RemoveDestination(s, d.Destination))
			}
		}
		return err
	})
}
