package mariadb

import (
	"context"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// knownDatabase is the cluster's attribute which says that a database has had a primary here.
func knownDatabase(system string) string { return "mariadb-system-" + system }

// tellData lets the others know whether this node has data, for as long as there is no record.
func (a *Agent) tellData(ctx context.Context, op operation) {
	if a.cfg.Cluster == nil {
		return
	}
	if rec, err := a.record(op.s); err != nil || rec.Primary != "" {
		return
	}
	if err := replicated.TellData(ctx, a.cfg.Cluster, op.Node, op.s.name, hasData(op.s.data)); err != nil {
		op.log.Debug("the others do not know whether this node has data", "error", err) // so they wait
	}
}

// notFirst is why this node may not be promoted while there is no record, or "". If the cluster has
// replicated this folder before, the record was deleted or the resource renamed, and the replicas go on.
func (a *Agent) notFirst(op operation) string {
	system := replicated.MemberOf(op.s.data)
	if op.s.first == "" && system != "" && a.cfg.Cluster.Attribute("", knownDatabase(system)) != "" {
		return ""
	}
	return replicated.NotFirst(a.cfg.Cluster, op.Node, op.s.name, op.s.first)
}

// markMember notes in the data folder that it holds the record's database, if it does. A failure,
// as on a full disk, only keeps the folder from being replaced.
func (a *Agent) markMember(ctx context.Context, op operation, c session) {
	rec, err := a.record(op.s)
	if err != nil || rec.System == "" || replicated.MemberOf(op.s.data) == rec.System {
		return
	}
	if id, err := c.system(ctx); err != nil || id != rec.System {
		return
	}
	if err := replicated.MarkMember(op.s.data, rec.System, op.s.user); err != nil {
		op.log.Debug("the data is not marked as replicated", "error", err)
	}
}

// irreplaceable is why this node's data must not be replaced by a copy, or "".
func (a *Agent) irreplaceable(op operation) string {
	rec, err := a.record(op.s)
	switch {
	case err != nil:
		return err.Error()
	case rec.Primary == "":
		return "there is no primary yet"
	}
	return replicated.Irreplaceable(op.s.data, rec.System, rec.Primary)
}
