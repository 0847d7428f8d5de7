package backend

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/nearest"
)

// How long an agent may take to describe itself, and how long the answer holds.
const (
	metadataLimit = 20 * time.Second
	metadataAge   = 5 * time.Minute
	unitAge       = 3 * time.Second // people change a unit's timeouts as advised, and ask again
)

// AgentSource is a machine that has agents.
type AgentSource interface {
	// AgentMetadata describes a resource agent; FenceMetadata a fence agent.
	AgentMetadata(ctx context.Context, spec agents.Spec) (*agents.Metadata, error)
	FenceMetadata(ctx context.Context, agent string) (*agents.Metadata, error)
	// AgentNames lists the agents by their full names.
	AgentNames(ctx context.Context) []string
}

// Catalog knows the agents of a machine, as config wants to be told of them. It
// remembers what agents say of themselves, because most are slow programs.
type Catalog struct {
	source AgentSource

	mu    sync.Mutex
	known map[string]described
	names []string
	read  time.Time
}

type described struct {
	meta *agents.Metadata
	at   time.Time
}

// NewCatalog is the catalog of a machine. The daemon has one, and "crm ra" makes
// its own where no daemon runs.
func NewCatalog(source AgentSource) *Catalog {
	return &Catalog{source: source, known: map[string]described{}}
}

// Written lists the agents as a person writes them: "vip",
// "ocf:heartbeat:IPaddr2", "stonith:fence_ipmilan".
func (c *Catalog) Written() []string {
	names := append(slices.Clone(c.all()), agents.BuiltIn+":"+unitAgent)
	slices.Sort(names)
	out := []string{}
	for _, name := range slices.Compact(names) {
		out = append(out, written(name))
	}
	return out
}

// unitAgent is how a configuration names the agent of all systemd units, which are a class.
const unitAgent = "systemd"

// describeUnits is what such a resource takes: the unit, and what every unit has.
func (c *Catalog) describeUnits() (*agents.Metadata, error) {
	meta, err := c.Lookup(agents.Spec{Class: unitAgent, Type: "UNIT"})
	if err != nil || meta == nil {
		return meta, err
	}
	out := *meta
	out.Short = "a systemd unit"
	out.Parameters = append([]agents.Parameter{{Name: "unit", Type: "string", Required: true, Short: "the unit, such as nginx.service"}}, meta.Parameters...)
	return &out, nil
}

// Describe describes one agent: "ocf:heartbeat:IPaddr2", "vip",
// "stonith:fence_ipmilan", or a fence agent's lone name.
func (c *Catalog) Describe(name string) (*agents.Metadata, error) {
	spec, err := agents.ParseSpec(name)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.BadRequest, "%v", err)
	}
	var meta *agents.Metadata
	if name == unitAgent {
		meta, err = c.describeUnits()
	} else if spec.Class == "stonith" {
		meta, err = c.FenceMetadata(spec.Type)
	} else if meta, err = c.Lookup(spec); err == config.ErrUnknownAgent && spec.Type == name {
		meta, err = c.FenceMetadata(name)
	}
	if err == nil {
		return meta, nil
	}
	if err != config.ErrUnknownAgent {
		return nil, apitypes.Errorf(apitypes.Unavailable, "%v", err)
	}
	text := "this node has no agent " + name
	if near := nearest.Agent(name, c.Agents()); near != "" {
		text += ": did you mean " + near + "?"
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "%s", text)
}

// Lookup describes a resource agent.
func (c *Catalog) Lookup(spec agents.Spec) (*agents.Metadata, error) {
	switch spec.Class {
	case agents.BuiltIn, "ocf":
		if !slices.Contains(c.all(), spec.String()) {
			return nil, config.ErrUnknownAgent
		}
	}
	return c.describe(spec.String(), func(ctx context.Context) (*agents.Metadata, error) {
		return c.source.AgentMetadata(ctx, spec)
	})
}

// FenceMetadata describes a fence agent.
func (c *Catalog) FenceMetadata(agent string) (*agents.Metadata, error) {
	if !slices.Contains(c.all(), "stonith:"+agent) {
		return nil, config.ErrUnknownAgent
	}
	return c.describe("stonith:"+agent, func(ctx context.Context) (*agents.Metadata, error) {
		return c.source.FenceMetadata(ctx, agent)
	})
}

// Check has the machine's agents judge parameters that they can judge by themselves.
func (c *Catalog) Check(spec agents.Spec, params map[string]string) []agents.Problem {
	if judge, ok := c.source.(agents.Checker); ok {
		return judge.Check(spec, params)
	}
	return nil
}

// Owns is what a resource would have for itself alone, as far as its agent says.
func (c *Catalog) Owns(spec agents.Spec, params map[string]string) []agents.Possession {
	if owner, ok := c.source.(agents.Owner); ok {
		return owner.Owns(spec, params)
	}
	return nil
}

// Agents lists what can be written as an agent.
func (c *Catalog) Agents() []string {
	return lists.Map(c.all(), func(name string) string { return strings.TrimPrefix(written(name), "stonith:") })
}

// written is an agent's name as a configuration has it: built-in ones go
// without their class.
func written(name string) string { return strings.TrimPrefix(name, agents.BuiltIn+":") }

// all lists the agents by their full names. It looks again after a while,
// because packages get installed.
func (c *Catalog) all() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.names == nil || time.Since(c.read) > 10*time.Second {
		ctx, cancel := context.WithTimeout(context.Background(), metadataLimit)
		defer cancel()
		c.names, c.read = c.source.AgentNames(ctx), time.Now()
	}
	return c.names
}

func (c *Catalog) describe(name string, ask func(context.Context) (*agents.Metadata, error)) (*agents.Metadata, error) {
	c.mu.Lock()
	known, ok := c.known[name]
	c.mu.Unlock()
	age := metadataAge
	if strings.HasPrefix(name, unitAgent+":") {
		age = unitAge
	}
	if ok && time.Since(known.at) < age {
		return known.meta, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), metadataLimit)
	defer cancel()
	meta, err := ask(ctx)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	c.known[name] = described{meta: meta, at: time.Now()}
	c.mu.Unlock()
	return meta, nil
}
