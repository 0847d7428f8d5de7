package nft

import (
	"errors"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/userdata"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// present is what the kernel has of a virtual server.
type present struct {
	exists  bool
	slots   table.Slots // nil if the table or its rules are not as wanted
	servers []netip.AddrPort
}

func (k *Kernel) read(name string, want table.Table) (have present, err error) {
	err = k.steadily(func() error {
		return k.transact(func(c *nftables.Conn) (err error) {
			have, err = k.readOnce(c, name, want)
			return err
		})
	})
	return have, err
}

// steadily runs a reading that takes several requests, and begins again if a transaction came in between. With
// a firewall that never rests, the third reading counts.
func (k *Kernel) steadily(read func() error) error {
	for attempt := 1; ; attempt++ {
		before, err := k.generation()
		if err != nil {
			return err
		}
		err = read()
		if after, _ := k.generation(); after == before || attempt == 3 {
			return err
		}
	}
}

func (k *Kernel) readOnce(c *nftables.Conn, name string, want table.Table) (present, error) {
	t, err := c.ListTableOfFamily(Prefix+name, nftables.TableFamilyINet)
	if errors.Is(err, unix.ENOENT) {
		return present{}, nil
	} else if err != nil {
		return present{}, err
	}
	have := present{exists: true}
	comments, err := k.comments(t.Name)
	if err != nil || t.Flags != 0 { // the flag "dormant" switches a table off
		return have, err
	}
	for _, ch := range newBuilder(want).chains() {
		if !slices.EqualFunc(comments[ch.Name], ch.rules, func(comment string, r rule) bool { return comment == r.comment }) {
			return have, nil
		}
		delete(comments, ch.Name)
	}
	if len(comments) > 0 {
		return have, nil
	}
	s := newSets(t, want)
	if have.servers, err = s.readServers(c); err != nil {
		return have, err
	}
	have.slots, err = s.readSlots(c)
	return have, err
}

// comments lists the comments of a table's rules by chain. It asks the kernel itself, because the
// library cannot decode a rule that looks at a connection's original destination.
func (k *Kernel) comments(tableName string) (map[string][]string, error) {
	c, err := k.dial()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	which, err := netlink.MarshalAttributes([]netlink.Attribute{{Type: unix.NFTA_RULE_TABLE, Data: []byte(tableName + "\x00")}})
	if err != nil {
		return nil, err
	}
	rules, err := c.Execute(message(unix.NFT_MSG_GETRULE, netlink.Dump, unix.NFPROTO_INET, which))
	comments := map[string][]string{}
	for _, m := range rules {
		chain := unix.ByteSliceToString(attribute(m, unix.NFTA_RULE_CHAIN))
		comment, _ := userdata.GetString(attribute(m, unix.NFTA_RULE_USERDATA), userdata.TypeComment)
		comments[chain] = append(comments[chain], comment)
	}
	return comments, err
}
