package postgres

import (
	"context"
	"fmt"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/pgbackrest"
)

// Metadata describes the parameters.
func (a *Agent) Metadata(_ context.Context, spec agents.Spec) (*agents.Metadata, error) {
	if spec.Type != "postgres" {
		return nil, fmt.Errorf("cannot provide metadata for %s: this agent is holdfast:postgres", spec)
	}
	return &agents.Metadata{
		Name: "postgres", Version: "1",
		Short: "a PostgreSQL primary with streaming replicas",
		Long: "Runs PostgreSQL " + versions.Oldest + " to " + versions.Newest + " on each node of a promotable clone: one primary, the others replicas that follow it. Replicas reach the primary at the address of its node. " +
			"A primary that comes back after a failover is rewound or copied, depending on the parameter return.",
		Parameters: []agents.Parameter{
			{Name: "data", Type: "string", Required: true, Unique: true, Short: "the data directory; if it is empty, the primary's data is copied into it"},
			{Name: "replication", Type: "select", Options: []string{Sync, Async, Strict}, Default: Sync, Reloadable: true, Short: "sync: commits wait for a replica, unless none is running; strict: commits wait even if no replica is running; async: commits never wait"},
			{Name: "synchronous-replicas", Type: "integer", Default: "1", Reloadable: true, Short: "with sync and strict: how many replicas each commit waits for, as long as that many are healthy"},
			{Name: "max-lag", Type: "string", Default: "16MB", Reloadable: true, Short: "with async: the maximum lag at which a replica can still be promoted"},
			{Name: "return", Type: "select", Options: []string{Rewind, Copy, Manual}, Default: Rewind, Reloadable: true, Short: "what to do with data that has diverged from the primary's: rewind it, copy it again if it cannot be rewound, or wait for an operator"},
			{Name: "first", Type: "string", Reloadable: true, Short: "the node to use as the initial primary if the nodes start out with different data"},
			{Name: "never-synchronous", Type: "string", Reloadable: true, Short: "nodes for whose replicas commits never wait; with sync and strict, they are never promoted"},
			{Name: "delayed", Type: "string", Reloadable: true, Short: "nodes whose replicas have recovery_min_apply_delay on purpose; they are never synchronous or promoted, and get no readers"},
			{Name: "patience", Type: "time", Default: "3s", Reloadable: true, Short: "how long a replica may be unresponsive before commits stop waiting for it"},
			{Name: "replication-user", Type: "string", Default: "replicator", Short: "the role that replicas use to log in to the primary"},
			{Name: "replication-password", Type: "string", Secret: true, Short: "the password of the replication user"},
			{Name: "replication-ca", Type: "string", Reloadable: true, Short: "a file with the CA certificates; replication then requires TLS, and a server certificate that names the node's address"},
			{Name: "make-replication-user", Type: "boolean", Default: "false", Reloadable: true, Short: "create the replication user on the first primary, and set its password again after 'crm db promote' or 'crm db restore'"},
			{Name: pgbackrest.Parameter, Type: "string", Reloadable: true, Short: "the pgBackRest stanza from which empty replicas are filled, and which 'crm db restore --time' reads; restore_command must use it too"},
			{Name: "port", Type: "integer", Short: "the TCP port, the same on all nodes; default: taken from the server's configuration"},
			{Name: "user", Type: "string", Default: "postgres", Short: "the system user who owns the data directory; also used as the name of the database superuser"},
			{Name: "config", Type: "string", Short: "the path of postgresql.conf; default: Debian's file for this data directory, otherwise the file in the data directory"},
			{Name: "bin", Type: "string", Short: "the directory of PostgreSQL's programs; default: the one matching the data's version"},
			{Name: "log", Type: "string", Short: "the file that receives the server's output before its own logging starts"},
			{Name: replicated.AllowUntested, Type: "boolean", Default: "false", Reloadable: true, Short: "allow PostgreSQL versions newer than the tested ones"},
		},
		Actions: replicated.Actions(),
	}, nil
}
