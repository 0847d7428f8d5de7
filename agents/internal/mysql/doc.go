// Package mysql implements [engine.Dialect] for Oracle MySQL, supplying the product-specific commands of its
// resource agent.
//
// The servers replicate by GTID and semi-synchronously (AFTER_SYNC), without a timeout. A server starts with
// super_read_only and offline_mode, so that clients cannot read transactions that its crash recovery has committed.
// The agent creates its own accounts at every start, outside the binary log, and needs no root password.
//
// The behaviour of MySQL that this package relies on is documented in the MySQL Reference Manual under "Semisynchronous Replication",
// "GTID Format and Storage", "Cloning Remote Data", CHANGE REPLICATION SOURCE TO, init_file and offline_mode.
package mysql
