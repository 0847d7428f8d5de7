package postgres

import (
	"context"
	"fmt"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Metadata describes the parameters.
func (a *Agent) Metadata(_ context.Context, spec agents.Spec) (*agents.Metadata, error) {
	if spec.Type != "postgres" {
		return nil, fmt.Errorf("metadata of %s: this is the agent holdfast:postgres", spec)
	}
	return &agents.Metadata{
		Name: "postgres", Version: "1",
		Short: "a PostgreSQL primary with streaming replicas",
		Long: "Runs PostgreSQL " + versions.Oldest + " to " + versions.Newest + " on each node of a promotable clone: one primary, the others replicas that follow it. Replicas reach the primary at the address of its node. " +
			"A primary that comes back after a failover is rewound or copied, as return says.",
		Parameters: []agents.Parameter{
			{Name: "data", Type: "string", Required: true, Unique: true, Short: "the data folder; an empty one is filled with a copy of the primary's"},
			{Name: "replication", Type: "select", Options: []string{Sync, Async, Strict}, Default: Sync, Reloadable: true, Short: "sync: commits wait for the next primary, unless no replica runs; strict: without a replica commits wait too; async: commits wait for nobody"},
			{Name: "max-lag", Type: "string", Default: "16MB", Reloadable: true, Short: "with async: a replica that is further behind does not become primary"},
			{Name: "return", Type: "select", Options: []string{Rewind, Copy, Manual}, Default: Rewind, Reloadable: true, Short: "what to do with data that has diverged from the primary's: rewind it, copy it anew where it can not be rewound, or ask a person"},
			{Name: "first", Type: "string", Reloadable: true, Short: "the node whose data counts when the cluster has never had a primary, and the nodes have different data"},
			{Name: "patience", Type: "time", Default: "3s", Reloadable: true, Short: "how long a replica may be silent before commits stop waiting for it"},
			{Name: "replication-user", Type: "string", Default: "replicator", Short: "the role by which replicas log in at the primary"},
			{Name: "replication-password", Type: "string", Secret: true, Short: "its password"},
			{Name: "make-replication-user", Type: "boolean", Default: "false", Reloadable: true, Short: "the first primary makes that login, unless it has one of the name"},
			{Name: "port", Type: "integer", Short: "where the servers listen, the same on all nodes; default: what the configuration says"},
			{Name: "user", Type: "string", Default: "postgres", Short: "the system's user who owns the data, and the superuser of that name in the database"},
			{Name: "config", Type: "string", Short: "postgresql.conf; default: Debian's for this data folder, else the one in it"},
			{Name: "bin", Type: "string", Short: "the folder of PostgreSQL's programs; default: that of the data's version"},
			{Name: "log", Type: "string", Short: "where the server writes what it says before its own logging begins"},
			{Name: replicated.AllowUntested, Type: "boolean", Default: "false", Reloadable: true, Short: "start a version that is newer than the tested ones"},
		},
		Actions: replicated.Actions(),
	}, nil
}
