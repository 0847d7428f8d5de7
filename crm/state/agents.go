package state

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// VirtualServerType is the type of the built-in agent that balances connections.
const VirtualServerType = "virtual_server"

// trait is something that the state does for the resources of an agent.
type trait uint8

const (
	// balances: it directs the connections to an address. Its starts are remembered, it is left alone
	// with what it must run with, and a failed monitor does not count against its trial.
	balances trait = 1 << iota
	// recordsPrimary: it keeps its primary in attributes of the cluster that begin with its name. A restore leaves them.
	recordsPrimary
	// awaitsPrimary: it waits for a person while its attribute NAME_REPL_INFO names no node.
	awaitsPrimary
)

// agent is what the state knows of the resources of one agent, or of a whole class.
type agent struct {
	class, name string
	params      []string // the row is only for resources with one of these

	// format is the log format that such a resource needs, because older programs could not probe
	// or stop it, or would run it in another way.
	format uint64

	// Invariant: the traits of a released agent never change, for Apply reads them.
	traits trait
}

var agents = []agent{
	{class: "lsb", format: 8},
	{class: "service", format: 8},
	{class: "stonith", name: "watchdog", format: 11, params: []string{"software"}},
	{class: "ocf", name: "redis", traits: awaitsPrimary},
	{class: "holdfast", name: "postgres", format: 8, traits: recordsPrimary},
	{class: "holdfast", name: "mariadb", format: 8, traits: recordsPrimary},
	{class: "holdfast", name: VirtualServerType, format: 8, traits: balances},
	{class: "holdfast", name: "vip", format: 8, params: []string{"routes", "rules", "mac", "namespace", "track-interfaces", "link-wait", "announce-every"}},
	{class: "holdfast", name: "postgres", format: 9, params: []string{"make-replication-user"}},
	{class: "holdfast", name: "mariadb", format: 9, params: []string{"make-replication-user"}},
	{class: "holdfast", name: "track", format: 9},
	{class: "holdfast", name: "ping", format: 9},
	{class: "holdfast", name: "mysql", format: 10, traits: recordsPrimary},
	{class: "holdfast", name: "redis", format: 10, traits: recordsPrimary},
	{class: "holdfast", name: "postgres", format: 11, params: []string{"never-synchronous", "delayed", "replication-ca"}},
	{class: "holdfast", name: "mysql", format: 11, params: []string{"socket"}},
	{class: "holdfast", name: "redis", format: 11, params: []string{"acl-user", "old-password", "sentinel-name", "sentinel-port", "sentinel-password", "sentinel-auth"}},
}

// of reports whether an agent has the trait.
func (t trait) of(class, name string) bool {
	return slices.ContainsFunc(agents, func(a agent) bool { return a.traits&t != 0 && a.class == class && a.name == name })
}

// IsBuiltInDatabase reports whether a resource's agent records its primary in attributes that begin with its type.
func IsBuiltInDatabase(r *policy.Resource) bool { return recordsPrimary.of(r.Class, r.Type) }

func (a agent) matches(r *policy.Resource) bool {
	given := func(name string) bool { _, ok := tree.FirstValue(r.Params, name); return ok }
	return a.class == r.Class && (a.name == "" || a.name == r.Type) && (a.params == nil || slices.ContainsFunc(a.params, given))
}

// agentsFormat returns the log format that the resources and templates of a configuration need.
func agentsFormat(c *policy.Config) uint64 {
	format := uint64(1)
	if c == nil {
		return format
	}
	if len(reach.Needs(c)) > 0 { // older nodes would send no pings, and an older leader heed none
		format = 9
	}
	look := func(r *policy.Resource) {
		r = static.Expanded(r, c)
		for _, a := range agents {
			if a.matches(r) {
				format = max(format, a.format)
			}
		}
		for _, op := range r.Operations.List {
			format = max(format, checksFormat(op.Check()))
		}
		if checks, _ := tree.FirstValue(r.Params, "checks"); balances.of(r.Class, r.Type) {
			format = max(format, checksFormat(checks))
		}
	}
	tree.Each(c.Resources, look)
	tree.Each(c.Templates, look)
	return format
}

// checksFormat returns the log format that checks need, given as package check writes them. Before format 8 a
// check is taken for a plain monitor, and before format 9 some kinds are unknown.
func checksFormat(text string) uint64 {
	if text == "" {
		return 1
	}
	if strings.HasSuffix(text, " from-peer=true") {
		return 11
	}
	for first := true; text != ""; {
		if quoted, err := strconv.QuotedPrefix(text); err == nil && text[0] == '"' {
			text = text[len(quoted):]
			continue
		}
		end := strings.IndexAny(text+";", " ;=")
		if first && slices.Contains([]string{"mysql", "postgres", "ping"}, text[:end]) {
			return 9
		}
		first = first && end == 0 || strings.HasPrefix(text[end:], ";")
		text = text[min(end+1, len(text)):]
	}
	return 8
}
