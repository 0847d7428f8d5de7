package mariadb

import (
	"context"
	"fmt"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Metadata describes the parameters.
func (a *Agent) Metadata(_ context.Context, spec agents.Spec) (*agents.Metadata, error) {
	if spec.Type != "mariadb" {
		return nil, fmt.Errorf("metadata of %s: this is the agent holdfast:mariadb", spec)
	}
	return &agents.Metadata{
		Name: "mariadb", Version: "1",
		Short: "a MariaDB primary with replicas",
		Long: "Runs MariaDB " + known.Oldest + " to " + known.Newest + " on each node of a promotable clone: one primary, the others replicas that follow it by GTID and confirm its commits. Replicas reach the primary at the address of its node. " +
			"A primary that comes back after a failover drops what nobody had confirmed, and becomes a replica.",
		Parameters: []agents.Parameter{
			{Name: "data", Type: "string", Unique: true, Short: "the data folder; an empty one is filled with a copy of the primary's; default: that of the server's configuration"},
			{Name: "replication", Type: "select", Options: []string{Sync, Strict}, Default: Sync, Reloadable: true, Short: "sync: without a replica the primary goes on alone; strict: without a replica commits wait"},
			{Name: "return", Type: "select", Options: []string{Manual, Copy}, Default: Manual, Reloadable: true, Short: "what to do with data that can not follow the primary: ask a person, or copy it anew"},
			{Name: "first", Type: "string", Reloadable: true, Short: "the node whose data counts when the cluster has never had a primary, and the nodes have different data"},
			{Name: "patience", Type: "time", Default: "3s", Reloadable: true, Short: "how long commits wait in vain before the primary goes on alone"},
			{Name: "replication-user", Type: "string", Default: "replicator", Short: "the account by which nodes log in at each other's servers"},
			{Name: "replication-password", Type: "string", Secret: true, Short: "its password"},
			{Name: "port", Type: "integer", Default: "3306", Short: "where the servers listen, the same on all nodes"},
			{Name: "socket", Type: "string", Short: "the server's socket on its own node; default: that of its configuration"},
			{Name: "user", Type: "string", Default: "mysql", Short: "the system's user who owns the data"},
			{Name: "config", Type: "string", Short: "the server's own configuration; default: the files and the environment that mariadb.service has"},
			{Name: "bin", Type: "string", Short: "the folder of MariaDB's programs; default: the usual ones"},
			{Name: "log", Type: "string", Short: "where the server writes what it says, unless its configuration names a log; default: NAME.log in /var/log/mysql or /var/log/mariadb, which begins anew at 4 MB"},
			{Name: replicated.AllowUntested, Type: "boolean", Default: "false", Reloadable: true, Short: "also start a series of MariaDB that is newer than " + known.Newest},
		},
		Actions: replicated.Actions(),
	}, nil
}
