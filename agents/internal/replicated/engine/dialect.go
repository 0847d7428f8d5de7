package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Dialect is one database product.
type Dialect interface {
	Product() Product
	// HasData reports whether a directory holds the product's files.
	HasData(dir string) bool
	// Identity describes the files in a directory. Intact reports whether they have since been neither replaced nor rolled back.
	Identity(dir string) string
	Intact(dir, identity string) bool
	// Covers reports whether position a includes every write of position b. Neither is "".
	Covers(a, b string) bool
	// Inspect returns the installed version, or an error if the installation or configuration is unusable.
	Inspect(context.Context, Settings) (version string, err error)
	// Command prepares the launch of a read-only server without a source. An empty directory gets an empty database.
	Command(context.Context, Settings) (Command, error)
	// Dial connects to the server at a node's address, or with "" to the local one.
	Dial(ctx context.Context, s Settings, address string) (Conn, error)
}

// Copier is a [Dialect] whose replicas do not fetch a full copy by themselves.
type Copier interface {
	// Copy replaces the data of a stopped server with that of another server. After an error the old data is intact.
	// keep is the last step of the [replicated.Replace].
	Copy(ctx context.Context, s Settings, address string, keep func() error) error
}

// Transactional is a [Copier] whose positions are sets of transactions. Its connections implement [Log].
// A comma joins two sets. Every dialect is either Transactional or [Forgetful].
type Transactional interface {
	Copier
	// Subtract returns the transactions of a that b lacks, in a canonical form.
	Subtract(a, b string) string
	// From returns the transactions of a set that have an origin.
	From(set, origin string) string
	// WithoutTrials removes the transactions of [Conn.Commit] from a set in canonical form.
	WithoutTrials(set string) string
}

// Log is the local server's log of transactions.
type Log interface {
	// Logged reports whether servers that the agent launched have logged a whole set.
	Logged(ctx context.Context, set string) (bool, error)
	// Harmless reports whether the log shows that a set changes no data.
	Harmless(ctx context.Context, set string) (bool, error)
	// CommitEmpty commits empty transactions with the IDs of a set.
	CommitEmpty(ctx context.Context, set string) error
	// Importing reports whether a client has turned the log off for its session.
	Importing(context.Context) (bool, error)
	// Sample looks for changes that have bypassed the log, on a replica that follows the primary at an address.
	// Differs returns the result, which lasts until the next Follow.
	Sample(ctx context.Context, address, password string) error
	Differs() mysqlconn.Difference
}

// Forgetful is a [Dialect] whose servers forget their position when they restart, and whose replicas fetch a full copy
// by themselves. Its connections implement [Announcer].
type Forgetful interface {
	// Files lists the data files in a directory.
	Files(dir string) []string
	// Progress describes those files by a text that sorts higher after each write. It is "" if the files do not tell.
	Progress(dir string) string
	// DurableAfter is how long a write may be in the files without being on the disk.
	DurableAfter(Settings) time.Duration
	// Describe puts a position or a progress into words.
	Describe(at string) string
	// Reconfigured counts how often clients have changed the configuration of a replica. It is nil for other servers.
	Reconfigured(State) *int
	// OnlyReplicated reports whether a replica's files have grown by exactly the writes that it received between two states.
	OnlyReplicated(before, after State) bool
}

// Announcer sets [State.Progress], which lasts until the server exits.
type Announcer interface {
	Announce(ctx context.Context, progress string) error
}

// Product holds the constants of a [Dialect].
type Product struct {
	// Metadata has the parameters beyond the common ones. Its name is also the default user.
	agents.Metadata
	Versions replicated.Versions
	Unit     program.Unit
	Port     string
	Password string   // the name of that parameter
	Modes    []string // the values of the parameter replication; the first is the default
	// HowToRead tells an operator how to read the files of a [Forgetful] dialect that were kept in a directory.
	HowToRead func(dir, writes string) string
}

// Command launches a server.
type Command struct {
	Args   []string
	Log    string // the file to which the server logs, if that is not its output
	Socket string // becomes [Settings.Socket]

	Login map[string]string // becomes [Settings.Login]
}

// Conn is a connection to a server. Only State, Empty, Detach and Offer are used on other nodes' servers.
type Conn interface {
	Close()
	// Prepare makes the data of a detached server durable, and forgets its source. It runs after a launch, and before a promotion.
	Prepare(context.Context) error
	// Enforce restores the settings on which the agent relies.
	Enforce(ctx context.Context, own State) error
	State(context.Context) (State, error)
	// Empty reports whether the server holds no user data.
	Empty(context.Context) (bool, error)
	// Follow replicates from an address, and admits readers. Writes that were received earlier are kept.
	// The replica must not overwrite its data with that of a later process at the address.
	Follow(ctx context.Context, address, password string) error
	// Detach stops receiving. The server keeps applying the writes that it has received.
	Detach(context.Context) error
	// Offer lets other servers follow a detached replica, until the next Detach.
	Offer(context.Context) error
	// Promote makes a detached replica writable. If the product can, its commits wait for a replica.
	Promote(context.Context) error
	// Demote stops all writes and disconnects the clients. It calls drain while the replicas are still connected.
	Demote(ctx context.Context, drain func()) error
	// TryWrite sends a write that changes nothing. local means that another server would not refuse it.
	TryWrite(context.Context) (local bool, refusal error)
	// Commit sends a write that changes no data through the replication.
	Commit(ctx context.Context, own State) error
	// Wait sets whether commits wait for a replica.
	Wait(ctx context.Context, yes bool) error
	// Lag measures, on a primary, how far a replica is behind.
	Lag(ctx context.Context, replica State) (lag replicated.Lag, known bool)
	SetPassword(ctx context.Context, password string) error
}

// State is a server's report of itself.
type State struct {
	ID       string // must differ between servers
	Origin   string // marks the server's own transactions in a position
	Writable bool
	// Positions; "" is none. The server cannot send the writes up to Purged.
	// On a primary, Received includes the commits that wait for a replica.
	Received, Applied, Purged string

	Source    string // the address from which a replica receives, or tries to
	Linked    bool   // the replica receives and applies
	LinkError string
	Fault     string // why the replica would not apply all writes
	Priority  int    // lower values are promoted first, and 0 never
	Hidden    bool   // clients must not discover the replica
	PausedFor string // the source of a replica that an administrator has stopped

	Users []string // the accounts, if they are not replicated

	Replicas int    // how many are connected to a primary
	Waits    bool   // the primary confirms no write that only it has
	Waiting  bool   // a commit is waiting now
	Acks     string // changes with every acknowledgement

	// Only for a [Forgetful] dialect.
	Progress  string // as the primary's agent has announced it
	Unlocked  bool   // a replica accepts writes from clients
	Rewriting bool   // the data files are being replaced

	Status map[string]string // for the dialect
}

// Scripted is a [Conn] to a server that refuses all commands while a client's script runs.
type Scripted interface {
	// KillScript ends a script, unless the script has written.
	KillScript(context.Context) error
}

// Scheduler is a [Conn] to a server with scheduled events, whose status is not replicated.
type Scheduler interface {
	// RunEvents gives a primary's events the statuses that they had on its predecessor, and returns the present ones.
	// They are "" if there are none, or if they cannot be read. An error may also name an event that does not run.
	RunEvents(ctx context.Context, former string) (statuses string, err error)
}

// OldPassword names the optional parameter with a second password, which [Conn.SetPassword] reads.
const OldPassword = "old-password"

// A [Conn] wraps these errors. They show that the server is alive.
var (
	ErrPassword = errors.New("the password was rejected")
	ErrBusy     = errors.New("the server is busy")
	ErrScript   = fmt.Errorf("%w with a script", ErrBusy)
	ErrCrowded  = fmt.Errorf("%w with too many connections", ErrBusy)
)
