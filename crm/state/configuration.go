package state

import (
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/reconfig"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// Option is the value of a cluster option while no rule holds, or "" when it is not set.
func Option(c *policy.Config, name string) string { return static.Read(c).Option(name).Text }

// viewFormat is the log format from which entries read the configuration as the policy engine does.
const viewFormat = 11

// option is [Option] for the entry that is being applied. Before viewFormat, an infinite score counts as 0.
func (t *transition) option(name string) string {
	if t.c.Log >= viewFormat {
		return Option(t.s.Config.Policy, name)
	}
	return tree.ValueBefore11(t.s.Config.Policy.Options, name, func(score string) int {
		n, _ := strconv.Atoi(score)
		return n
	})
}

// BaseName drops an instance number: "db:0" is an instance of "db".
func BaseName(rsc string) string { return tree.BaseName(rsc) }

// FindResource finds a configured resource of any kind by name, or nil.
func FindResource(c *policy.Config, name string) *policy.Resource { return tree.FindResource(c, name) }

// Descendants are the names of a resource and of all its parts.
func Descendants(r *policy.Resource) map[string]bool { return tree.Descendants(r) }

// Mark is the address, device, path or unit that a value names, in its normal form, or "".
func Mark(parameter, value string) string { return reconfig.Mark(parameter, value) }

// Marks are the [Mark] of a value and, for a command line, those of the paths in it.
func Marks(parameter, value string) []string { return reconfig.Marks(parameter, value) }

// Removing reports whether a resource of the configuration in force is there only to be stopped.
func Removing(r *policy.Resource) bool { return reconfig.Removing(r) }

// Unmarked is a removed resource as it was configured, without the order to stop.
func Unmarked(r policy.Resource) policy.Resource { return reconfig.Unmarked(r) }

// EachResource calls f for all resources of a configuration, with their parts.
func EachResource(c *policy.Config, f func(r *policy.Resource)) { tree.EachResource(c, f) }

// FormerNames returns the old names, by the new ones, of the primitives that keep their agent and parameters.
func FormerNames(last, next *policy.Config) map[string]string {
	return reconfig.FormerNames(last, next)
}

// ExpandTags replaces each tag that has resources by these. Each name is returned once.
func ExpandTags(c *policy.Config, names []string) []string { return tree.ExpandTags(c, names) }

// Tie is what a colocation says about two resources.
type Tie = tree.Tie

// Ties are those of a configuration's colocations. Resources that are kept apart have one in each direction.
func Ties(c *policy.Config) []Tie { return tree.Ties(c) }
