package registry

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/nearest"
)

// Set is the agents that a program has. A nil field is one that it lacks.
type Set struct {
	VIP           agents.Agent // holdfast:vip
	Filesystem    agents.Agent // holdfast:filesystem
	Process       agents.Agent // holdfast:process
	Postgres      agents.Agent // holdfast:postgres
	MariaDB       agents.Agent // holdfast:mariadb
	MySQL         agents.Agent // holdfast:mysql
	Redis         agents.Agent // holdfast:redis
	VirtualServer agents.Agent // holdfast:virtual_server
	Track         agents.Agent // holdfast:track
	Ping          agents.Agent // holdfast:ping
	Systemd       agents.Agent // systemd:UNIT, every unit
	OCF           agents.Agent // ocf:PROVIDER:TYPE, every program
	LSB           agents.Agent // lsb:NAME, every init script
	Service       agents.Agent // service:NAME, a unit or an init script

	// Fake, if set, is holdfast:fake: resources in memory, for demos and tests.
	Fake agents.Agent
}

// Lister is an agent of a whole class that can tell which types there are on
// this node.
type Lister interface {
	List() []agents.Spec
}

// named is one field of the set.
type named struct {
	name  string
	agent agents.Agent
}

// shipped is the one list of the built-in agents, whether the set has them or not. The
// configuration language, the crmsh syntax and the reference pages take the names from here.
func (s Set) shipped() []named {
	return []named{
		{"vip", s.VIP},
		{"filesystem", s.Filesystem},
		{"process", s.Process},
		{"postgres", s.Postgres},
		{"mariadb", s.MariaDB},
		{"mysql", s.MySQL},
		{"redis", s.Redis},
		{"virtual_server", s.VirtualServer},
		{"track", s.Track},
		{"ping", s.Ping},
	}
}

// BuiltInNames lists the types of class "holdfast" that every daemon has.
func BuiltInNames() []string {
	return lists.Map((Set{}).shipped(), func(b named) string { return b.name })
}

// builtIn lists all agents of class "holdfast", including the one for demos and tests.
func (s Set) builtIn() []named { return append(s.shipped(), named{"fake", s.Fake}) }

// classes lists the others, each of which serves all types of its class.
func (s Set) classes() []named {
	return []named{{"ocf", s.OCF}, {"systemd", s.Systemd}, {"lsb", s.LSB}, {"service", s.Service}}
}

// Lookup gives the agent for a spec. That an OCF program or a unit exists on
// this node is not asked here: the agent's own answer to an operation says it.
func (s Set) Lookup(spec agents.Spec) (agents.Agent, error) {
	if spec.Class == agents.BuiltIn {
		return s.lookupBuiltIn(spec)
	}
	for _, c := range s.classes() {
		switch {
		case c.name != spec.Class:
		case c.agent == nil:
			return nil, fmt.Errorf("agent %q: this program was built without the class %q", spec, spec.Class)
		case spec.Type == "":
			return nil, fmt.Errorf("agent %q: the type is missing; for example, write %s", spec, example[c.name])
		default:
			return c.agent, nil
		}
	}
	if near := nearest.Name(spec.Class, s.Classes()); near != "" {
		return nil, fmt.Errorf("agent %q: there is no class %q; did you mean %q?", spec, spec.Class, near)
	}
	return nil, fmt.Errorf("agent %q: there is no class %q; the classes are %s", spec, spec.Class, strings.Join(s.Classes(), ", "))
}

// example shows how the agents of a class are written.
var example = map[string]string{"ocf": "ocf:heartbeat:IPaddr2", "systemd": "systemd:nginx", "lsb": "lsb:nginx", "service": "service:nginx"}

func (s Set) lookupBuiltIn(spec agents.Spec) (agents.Agent, error) {
	all := s.builtIn()
	i := slices.IndexFunc(all, func(b named) bool { return b.name == spec.Type && spec.Provider == "" })
	if i >= 0 && all[i].agent != nil {
		return all[i].agent, nil
	}
	var have []string
	for _, b := range all {
		if b.agent != nil {
			have = append(have, b.name)
		}
	}
	slices.Sort(have)
	if i >= 0 {
		return nil, fmt.Errorf("agent %q: this program was built without that agent; available agents: %s", spec.Type, strings.Join(have, ", "))
	}
	if near := nearest.Name(spec.Type, have); near != "" {
		return nil, fmt.Errorf("there is no agent %q; did you mean %q?", spec.Type, near)
	}
	for _, other := range s.installed() {
		if strings.EqualFold(other.Type, spec.Type) {
			return nil, fmt.Errorf("there is no built-in agent %q; did you mean %q?", spec.Type, other)
		}
	}
	return nil, fmt.Errorf("there is no built-in agent %q; the built-in agents are %s; others are written ocf:PROVIDER:TYPE or systemd:UNIT",
		spec.Type, strings.Join(have, ", "))
}

// installed is what the classes' agents list on this node.
func (s Set) installed() []agents.Spec {
	var specs []agents.Spec
	for _, c := range s.classes() {
		if l, ok := c.agent.(Lister); ok {
			specs = append(specs, l.List()...)
		}
	}
	return specs
}

// Classes lists, sorted, the classes of which the set has an agent.
func (s Set) Classes() []string {
	var names []string
	if slices.ContainsFunc(s.builtIn(), func(b named) bool { return b.agent != nil }) {
		names = append(names, agents.BuiltIn)
	}
	for _, c := range s.classes() {
		if c.agent != nil {
			names = append(names, c.name)
		}
	}
	slices.Sort(names)
	return names
}

// List is every agent of this node that is known by name, sorted as written:
// the built-in ones, and what the classes list.
func (s Set) List() []agents.Spec {
	specs := s.installed()
	for _, b := range s.builtIn() {
		if b.agent != nil {
			specs = append(specs, agents.Spec{Class: agents.BuiltIn, Type: b.name})
		}
	}
	slices.SortFunc(specs, func(a, b agents.Spec) int { return strings.Compare(a.String(), b.String()) })
	return specs
}

// Complete lists, sorted, how the names that begin with prefix are written in
// the configuration: a built-in agent by its type alone.
func (s Set) Complete(prefix string) []string {
	var names []string
	for _, spec := range s.List() {
		name := spec.String()
		if spec.Class == agents.BuiltIn {
			name = spec.Type
		}
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Metadata looks the agent up and asks it to describe itself.
func (s Set) Metadata(ctx context.Context, spec agents.Spec) (*agents.Metadata, error) {
	agent, err := s.Lookup(spec)
	if err != nil {
		return nil, err
	}
	return agent.Metadata(ctx, spec)
}

// Check reports what can never be right among an agent's parameters, without a
// look at this machine. Agents that are programs of others are not asked.
func (s Set) Check(spec agents.Spec, params map[string]string) []agents.Problem {
	if agent, err := s.Lookup(spec); err == nil {
		if c, ok := agent.(agents.Checker); ok {
			return c.Check(spec, params)
		}
	}
	return nil
}

// Owns is what a resource would have for itself alone; see [agents.Owner].
func (s Set) Owns(spec agents.Spec, params map[string]string) []agents.Possession {
	if agent, err := s.Lookup(spec); err == nil {
		if o, ok := agent.(agents.Owner); ok {
			return o.Owns(spec, params)
		}
	}
	return nil
}
