package nft

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	leavingPrefix = "holdfast.leaving-"
	afterNAT      = 200 // a priority at which a packet of an adopted connection has the virtual address
)

// handOver are the pauses of what follows a stop. The next director has mostly announced the addresses
// after the first, and a slow one before the last.
var handOver = []time.Duration{500 * time.Millisecond, 1500 * time.Millisecond, 3 * time.Second, 5 * time.Second}

// Leave is [Kernel.Remove] for a table whose clients may go on with another director. The caller must
// run the function that it returns, also after an error. That takes ten seconds, or until ctx ends.
//
// With the way back "route", servers send to this node until the next director has announced the
// addresses. Forwarded untranslated, such a packet would make the client reset its connection, so it is
// dropped. With "masquerade" all connections are lost, and otherwise those that began with it or lead to a
// removed server. Clients that only wait are made to notice.
func (k *Kernel) Leave(name string, last table.Table) (follow func(ctx context.Context), err error) {
	var seal io.Closer
	if last.Return == table.Route && len(last.Targets) > 0 {
		seal, _ = k.seal(name, last) // before Linux 5.12 there is none
	}
	var lost []flow
	err = k.remove(name, last, func(f flow) {
		known := func(t table.Target) bool { return table.Serves(t.Address, f.server) }
		if f.open && f.protocol == table.TCP && (last.Return == table.Masquerade || f.masqueraded || !slices.ContainsFunc(last.Targets, known)) {
			lost = append(lost, f)
		}
	})
	return func(ctx context.Context) {
		if seal != nil {
			defer seal.Close()
		} else if len(lost) == 0 {
			return
		}
		for i := 0; i < len(handOver) && (i == 0 || ctx.Err() == nil); i++ {
			_ = sleep.For(ctx, handOver[i])
			if len(lost) > 0 {
				_ = k.provokeResets(last.Address, lost) // otherwise they notice when they send again
			}
		}
	}, err
}

// seal adds a table that drops what the servers send on connections which this node does not know.
func (k *Kernel) seal(name string, t table.Table) (io.Closer, error) {
	return k.own(fmt.Sprintf("%s%s-%d", leavingPrefix, name, k.left.Add(1)), func(c *nftables.Conn, own *nftables.Table) error {
		s, b := newSets(own, t), newBuilder(t)
		for _, set := range s.servers {
			if err := c.AddSet(set, nil); err != nil {
				return err
			}
		}
		addChains(c, own, []chain{hooked("postrouting", nftables.ChainTypeFilter, nftables.ChainHookPostrouting, afterNAT, append(b.leaks(), b.masqueraded()...))})
		return s.replaceServers(c, t.Targets)
	})
}

func (b builder) leaks() (rules []rule) {
	server := header(expr.PayloadBaseNetworkHeader, b.source, b.width, unix.NFT_REG_1)
	for _, l := range b.Listen {
		if l.Protocol != table.TCP {
			continue
		}
		unknown := slices.Concat(b.isProtocol(l), isMidstream(), isForwarded(), hasBits(expr.CtKeySTATE, expr.CtStateBitNEW|expr.CtStateBitINVALID))
		drop := &expr.Verdict{Kind: expr.VerdictDrop}
		if len(rules) == 0 {
			rules = append(rules, b.rule("untranslated for", l, unknown, []expr.Any{
				server, header(expr.PayloadBaseTransportHeader, portOffset, 2, b.afterAddress()),
				&expr.Lookup{SourceRegister: unix.NFT_REG_1, SetName: serversSet}, drop,
			}))
		}
		rules = append(rules, b.rule("untranslated on the same port for", l, unknown, []expr.Any{
			header(expr.PayloadBaseTransportHeader, portOffset, 2, unix.NFT_REG_1), within(l),
			server, &expr.Lookup{SourceRegister: unix.NFT_REG_1, SetName: serverHostsSet}, drop,
		}))
	}
	return rules
}

// masqueraded drops the leaks whose source a firewall has translated, as the servers' gateway mostly does
// for their own way out. Only connection tracking still knows the server then. The same goes for a client's
// packet on its way to the next director. What a new start on this node has adopted comes from a port of the
// virtual address, and passes.
func (b builder) masqueraded() []rule {
	var adopted, drops []rule
	server := &expr.Ct{Key: expr.CtKeySRC, Register: unix.NFT_REG_1}
	drop := &expr.Verdict{Kind: expr.VerdictDrop}
	for _, l := range b.Listen {
		if l.Protocol != table.TCP {
			continue
		}
		adopted = append(adopted, b.rule("adopted for", l, b.isProtocol(l), []expr.Any{
			header(expr.PayloadBaseNetworkHeader, b.source, b.width, unix.NFT_REG_1), equals(b.Address.AsSlice()),
			header(expr.PayloadBaseTransportHeader, portOffset, 2, unix.NFT_REG_1), within(l), &expr.Verdict{Kind: expr.VerdictAccept},
		}))
		unknown := slices.Concat(b.isProtocol(l), isMidstream(), hasBits(expr.CtKeySTATE, expr.CtStateBitNEW), hasBits(expr.CtKeySTATUS, statusSNAT))
		if len(drops) == 0 { // a rule for each server: "nft list" aborts on a lookup of this key in a set
			for _, t := range b.Targets {
				drops = append(drops, b.rule("masqueraded from "+t.Address.String()+" for", l, unknown, []expr.Any{server, equals(t.Address.Addr().AsSlice()), drop}))
			}
		}
		drops = append(drops, b.rule("masqueraded client of", l, unknown, b.addressedTo(l), []expr.Any{drop}))
	}
	return append(adopted, drops...)
}

// isForwarded matches a packet whose source is no address of this node.
func isForwarded() []expr.Any {
	return []expr.Any{
		&expr.Fib{Register: unix.NFT_REG_1, FlagSADDR: true, ResultADDRTYPE: true},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: unix.NFT_REG_1, Data: binaryutil.NativeEndian.PutUint32(unix.RTN_LOCAL)},
	}
}
