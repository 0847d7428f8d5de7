package setup

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// newClusterLinks is "crm cluster links".
func newClusterLinks(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "links",
		Short: "Show how this node reaches the other members, link by link",
		Long: `Show how this node reaches the other members, link by link. A link is degraded
while it loses 15 % of its packets, takes 100 ms for a round trip, or lets only small
ones through; others are preferred to it. Each side sees what it receives, so look
at both.

Messages to a member go over the link whose network has the highest priority in the
configuration, among those that are well. If it fails, the next one takes over within
a second; messages come back when it has been well for ten seconds. Heartbeats always go
over all links.`,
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
		return "This node is alone.\n"
	}
	return console.Table(rows) + reasons.String()
}
