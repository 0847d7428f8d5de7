package inspect

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbhealth"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Doctor is "crm doctor".
func Doctor(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "doctor",
		Short: "Check the cluster for problems that could prevent a failover",
		Long: `Check the cluster for problems, without fencing any node. The command reports:

  - nodes without a working fence device; each member queries the devices that it would
    use, as 'crm fence test' does for one node
  - nodes that could not run their resources, as 'crm configure verify' does: missing
    secrets and agents, and units that systemd also starts at boot
  - links that are down or degraded, and a nearly full disk under /var/lib/holdfast
  - databases in which no replica may take over
  - firewall rules that would block the clients of a virtual server
  - configuration risks, such as a service that is no longer tied to its disk
  - everything that makes the status CRITICAL
  - how failure-timeout compares with the longest silence that the running daemons have seen
  - how long the slowest fencing takes, and the resulting outage

The exit code is 1 if there are problems. Anything that could not be checked, or that may be
intentional, is reported as a note and does not change the exit code.`,
		Example: "  crm doctor\n  crm doctor -o json",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := app.API().Cluster(cmd.Context())
			if err != nil {
				return err
			}
			var slowest *apitypes.FenceTime
			found, err := examine(cmd.Context(), app, c, func(t *apitypes.FenceTime) {
				if t != nil && (slowest == nil || t.OutageMS > slowest.OutageMS) {
					slowest = t
				}
			})
			if err != nil {
				return err
			}
			wrong, notes := found.At(finding.Warn), found.At(finding.Note)
			out := struct {
				OK       bool                `json:"ok"`
				Findings []string            `json:"findings"`
				Notes    []string            `json:"notes,omitempty"`
				Details  finding.List        `json:"details"` // both of them, with codes
				Silence  *margin             `json:"silence,omitempty"`
				Fencing  *apitypes.FenceTime `json:"slowest-fencing,omitempty"`
			}{len(wrong) == 0, wrong.Texts(), notes.Texts(), found, marginOf(c), slowest}
			if err := app.Show(out, func() string { return doctorText(wrong, notes) + out.Silence.String() + slowest.String() }); err != nil || out.OK {
				return err
			}
			return &exit.Error{Code: exit.Failure}
		},
	}
}

func doctorText(wrong, notes finding.List) (text string) {
	if len(wrong) == 0 && notes.Has(lint.NoFencing) {
		text = "Every node meets the requirements of its resources.\n"
	} else if len(wrong) == 0 {
		text = "Every node can be fenced by every other node, and meets the requirements of its resources.\n"
	}
	for _, f := range wrong {
		text += "  * " + console.WithCode(f.Text, f.Code) + "\n"
	}
	for _, f := range notes {
		text += "note: " + console.WithCode(f.Text, f.Code) + "\n"
	}
	return text
}

// unsafeCodes are the findings of the status by which a failover would not happen, or would do harm.
var unsafeCodes = append(lint.StandingCodes(), lint.FencingDisabled, lint.MajorityIgnored, health.Unfenceable, health.WatchdogNotArmed, health.DeviceWrong, dbhealth.NoTakeover, health.NetworkMissing, fault.CredentialExpiring)

// faults makes findings of sentences that come without a code.
func faults(code finding.Code, texts ...string) (out finding.List) {
	for _, text := range texts {
		out = append(out, finding.Finding{Code: code, Level: finding.Warn, Text: text})
	}
	return out
}

// examine gathers the faults, at the level Warn, and the notes. It passes the fencing time of each node to timed.
func examine(ctx context.Context, a *console.App, c *api.Cluster, timed func(*apitypes.FenceTime)) (finding.List, error) {
	switch {
	case c.Alone.Refused():
		return faults(health.NodeRefused, c.Alone.String()), nil
	case !c.Quorum && len(c.MissingAddresses) > 0:
		return faults(fault.AddressMissing, "this node has no quorum, and "+c.AddressFault()), nil
	case !c.Quorum: // nobody could be asked
		return faults(health.NoQuorum, "this node has no quorum: "+c.WithoutQuorum()), nil
	case c.Stalled: // a test of fencing needs the log
		ailments, err := a.API().Ailments(ctx)
		return withCodes(ailments, apitypes.Ailments(*c)), err
	}
	st, err := a.API().Status(ctx)
	if err != nil {
		return nil, err
	}
	found := append(unsafeIn(st), timeoutNotes(c)...)
	if st.Options.FencingUnneeded {
		found = append(found, finding.New(lint.NoFencing, finding.Note, "there is no fence device, and no resource requires one"))
	}
	for _, n := range st.Nodes {
		if !st.Options.Fencing || st.Options.FencingUnneeded || n.Remote || n.Phase == "" {
			continue
		}
		if test, err := a.API().TestFencing(ctx, n.Name); err != nil {
			found = append(found, faults(health.TrialFailed, fmt.Sprintf("fencing of %s: %v", n.Name, err))...)
		} else {
			found = append(found, faults(health.TrialFailed, fenceFindings(test)...)...)
			timed(test.Time)
		}
	}
	ailments, err := a.API().AllAilments(ctx)
	if err != nil {
		return nil, err
	}
	found = append(found, withCodes(ailments, statusFindings(st))...)
	docs, err := a.API().Config(ctx)
	if err != nil {
		return nil, err
	}
	v, err := a.API().Validate(ctx, api.Candidate{Documents: docs.Documents, CheckOptions: api.CheckOptions{All: true}})
	if err != nil {
		found = append(found, faults(fault.Other, fmt.Sprintf("cannot check the nodes for missing prerequisites: %v", err))...)
	} else {
		found = append(found, lacking(v.Diagnostics)...)
	}
	return withCritical(found, st), nil
}

// withCritical puts first what makes the status critical, unless it is among the faults already.
//
// Invariant: the doctor finds a fault in every cluster whose health is critical.
func withCritical(found finding.List, st *api.Status) finding.List {
	var critical finding.List
	for _, f := range st.Findings {
		if f.Critical {
			critical = append(critical, faults(cmp.Or(f.Code, fault.Other), f.Text)...)
		}
	}
	if len(critical) == 0 && st.Health == apitypes.Failed { // an older daemon sends only its reasons
		critical = faults(fault.Other, st.Reasons...)
	}
	told := found.At(finding.Warn).Texts()
	return append(slices.DeleteFunc(critical, func(f finding.Finding) bool { return slices.Contains(told, f.Text) }), found...)
}

// statusFindings are the warnings of a status, and its other findings.
func statusFindings(st *api.Status) (out finding.List) {
	for i, code := range st.WarningCodes[:min(len(st.WarningCodes), len(st.Warnings))] {
		out = append(out, faults(code, st.Warnings[i])...)
	}
	for _, f := range st.Findings {
		if f.Code != "" && !slices.Contains(st.WarningCodes, f.Code) {
			out = append(out, faults(f.Code, f.Text)...)
		}
	}
	return out
}

// unsafeIn picks the unsafe findings of a status. An older daemon sends no codes, but has a field for each of them.
func unsafeIn(st *api.Status) finding.List {
	if found := statusFindings(st); len(found) > 0 {
		return found.Of(unsafeCodes...)
	}
	found := faults(dbhealth.NoTakeover, st.NoTakeover...)
	if !st.Options.Fencing {
		return append(found, faults(lint.FencingDisabled, "fencing is switched off")...)
	}
	if st.Options.NoMajority {
		found = append(found, faults(lint.MajorityIgnored, "loss of quorum is ignored")...)
	}
	return slices.Concat(found, faults(health.Unfenceable, st.Unprotected...), faults(health.DeviceWrong, lists.Strings(st.FenceDoubts)...))
}

// withCodes makes findings of the nodes' ailments, which travel as sentences. Those that are known keep their codes.
func withCodes(ailments []string, known finding.List) finding.List {
	found := faults(fault.Other, ailments...)
	for i, text := range ailments {
		if at := slices.Index(known.Texts(), text); at >= 0 {
			found[i].Code = known[at].Code
		}
	}
	return found
}

// lacking is what the nodes say of the configuration in force, and its errors: if no node has an agent
// any more, the nodes are not even asked.
func lacking(found config.Diagnostics) (out finding.List) {
	for _, d := range found {
		f := d.Finding()
		if f.Level = finding.Warn; precheck.IsDoubt(d) {
			f.Level = finding.Note
		}
		if precheck.FromNodes(d) || d.Severity == config.Error {
			out = append(out, f)
		}
	}
	return out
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
			out = append(out, from+"only manual fencing is possible")
		}
	}
	return out
}
