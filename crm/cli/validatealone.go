package cli

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/policy"
)

// aloneLimit is how long this machine's agents have.
const aloneLimit = 20 * time.Second

// validateAlone checks a configuration without a cluster, and says what nobody could be
// asked.
func validateAlone(ctx context.Context, a *App, set config.Set, vars map[string]string) (verdict *api.Verdict, err error) {
	local, err := daemon.Agents(daemon.DefaultConfig())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, local.Close()) }()
	here := &agentsHere{Catalog: api.NewCatalog(local), root: os.Geteuid() == 0}
	dec, found := config.Decode(set, config.Options{Agents: here, Variables: vars, ToRun: true, Force: a.Force})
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
	a.note("only this machine was asked, and no node")
	if len(here.unasked) > 0 {
		a.note("not checked are the parameters of %s", strings.Join(here.unasked, ", "))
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
