package callback

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// quorumView is how corosync-quorumtool lists members.
type quorumView struct{ parsable, addresses, hex bool }

// quorumtool is corosync-quorumtool(8). A witness is listed as a member with its vote.
func quorumtool(ctx context.Context, c *call) error {
	f := c.flags
	var q quorumView
	f.BoolP("status", "s", false, "show the quorum and the members (default action); exit with 2 if there is no quorum")
	list := f.BoolP("list", "l", false, "show only the members")
	f.BoolVarP(&q.parsable, "parsable", "p", false, "always show the Qdevice column")
	f.BoolVarP(&q.addresses, "addresses", "i", false, "addresses instead of names")
	f.BoolVarP(&q.hex, "hex", "H", false, "node ids in hexadecimal")
	c.replaced("use 'crm watch' to follow changes", "monitor m")
	c.replaced("'crm cluster status' lists the members with all addresses", "all a", "order o=")
	c.replaced("the number of votes is determined by the cluster membership; use 'crm cluster recover' to continue without quorum", "votes v=", "node n=", "expected e=", "unregister f")
	if err := c.parse(); err != nil {
		return err
	}
	cluster, err := c.members(ctx)
	if err != nil {
		return err
	}
	if *list {
		q.members(c, cluster)
		return nil
	}
	return q.status(c, cluster)
}

// members is the membership, in the order of the members' numbers.
func (c *call) members(ctx context.Context) (*api.Cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	cluster, err := c.daemon.Cluster(ctx)
	if err == nil {
		slices.SortFunc(cluster.Members, func(a, b api.Member) int { return cmp.Compare(a.Number, b.Number) })
	}
	return cluster, err
}

func present(cluster *api.Cluster) []api.Member {
	return kept(cluster.Members, func(m api.Member) bool { return m.Name == cluster.Self || up(m) })
}

func votes(m api.Member) int { return digit(m.Voter && !m.Rests) }

func (q quorumView) id(m api.Member) string {
	if q.hex {
		return fmt.Sprintf("0x%08x", m.Number)
	}
	return strconv.FormatUint(m.Number, 10)
}

func (q quorumView) status(c *call, cluster *api.Cluster) error {
	total := 0
	for _, m := range present(cluster) {
		total += votes(m)
	}
	quorate, blocked, flags := "Yes", "", "Quorate "
	if !cluster.Quorum {
		quorate, blocked, flags = "No", "Activity blocked", ""
	}
	c.line("Quorum information\n------------------\nDate:             %s\nQuorum provider:  %s", clock(time.Now()), stack)
	c.line("Nodes:            %d\nNode ID:          %s", len(present(cluster)), q.id(apitypes.MemberNamed(cluster.Members, cluster.Self)))
	c.line("Ring ID:          %x.%x\nQuorate:          %s", apitypes.MemberNamed(cluster.Members, cmp.Or(cluster.Leader, cluster.Self)).Number, cluster.Term, quorate)
	c.line("\nVotequorum information\n----------------------\nExpected votes:   %d\nHighest expected: %[1]d", cluster.Voters)
	c.line("Total votes:      %d\nQuorum:           %d %1s\nFlags:            %s", total, cluster.Needed, blocked, flags)
	q.members(c, cluster)
	if !cluster.Quorum {
		return exited(2)
	}
	return nil
}

func (q quorumView) members(c *call, cluster *api.Cluster) {
	row := func(id, votes, device, name string) {
		if q.parsable {
			c.line("%10s %10s %10s %s", id, votes, device, name)
		} else {
			c.line("%10s %10s %s", id, votes, name)
		}
	}
	c.line("\nMembership information\n----------------------")
	row("Nodeid", "Votes", "Qdevice", "Name")
	for _, m := range present(cluster) {
		name := m.Name
		if q.addresses && len(m.Addresses) > 0 {
			name = hostOf(m.Addresses[0])
		}
		if m.Name == cluster.Self {
			name += " (local)"
		}
		row(q.id(m), strconv.Itoa(votes(m)), "NR", name)
	}
}

func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// cfgtool is corosync-cfgtool(8) -s: each link of this node, and whom it reaches.
func cfgtool(ctx context.Context, c *call) error {
	status := c.flags.BoolP("status", "s", false, "show the links")
	brief := c.flags.BoolP("brief", "b", false, "print one character per member: 3 connected, 1 disconnected, n this node")
	c.replaced("'crm cluster links' shows each link to each member", "nodes n", "address a=", "link i=")
	c.replaced("there is no file to reload: use 'crm apply' to change the configuration", "reload R", "reopen-logs L")
	c.replaced("use 'crm node fence NODE', or run 'systemctl stop holdfast' on that node", "kill k=", "halt H", "force")
	if err := c.parse(); err != nil {
		return err
	}
	if !*status {
		return usage("specify -s to show the links")
	}
	cluster, err := c.members(ctx)
	if err != nil {
		return err
	}
	self := apitypes.MemberNamed(cluster.Members, cluster.Self)
	c.line("Local node ID %d, transport %s", self.Number, stack)
	for link, address := range self.Addresses {
		var short, long strings.Builder
		for _, m := range cluster.Members {
			letter, word := "1", "disconnected"
			if m.Name == self.Name {
				letter, word = "n", "localhost"
			} else if slices.ContainsFunc(m.Links, func(l api.Link) bool { return l.Index == link && l.Up }) {
				letter, word = "3", "connected"
			}
			short.WriteString(letter)
			fmt.Fprintf(&long, "\t\tnodeid: %10d:\t%s\n", m.Number, word)
		}
		c.line("LINK ID %d udp\n\taddr\t= %s", link, hostOf(address))
		if *brief {
			c.line("\tstatus\t= %s", short.String())
		} else {
			fmt.Fprintf(c.out, "\tstatus:\n%s", long.String())
		}
	}
	return nil
}
