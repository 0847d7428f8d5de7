package inspect

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// Doctor is "crm doctor".
func Doctor(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "doctor",
		Short: "Check whether the cluster could do what it promises",
		Long: `Check whether every node could be fenced: each member asks the devices that it would
use, as 'crm fence test' does for one node, and whether the cluster has a device for it
that works. Nothing is switched. Each node is also asked whether it could run what it may
run, as 'crm configure verify' does: secrets and agents that are gone, units that systemd
starts at boot as well. It tells of links that are down or degraded, of a disk under
/var/lib/holdfast that is nearly full, and of a database where no replica may take over.
It names the firewall rules that would stop the clients of a virtual server.
What is wrong is listed; the exit code is 1 if there is anything. What could not be
judged, or may be intended, is a note and does not change the exit code.`,
		Example: "  crm doctor\n  crm doctor -o json",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			findings, notes, err := examine(cmd.Context(), app)
			if err != nil {
				return err
			}
			out := struct {
				OK       bool     `json:"ok"`
				Findings []string `json:"findings"`
				Notes    []string `json:"notes,omitempty"`
			}{len(findings) == 0, findings, notes}
			if err := app.Show(out, func() string { return findingsText(findings) + notesText(notes) }); err != nil || out.OK {
				return err
			}
			return &exit.Error{Code: exit.Failure}
		},
	}
}

// examine lists what is wrong with the fencing of all nodes, and what they lack. Notes need not be faults.
func examine(ctx context.Context, a *console.App) (findings, notes []string, err error) {
	c, err := a.API().Cluster(ctx)
	if err != nil {
		return nil, nil, err
	}
	if c.Alone.Refused() {
		return []string{c.Alone.String()}, nil, nil
	}
	if !c.Quorum { // nobody could be asked
		return []string{"this node has no quorum: " + c.WithoutQuorum()}, nil, nil
	}
	if c.Stalled { // a test of fencing needs the log
		findings, err = a.API().Ailments(ctx)
		return findings, nil, err
	}
	st, err := a.API().Status(ctx)
	if err != nil {
		return nil, nil, err
	}
	findings = append(examineFencing(ctx, a, st), st.NoTakeover...)
	ailments, err := a.API().AllAilments(ctx)
	if err != nil {
		return nil, nil, err
	}
	findings = append(findings, ailments...)
	docs, err := a.API().Config(ctx)
	if err != nil {
		return nil, nil, err
	}
	v, err := a.API().Validate(ctx, api.Candidate{Documents: api.Documents(docs.Set()), CheckOptions: api.CheckOptions{All: true}})
	if err != nil {
		return append(findings, fmt.Sprintf("the nodes could not be asked what they lack: %v", err)), nil, nil
	}
	for _, d := range v.Diagnostics {
		if precheck.IsDoubt(d) {
			notes = append(notes, d.Text)
		}
	}
	return append(findings, lacking(v.Diagnostics)...), notes, nil
}

// lacking is what the nodes say of the configuration in force, and what is an error in it by
// now: with an agent that no node has any more, the nodes are not even asked.
func lacking(found config.Diagnostics) []string {
	var out []string
	for _, d := range found {
		if precheck.FromNodes(d) && !precheck.IsDoubt(d) || d.Severity == config.Error {
			out = append(out, d.Text)
		}
	}
	return out
}

// examineFencing lists what is wrong with the fencing of all nodes. A device that was stopped may
// answer well; the cluster relies on it as little as on one that is silent.
func examineFencing(ctx context.Context, a *console.App, st *api.Status) []string {
	if !st.Options.Fencing {
		return []string{"fencing is switched off: set the option fencing-enabled = true"}
	}
	findings := slices.Concat([]string{}, st.Unprotected)
	if st.Options.NoMajority {
		findings = append(findings, "a node that is cut off goes on with what it runs: set the option no-quorum-policy = stop")
	}
	for _, d := range st.FenceDoubts {
		findings = append(findings, d.String())
	}
	for _, n := range st.Nodes {
		if n.Remote || n.Phase == "" {
			continue
		}
		test, err := a.API().TestFencing(ctx, n.Name)
		if err != nil {
			findings = append(findings, fmt.Sprintf("fencing of %s: %v", n.Name, err))
			continue
		}
		findings = append(findings, fenceFindings(test)...)
	}
	return findings
}

func findingsText(findings []string) string {
	if len(findings) == 0 {
		return "Every node can be fenced by every other one, and has what its resources need.\n"
	}
	return "  * " + strings.Join(findings, "\n  * ") + "\n"
}

func notesText(notes []string) (text string) {
	for _, note := range notes {
		text += "note: " + note + "\n"
	}
	return text
}

// fenceFindings are what is wrong with the fencing of one node, even where
// another node or another level could still do it.
func fenceFindings(t *api.FenceTest) []string {
	var out []string
	for _, n := range t.Nodes {
		from := fmt.Sprintf("fencing of %s by %s: ", t.Target, n.Node)
		if !n.Answered {
			out = append(out, from+"the node did not answer in time")
			continue
		}
		for _, d := range n.Devices {
			if !d.OK {
				out = append(out, fmt.Sprintf("%slevel %d, %s, %s: %s", from, d.Level, d.Device, d.Action, d.Text))
			}
		}
		for _, p := range n.Problems {
			out = append(out, from+p)
		}
		if !n.OK && len(n.Devices)+len(n.Problems) == 0 {
			out = append(out, from+"only a person can do it")
		}
	}
	return out
}
