package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A request for what is so already gets no entry in the log, and so no version and no line in the
// audit.
//
// Invariant: "nothing changes" is said only of a state that has everything that was acknowledged
// before the request came. A node that lags would otherwise drop a request that undoes somebody
// else's, and one without quorum would acknowledge what the cluster does not do.

// catchUp waits until this node has all that was acknowledged anywhere.
func (s *Server) catchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	return s.backend.Sync(ctx)
}

// ifUnchanged returns the answer to a command that would change nothing, and nil otherwise.
func (s *Server) ifUnchanged(ctx context.Context, cmd state.Command, object, text string) (*apitypes.Change, error) {
	if !mayBeSo(cmd) {
		return nil, nil
	}
	if err := s.catchUp(ctx); err != nil {
		return nil, err
	}
	st, now := s.backend.State(), time.Now()
	if !changesNothing(st, cmd, now) {
		return nil, nil
	}
	c := &apitypes.Change{Index: st.Index, Version: st.Config.Version, Object: object, Text: unchangedText(st, cmd, text)}
	if d := cmd.SetDraft; d != nil {
		c.Index = st.Drafts[d.Name].Revision
		return c, nil
	}
	if cmd.SetConfig != nil || cmd.RestoreBackup != nil {
		cmd = state.Command{SetCluster: &state.SetCluster{}} // with its old base it can not be imagined
	}
	s.before.putUnchanged(st.Index, object, s.present(cmd, now))
	return c, nil
}

// mayBeSo says whether a command asks for a state, rather than for an act such as a restart.
func mayBeSo(c state.Command) bool {
	return c.SetConfig != nil || c.RestoreBackup != nil || c.SetDraft != nil || c.SetNode != nil || c.SetCluster != nil || c.SetResource != nil ||
		c.SetAttribute != nil || c.SetServer != nil || c.AddRule != nil || c.StartMove != nil || c.ForgetFencings != nil ||
		c.Cleanup != nil && !c.Cleanup.Forget
}

// changesNothing says whether a command would leave a state as it is, but for authors and times.
func changesNothing(st *state.State, c state.Command, now time.Time) bool {
	switch {
	case !mayBeSo(c):
		return false
	case c.SetConfig != nil:
		return inForce(st, c.SetConfig)
	case c.SetDraft != nil:
		d := c.SetDraft
		is, exists := st.Drafts[d.Name]
		return exists && d.Seen != 0 && !d.Delete && slices.Equal(is.Base, d.Base) && slices.Equal(is.Documents, d.Documents)
	case c.AddRule != nil: // a rule with a lifetime gets a later end each time
		r := c.AddRule
		return r.Expires == 0 && slices.ContainsFunc(st.Settings.Rules, func(is state.ManualRule) bool {
			return is.ID == r.ID && is.Resource == r.Resource && is.Node == r.Node && is.Score == r.Score && is.Expires == 0
		})
	case c.StartMove != nil:
		is := st.Settings.Moves[c.StartMove.Resource]
		return is.Node == c.StartMove.Node && !is.Returns && is.Until > now.Unix()
	case c.SetServer != nil:
		return serverIsSo(st.Settings.Servers[c.SetServer.Resource][c.SetServer.Server], c.SetServer)
	case c.RestoreBackup != nil && !inForce(st, &c.RestoreBackup.Config):
		return false
	}
	after, err := lookup.Imagine(st, c, now)
	return err == nil && sameSettings(st, after) && (c.Cleanup == nil || sameFailures(st, after))
}

// inForce says whether a configuration is the one in force. The same text may mean more after an
// upgrade, so its decoded form counts too. Base and comment do not count.
func inForce(st *state.State, c *state.SetConfig) bool {
	byName := func(docs []state.Document) []state.Document {
		return slices.SortedStableFunc(slices.Values(docs), func(a, b state.Document) int { return strings.Compare(a.Name, b.Name) })
	}
	is := &st.Config
	return slices.Equal(byName(is.Documents), byName(c.Documents)) && (is.Version == 0 || sameJSON(is.Policy, c.Policy) && sameJSON(is.Cluster, c.Cluster))
}

// sameJSON compares values as the log carries them, where nil and empty are the same.
func sameJSON(a, b any) bool {
	first, errFirst := json.Marshal(a)
	second, errSecond := json.Marshal(b)
	return errFirst == nil && errSecond == nil && bytes.Equal(first, second)
}

func serverIsSo(is state.ServerSetting, c *state.SetServer) bool {
	return (c.Drain == nil || c.Drain.On == is.Drain.On && c.Drain.Until == is.Drain.Until) &&
		(c.Weight == nil || c.Weight.On == is.Weight.On && c.Weight.Value == is.Weight.Value)
}

func sameSettings(a, b *state.State) bool {
	sameNode := func(x, y *state.Node) bool {
		return x == y || maps.Equal(x.Attributes, y.Attributes) && maps.Equal(x.Lasting, y.Lasting) && maps.Equal(x.Provides, y.Provides)
	}
	return sameJSON(a.Settings, b.Settings) && maps.Equal(a.Attributes, b.Attributes) && sameJSON(a.Needs, b.Needs) &&
		len(a.FenceLog) == len(b.FenceLog) && maps.EqualFunc(a.Nodes, b.Nodes, sameNode)
}

// sameFailures says whether a cleanup has found nothing. Each history that it changes is replaced.
func sameFailures(a, b *state.State) bool {
	sameNode := func(x, y *state.Node) bool {
		return maps.Equal(x.History, y.History) && maps.Equal(x.Failures, y.Failures) && maps.Equal(x.Flaps, y.Flaps)
	}
	return sameJSON(a.FencedFor, b.FencedFor) && maps.EqualFunc(a.Nodes, b.Nodes, sameNode)
}

// unchangedText is the sentence for a command that changes nothing. text is that of a change.
func unchangedText(st *state.State, c state.Command, text string) string {
	const nothing = ": nothing changes"
	switch {
	case c.SetConfig != nil:
		return "the configuration is in force already" + nothing
	case c.RestoreBackup != nil:
		return "all is as in " + c.RestoreBackup.Source + nothing
	case c.SetDraft != nil:
		return "the draft " + c.SetDraft.Name + " has this text already" + nothing
	case c.Cleanup != nil:
		return "no failures of " + cmp.Or(c.Cleanup.Resource, "any resource") + " on " + cmp.Or(c.Cleanup.Node, "any node") + " are left to be forgotten" + nothing
	case c.ForgetFencings != nil:
		return "no failed fencings of " + cmp.Or(c.ForgetFencings.Target, "any node") + " are left to be forgotten" + nothing
	case c.SetNode != nil && !strings.Contains(text, " goes to "):
		return text // see leaves
	case c.SetCluster != nil && policy.IsTrue(state.Option(st.Config.Policy, "maintenance-mode")) && !*c.SetCluster.Maintenance:
		return "no command has put the cluster into maintenance, the configuration keeps it there" + nothing
	case strings.HasSuffix(text, " leaves maintenance"):
		return "no command keeps " + strings.TrimSuffix(text, " leaves maintenance") + " in maintenance" + nothing
	case strings.HasSuffix(text, " goes to standby"), strings.HasSuffix(text, " goes to maintenance"):
		return strings.ReplaceAll(text, " goes to ", " is in ") + " already" + nothing
	}
	return text + ", as before" + nothing
}
