package mariadb

import (
	"context"
	"fmt"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// knownDatabase is the cluster's attribute which says that a database has had a primary here.
func knownDatabase(system string) string { return "mariadb-system-" + system }

// instance is this node's part of the database.
func (a *Agent) instance(op operation) replicated.Instance {
	return replicated.Instance{
		Cluster: a.cfg.Cluster, Node: op.Node, Name: op.s.name, Resource: op.Resource, Flaws: &op.hold.view.Flaws,
		Data: op.s.data, First: op.s.first, Log: op.log, HasData: hasData, Known: knownDatabase,
		Primary: func() (string, error) {
			rec, err := a.record(op.s)
			return rec.Primary, err
		},
	}
}

// tellData lets the other nodes know whether this one has data, unless it is not known where that would be.
func (a *Agent) tellData(ctx context.Context, op operation) {
	if op.s.unlocated == "" {
		a.instance(op).TellData(ctx)
	}
}

// markMember notes in the data folder that it holds the record's database, if it does. A failure,
// as on a full disk, only keeps the folder from being replaced.
func (a *Agent) markMember(ctx context.Context, op operation, c session) {
	rec, err := a.record(op.s)
	if err != nil || rec.System == "" || !hasData(op.s.data) || replicated.MemberOf(op.s.data) == rec.System {
		return
	}
	if id, err := c.system(ctx); err != nil || id != rec.System {
		return
	}
	if err := replicated.MarkMember(op.s.data, rec.System, op.s.user); err != nil {
		op.log.Debug("cannot mark the data as replicated", "error", err)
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
	case restored(op.s):
		return op.s.data + " holds a restored backup, so it was not overwritten: to replace it with a copy of the primary, " + a.instance(op).HowToCopy()
	}
	return a.instance(op).Irreplaceable(rec.System, rec.Primary)
}

// foreign reports whether the server holds another database than the record's, and then takes it out of service.
func (a *Agent) foreign(ctx context.Context, op operation, c session, rec Record, tell func(string, ...any)) (bool, error) {
	if id, err := c.system(ctx); err != nil || id == rec.System {
		return false, err
	}
	err := a.tell(ctx, op, false)
	op.hold.view.stray(fmt.Sprintf("%s holds a different database from %s: to replace it with a copy, %s", op.s.data, rec.Primary, a.instance(op).HowToCopy()), true)
	tell("%s", op.hold.view.astray())
	return true, err
}
