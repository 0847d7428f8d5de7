package hosts

import (
	"errors"
	"fmt"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// AllLinks means every link of a [Cut].
const AllLinks = -1

// Cut is traffic that the switch drops.
type Cut struct {
	From string // host that sends; empty: any
	To   string // host that receives; empty: any
	Link int    // AllLinks, or one of them
	Loss int    // of a hundred packets so many are dropped, by chance; 0 means all
}

// Cut isolates a host: the switch drops all that it sends and all that is sent
// to it, on all links. Its interfaces stay up, as when a switch fails behind it.
func (l *Lab) Cut(name string) error {
	return l.AddCuts(Cut{From: name, Link: AllLinks}, Cut{To: name, Link: AllLinks})
}

// Heal takes back every cut that names a host.
func (l *Lab) Heal(name string) error {
	if _, err := l.host(name); err != nil {
		return err
	}
	n := l.net
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.setCuts(slices.DeleteFunc(slices.Clone(n.cuts), func(c Cut) bool { return c.From == name || c.To == name }))
}

// AddCuts drops more traffic, in one step.
func (l *Lab) AddCuts(cuts ...Cut) error {
	if err := l.checkCuts(cuts); err != nil {
		return err
	}
	n := l.net
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.setCuts(append(slices.Clone(n.cuts), cuts...))
}

// SetCuts drops this traffic and no other, in one step.
func (l *Lab) SetCuts(cuts ...Cut) error {
	if err := l.checkCuts(cuts); err != nil {
		return err
	}
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	return l.net.setCuts(cuts)
}

func (l *Lab) checkCuts(cuts []Cut) error {
	for _, c := range cuts {
		for _, name := range []string{c.From, c.To} {
			if _, err := l.host(name); err != nil && name != "" && name != Client {
				return err
			}
		}
		if c.Link < AllLinks || c.Link >= l.net.links || c.From == "" && c.To == "" || c.Loss < 0 || c.Loss > 100 {
			return fmt.Errorf("a network cut needs a host, a link (0 to %d, or AllLinks) and a packet loss of at most 100 %%; got %+v", l.net.links-1, c)
		}
	}
	return nil
}

// setCuts replaces the switch's rules in one transaction.
func (n *network) setCuts(cuts []Cut) error {
	table := &nftables.Table{Name: "cuts", Family: nftables.TableFamilyBridge}
	n.fw.AddTable(table) // so that there is one to delete
	n.fw.DelTable(table)
	n.fw.AddTable(table)
	accept := nftables.ChainPolicyAccept
	chain := n.fw.AddChain(&nftables.Chain{
		Name: "forward", Table: table, Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookForward,
		Priority: nftables.ChainPriorityRef(-200), Policy: &accept,
	})
	for _, c := range cuts {
		for link := range n.links {
			if c.Link != AllLinks && c.Link != link {
				continue
			}
			n.fw.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: c.drop(link, n.numbers)})
		}
	}
	if err := n.fw.Flush(); err != nil {
		return fmt.Errorf("cannot update the virtual switch's filter rules: %w", orModule(err, "nf_tables"))
	}
	n.cuts = cuts
	return nil
}

// drop is the rule of one cut on one link.
func (c Cut) drop(link int, numbers map[string]int) []expr.Any {
	var rule []expr.Any
	match := func(key expr.MetaKey, host string) {
		if host == "" {
			return
		}
		name := make([]byte, 16)
		copy(name, portName(numbers[host], link))
		rule = append(rule, &expr.Meta{Key: key, Register: 1}, &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: name})
	}
	match(expr.MetaKeyIIFNAME, c.From)
	match(expr.MetaKeyOIFNAME, c.To)
	if c.Loss > 0 {
		rule = append(rule, &expr.Numgen{Register: 1, Modulus: 100, Type: unix.NFT_NG_RANDOM},
			&expr.Byteorder{SourceRegister: 1, DestRegister: 1, Op: expr.ByteorderHton, Len: 4, Size: 4},
			&expr.Cmp{Op: expr.CmpOpLt, Register: 1, Data: binaryutil.BigEndian.PutUint32(uint32(c.Loss))})
	}
	return append(rule, &expr.Counter{}, &expr.Verdict{Kind: expr.VerdictDrop})
}

// SetPort switches a host's port at the switch of a link on or off. The host's
// interface stays, and has no carrier while the port is off.
func (l *Lab) SetPort(name string, link int, on bool) error {
	h, _, err := l.cable(name, link)
	if err != nil {
		return err
	}
	return l.net.setPort(h.number, link, on)
}

// RemoveInterface deletes a host's interface on a link with all its addresses, as a
// restart of the host's network or a new bond does.
func (l *Lab) RemoveInterface(name string, link int) error {
	h, _, err := l.cable(name, link)
	if err != nil {
		return err
	}
	port, err := l.net.nl.LinkByName(portName(h.number, link))
	if err != nil {
		return err
	}
	return l.net.nl.LinkDel(port) // its other end is the interface, and goes with it
}

// MakeInterface makes a removed interface anew, with the host's own address.
func (l *Lab) MakeInterface(name string, link int) error {
	h, life, err := l.cable(name, link)
	if err != nil {
		return err
	}
	life.mu.Lock()
	defer life.mu.Unlock()
	if life.closed {
		return fmt.Errorf("%s is off", name)
	}
	return l.net.plug(h, link, life.space, life.nl)
}

// cable finds a host that is on, and checks the link.
func (l *Lab) cable(name string, link int) (*host, *life, error) {
	h, err := l.host(name)
	if err != nil {
		return nil, nil, err
	}
	life := h.current()
	switch {
	case life == nil:
		return nil, nil, fmt.Errorf("%s is off", name)
	case link < 0 || link >= l.net.links:
		return nil, nil, errors.New("there is no such link")
	}
	return h, life, nil
}
