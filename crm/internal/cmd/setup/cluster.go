package setup

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remotecmd"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Cluster is "crm cluster".
func Cluster(app *console.App) *cobra.Command {
	cmd := console.Noun("cluster", "Create, join, inspect and leave a cluster",
		newClusterInit(app), newClusterAdd(app), newClusterJoin(app), newClusterStatus(app), newClusterLinks(app), newClusterToken(app), newClusterLeave(app), newClusterRemove(app), newClusterRekey(app),
		newClusterAddress(app), newClusterRenumber(app), newClusterRecover(app), newClusterBackup(app), newClusterRestore(app), newClusterAdopt(app), newClusterStop(app),
		remotecmd.ClusterRun(app), remotecmd.ClusterCopy(app), remotecmd.ClusterDiff(app))
	cmd.Example = "  crm cluster init prod --nodes n2,n3\n  crm cluster add n4"
	return cmd
}

func newClusterStatus(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "status",
		Short:   "Show the members, their links and the quorum",
		Example: "  crm cluster status\n  crm -o json cluster status",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := app.API().Cluster(cmd.Context())
			if err != nil {
				return err
			}
			return app.Show(c, func() string { return clusterText(c, time.Now()) })
		},
	}
}

func clusterText(c *api.Cluster, now time.Time) string {
	var b strings.Builder
	quorum := "with quorum"
	if !c.Quorum {
		quorum = "WITHOUT quorum"
	}
	fmt.Fprintf(&b, "Cluster %s (%s), seen by %s: %s, DC %s, term %d\n", c.Name, c.ID, c.Self, quorum, cmp.Or(c.Leader, "NONE"), c.Term)
	fmt.Fprintf(&b, "%s, %d needed for a majority\n", plain.Count(c.Voters, "voter"), c.Needed)
	if off := resting(c); len(off) > 0 && len(c.Awaited) == 0 {
		fmt.Fprintf(&b, "%s will count toward quorum again after being online and healthy for 10s\n", strings.Join(off, ", "))
	}
	switch {
	case !c.Quorum:
		fmt.Fprintf(&b, "%s\n", c.WithoutQuorum())
	case c.Alone != "":
		fmt.Fprintf(&b, "%s\n", c.Takeover())
	}
	if text := c.AddressFault(); text != "" && (c.Quorum || !c.Unaddressed()) {
		fmt.Fprintf(&b, "%s\n", text)
	}
	b.WriteByte('\n')
	rows := [][]string{{"MEMBER", "STATE", "VOTE", "BOOT", "ADDRESS", "LINK", "RTT", "HEARD"}}
	for _, m := range c.Members {
		vote := "no"
		if m.Voter {
			vote = "yes"
		}
		switch {
		case m.Witness:
			vote += " (witness)"
		case m.Observer:
			vote += " (observer)"
		}
		heard := ""
		if m.Name == c.Self {
			heard = "here"
		} else if !m.LastHeard.IsZero() {
			heard = console.Ago(now.Sub(m.LastHeard)) + " ago"
		}
		row := []string{m.Name, m.State, vote, fmt.Sprintf("%d.%d", m.Boot, m.Incarnation)}
		if len(m.Links) == 0 {
			rows = append(rows, append(row, strings.Join(m.Addresses, ", "), "", "", heard))
		}
		for i, l := range m.Links {
			up := "down"
			if l.Up {
				up = "up"
			}
			rtt := ""
			if l.RTT > 0 {
				rtt = fmt.Sprintf("%.1fms", l.RTT)
			}
			if i > 0 {
				row, heard = []string{"", "", "", ""}, ""
			}
			rows = append(rows, append(row, l.Address, up, rtt, heard))
		}
	}
	return b.String() + console.Table(rows)
}

// resting are the members that are off and do not count for the majority.
func resting(c *api.Cluster) []string {
	var names []string
	for _, m := range c.Members {
		if m.Rests {
			names = append(names, m.Name)
		}
	}
	return names
}

func newClusterToken(app *console.App) *cobra.Command {
	ttl := time.Hour
	cmd := &cobra.Command{
		Use:     "token",
		Short:   "Create a token that lets one machine join",
		Example: "  crm cluster token\n  crm cluster token --ttl 10m",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			t, err := app.API().Token(cmd.Context(), ttl)
			if err != nil {
				return err
			}
			if app.Output == console.Text && !app.Terminal {
				return app.PrintAsIs("%s\n", t.Token)
			}
			return app.Show(t, func() string {
				return fmt.Sprintf("On the new machine, within %s (until %s):\n  %s\n", ttl, console.Stamp(t.Expires), t.Command)
			})
		},
	}
	cmd.Flags().Var((*console.Duration)(&ttl), "ttl", "how long the token is valid, at most 720h")
	return cmd
}

func newClusterRemove(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "remove NODE",
		Short:             "Permanently remove an offline node from the cluster",
		Example:           "  crm cluster remove n3",
		Args:              console.Takes(1, 1, "a node"),
		ValidArgsFunction: app.CompleteNodes,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := console.KnownNode(cmd.Context(), app, args[0]); err != nil {
				return err
			}
			if err := app.Confirm(clicodes.MemberLeaves, "Node "+args[0]+" will be removed from the cluster. Continue?"); err != nil {
				return err
			}
			change, err := app.API().Remove(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return showDeparture(app, change)
		},
	}
}

// showDeparture shows that a node has left, and what it has left behind.
func showDeparture(a *console.App, c *api.Change) error {
	return a.Show(c, func() string { return console.WithEnd(strings.Join(append([]string{c.Text}, c.Notes...), "\n")) })
}

func newClusterRekey(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "rekey",
		Short: "Replace the keys of this node",
		Long: `Replace the keys and the certificate of this node, for example because they are old or may be
compromised. The daemon restarts with the new keys within a second or two; services keep
running. Offline nodes learn of the change when they return.`,
		Example: "  crm cluster rekey",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return app.ShowChange(app.API().Rekey(cmd.Context()))
		},
	}
}

// newClusterLinks is "crm cluster links".
func newClusterLinks(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "links",
		Short: "Show the state of each network link from this node to the other members",
		Long: `Show how this node reaches the other members, link by link. A link is degraded while it
loses 15 % of its packets, has a round-trip time of 100 ms, or passes only small packets;
other links are then preferred. Each node measures only the traffic that it receives, so
check both sides.

Messages to a member use the healthy link whose network has the highest priority in the
configuration. If that link fails, the next one takes over within a second; messages switch
back after it has been healthy for ten seconds. Heartbeats are always sent over all links.`,
		Example: "  crm cluster links\n  crm -o json cluster links",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := app.API().Cluster(cmd.Context())
			if err != nil {
				return err
			}
			type member struct {
				Name  string     `json:"name"`
				Links []api.Link `json:"links"`
			}
			out := []member{}
			for _, m := range c.Members {
				if m.Name != c.Self {
					out = append(out, member{m.Name, m.Links})
				}
			}
			return app.Show(out, func() string { return linksText(c) })
		},
	}
}

func linksText(c *api.Cluster) string {
	rows := [][]string{{"MEMBER", "LINK", "ADDRESS", "PRIORITY", "STATE", "RTT", "LOSS", "MESSAGES"}}
	var reasons strings.Builder
	for _, m := range c.Members {
		for _, l := range m.Links {
			state, rtt, loss, used := "down", "", "", ""
			if l.Up {
				state, rtt, loss = "up", fmt.Sprintf("%.1fms", l.RTT), fmt.Sprintf("%d%%", l.Loss)
			}
			if l.Degraded != "" {
				state = "degraded"
				fmt.Fprintf(&reasons, "\n%s, link %d: %s\n", m.Name, l.Index, l.Degraded)
			}
			if l.Used {
				used = "here"
			}
			rows = append(rows, []string{m.Name, fmt.Sprint(l.Index), l.Address, fmt.Sprint(l.Priority), state, rtt, loss, used})
		}
	}
	if len(rows) == 1 {
		return "This node is the only member.\n"
	}
	return console.Table(rows) + reasons.String()
}
