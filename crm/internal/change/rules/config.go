package rules

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// DocumentOmitted protects from a request with only the file that was edited, or with what a failed download has left.
var DocumentOmitted = guard.Rule{
	Code: "document-omitted", Level: finding.Refuse, On: guard.Apply, AtCommit: true,
	Meaning: "An HTTP request omits or empties a document of the active configuration. Everything defined in it would be stopped and removed.",
	Remedy:  "Send all documents that GET /v1/config returns. If you intend to remove a document, add ?prune=1.",
	Judge: func(c *guard.Case) {
		if what := omitted(c); what != "" && !c.Root {
			c.Report("", "", "the request %s, so everything defined there would be stopped and removed: send all documents, or add ?prune=1 if this is intended", what)
		}
	},
}

// ResourcesRemoved is for a caller who may not have seen the plan.
var ResourcesRemoved = guard.Rule{
	Code: "resources-removed", Level: finding.Warn, On: guard.Apply,
	Meaning: "An HTTP request removes resources or documents without confirming that this is intended.",
	Remedy:  "Run 'crm rollback' to restore the removed objects.",
	Judge: func(c *guard.Case) {
		if what := omitted(c); what != "" && c.Root { // the first release let root remove a document in this way
			c.Report("", "", "the request %s, so everything defined there is stopped and removed; 'crm rollback' restores it", what)
		}
		change := c.Command.SetConfig
		gone := slices.DeleteFunc(slices.Clone(change.Ends), func(name string) bool { return state.FindResource(change.Policy, name) != nil })
		if len(gone) > 0 && !c.Prune {
			c.Report(gone[0], "", "removed from the configuration: %s", strings.Join(gone, ", "))
		}
	},
}

// omitted says which documents a request leaves out or empties without saying so, or is "".
func omitted(c *guard.Case) string {
	var what []string
	sent := c.Command.SetConfig.Documents
	for _, d := range c.From.Config.Documents {
		switch at := slices.IndexFunc(sent, func(other state.Document) bool { return other.Name == d.Name }); {
		case c.Prune:
		case at < 0:
			what = append(what, "leaves out "+d.Name)
		case blank(sent[at].Text) && !blank(d.Text):
			what = append(what, "empties "+d.Name)
		}
	}
	return strings.Join(what, ", ")
}

// blank says whether a text has nothing but white space and lines of comment.
func blank(text string) bool {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") && !strings.HasPrefix(line, "//") {
			return false
		}
	}
	return true
}

// ClusterBlockRemoved finds a configuration that loses its cluster block.
var ClusterBlockRemoved = guard.Rule{
	Code: "cluster-block-removed", Level: finding.Ask, On: guard.Apply, Lists: guard.NoList,
	Meaning: "The new configuration has no cluster block. This is common after importing a Pacemaker configuration (CIB).",
	Remedy:  "Keep the cluster block, unless you want to reset its settings to their defaults.",
	Judge: func(c *guard.Case) {
		if removes(c, "cluster") {
			c.Report("", "", "removing the cluster block resets its settings, such as failure-timeout, to their defaults")
		}
	},
}

// GrantsRights finds a change of the access rules, which no action of a plan shows.
var GrantsRights = guard.Rule{
	Code: "grants-rights", Level: finding.Ask, On: guard.Apply, Lists: guard.NoList,
	Meaning: "This change may grant permissions. Applying a file that is older than the cluster's copy restores permissions that were revoked since.",
	Remedy:  "Compare the new permissions with the current ones, which 'crm access list' shows.",
	Judge: func(c *guard.Case) {
		if given := c.Plan.Grants(); len(given) > 0 {
			c.Report("", "", "this changes access permissions: %s", strings.Join(given, ", "))
		}
	},
}

// RegroupEndsSettings finds settings that end while their resources stay.
var RegroupEndsSettings = guard.Rule{
	Code: "regroup-ends-settings", Level: finding.Ask, On: guard.Apply, Lists: guard.NoList,
	Meaning: "Removing or renaming a group or clone also removes its bans and its maintenance setting. The member resources keep running, but those settings no longer apply to them.",
	Remedy:  "Apply the settings again to the new group or clone.",
	Judge: func(c *guard.Case) {
		for _, m := range c.Plan.Ends {
			if m.ID != "target-role-"+m.Object && removes(c, "group", "clone") && !removes(c, "resource") {
				c.Report(m.Object, m.Node, "the settings of %s are removed, and no longer apply to its members, which keep running", m.Object)
			}
		}
	},
}

// StopPostponed finds a configuration that does nothing now, and stops something later.
var StopPostponed = guard.Rule{
	Code: "stop-postponed", Level: finding.Ask, On: guard.Apply, Lists: guard.NoList,
	Meaning: "The change requires a resource to stop, but the stop is currently blocked. The resource will stop as soon as the block is resolved, without further confirmation.",
	Remedy:  "Postpone the change until the stop is no longer blocked.",
	Judge: func(c *guard.Case) {
		for _, b := range c.Plan.Blocked {
			if b.Task == policy.TaskStop && len(c.Plan.Actions) == 0 {
				c.Report(state.BaseName(b.Resource), b.Node, "the stop of %s is currently blocked, and will run as soon as possible, without further confirmation", b.Resource)
			}
		}
	},
}

// removes reports whether a change removes a block of one of some kinds.
func removes(c *guard.Case, kinds ...string) bool {
	return slices.ContainsFunc(c.Plan.Changes, func(x config.Change) bool { return x.Sign == config.Removed && slices.Contains(kinds, x.Kind) })
}
