package configure

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/language/limits"
	"github.com/holdfast-ha/holdfast/policy"
)

// Validate is "crm validate".
func Validate(app *console.App) *cobra.Command {
	var alone bool
	vars := map[string]string{}
	cmd := &cobra.Command{
		Use:   "validate FILE…",
		Short: "Check configuration files",
		Long: `Check configuration files for errors in syntax, references, values and agent parameters,
and for likely mistakes. If a daemon is running on this machine, the files are checked as if
applied to its cluster, and each eligible node reports whether it could run the new resources.
Without a daemon, or with --alone, the files are checked on their own: the built-in agents
validate their parameters and, if you are root, so do the other agents on this machine.

Exit codes: 0 valid, 78 invalid.`,
		Example: "  crm validate web.hcl\n  crm validate --alone cluster/",
		Args:    console.Takes(1, -1, "files"),
		RunE: func(cmd *cobra.Command, args []string) error {
			docs, err := ReadDocuments(app, args)
			if err != nil {
				return err
			}
			v, err := validate(cmd.Context(), app, docs, vars, alone)
			if err != nil {
				return err
			}
			return hintAtCopies(cmd.Context(), app, docs, printVerdict(app, v))
		},
	}
	cmd.Flags().BoolVar(&alone, "alone", false, "check the files on their own, without contacting the cluster")
	cmd.Flags().StringToStringVar(&vars, "var", nil, "set a configuration variable: NAME=VALUE")
	takesName(app, cmd)
	return cmd
}

func validate(ctx context.Context, a *console.App, docs []config.Document, vars map[string]string, alone bool) (*api.Verdict, error) {
	if !alone {
		base, err := a.API().Config(ctx)
		if err == nil {
			set, _, err := putDocuments(a, base.Set(), "update", docs, nil)
			if err != nil {
				return nil, err
			}
			return a.API().Validate(ctx, api.Candidate{Documents: api.Documents(set), Variables: vars, CheckOptions: api.CheckOptions{Force: a.Force}})
		}
		if exit.CodeOf(err) != exit.NotConnected && exit.CodeOf(err) != exit.NoPermission {
			return nil, err
		}
		a.Note("cannot reach the local daemon")
	}
	return validateAlone(ctx, a, config.NewSet(docs...), vars)
}

// aloneLimit is how long this machine's agents have.
const aloneLimit = 20 * time.Second

// validateAlone checks a configuration without a cluster, and says what nobody could be
// asked.
func validateAlone(ctx context.Context, a *console.App, set config.Set, vars map[string]string) (verdict *api.Verdict, err error) {
	local, err := daemon.Agents(daemon.DefaultConfig())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, local.Close()) }()
	here := &agentsHere{Catalog: api.NewCatalog(local), root: os.Geteuid() == 0}
	dec, found := config.Decode(set, config.Options{Agents: here, Variables: vars, ToRun: true, Force: a.Force})
	request, err := json.Marshal(api.Documents(set))
	if err != nil {
		return nil, err
	}
	size := limits.Of(dec.Policy, len(set.Documents))
	size.Bytes = len(request)
	for _, f := range size.Excess(limits.Size{}) {
		found = append(found, config.Diagnose(limits.Title, f))
	}
	if !found.HasErrors() {
		found = append(found, config.Problems(set, policy.Check(dec.Policy))...)
	}
	if here.root && !found.HasErrors() {
		ctx, cancel := context.WithTimeout(ctx, aloneLimit)
		defer cancel()
		said, err := daemon.CheckHere(ctx, daemon.DefaultConfig(), dec.Policy)
		if err != nil {
			return nil, err
		}
		found = append(found, precheck.Diagnostics(set, dec, said, precheck.Strictness{Force: a.Force})...)
	}
	a.Note("checked on this machine only, not on the cluster nodes")
	if len(here.unasked) > 0 {
		a.Note("did not check the parameters of %s", strings.Join(here.unasked, ", "))
	}
	return &api.Verdict{OK: !found.HasErrors(), Diagnostics: found}, nil
}

// agentsHere are the agents of a machine that may be no node. One that it does not have
// may be on the nodes, so its parameters are not checked. Programs are run for root only.
type agentsHere struct {
	*api.Catalog
	root    bool
	unasked []string
}

// Lookup describes a resource agent.
func (h *agentsHere) Lookup(spec agents.Spec) (*agents.Metadata, error) {
	if spec.Class != agents.BuiltIn && !h.root {
		return h.skip(spec.String())
	}
	meta, err := h.Catalog.Lookup(spec)
	if errors.Is(err, config.ErrUnknownAgent) && spec.Class != agents.BuiltIn {
		return h.skip(spec.String())
	}
	return meta, err
}

// FenceMetadata describes a fence agent.
func (h *agentsHere) FenceMetadata(agent string) (*agents.Metadata, error) {
	if !h.root {
		return h.skip(agent)
	}
	meta, err := h.Catalog.FenceMetadata(agent)
	if errors.Is(err, config.ErrUnknownAgent) {
		return h.skip(agent)
	}
	return meta, err
}

func (h *agentsHere) skip(name string) (*agents.Metadata, error) {
	if !slices.Contains(h.unasked, name) {
		h.unasked = append(h.unasked, name)
	}
	return nil, nil
}
