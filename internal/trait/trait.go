// Package trait lists the properties of known resource agents in one table, so that other code can test for a
// property instead of an agent's name.
//
// It has no imports, so packages that must not perform I/O can use it.
package trait

// Set is one trait, or several joined with |.
type Set uint

// The traits.
const (
	Address  Set = 1 << iota // puts the floating address in its parameter ip on a node
	Mount                    // mounts device on directory, with fstype and options
	Volume                   // provides a block device from shared storage
	Balancer                 // spreads the connections to its address over servers
	Database                 // replicates from one primary, and sets node attributes that begin with its name
	Process                  // runs the command line in its parameter command
	Unit                     // runs a systemd unit or an init script
	NodeTest                 // only tests its node, and keeps the result in a node attribute

	OneSuccessor    // a Database whose primary chooses the one replica that confirms its commits
	AsksAllReplicas // a Database whose next primary must reach every replica
	Asynchronous    // a Database that confirms writes before a replica has them, unless the client waits
	ServesDemoted   // a Database whose primary goes on answering readers when it is demoted

	ForeignDatabase // replicates too, by an agent of which only the roles and promotion scores are known
	AllPrimaries    // a ForeignDatabase that runs only where it is promoted, and takes writes on all of those nodes
	Mirror          // a ForeignDatabase that is the DRBD resource in its parameter drbd_resource

	Light            // its operations take no process and hardly any processor time, so many may run at once
	ProbeChecksNode  // a probe also finds out whether the node could start the resource
	Interruptible    // a start may be ended at any moment; that of another agent may be in a recovery
	RestartsOnChange // every change of a parameter restarts the resource
	CopiesPrimary    // the start of a replica lasts until it has copied its primary
)

// byAgent is keyed by class and type. An empty type stands for all of the class. The provider does not count.
var byAgent = map[[2]string]Set{
	{"holdfast", "vip"}:            Address | Light | ProbeChecksNode,
	{"ocf", "IPaddr2"}:             Address,
	{"holdfast", "filesystem"}:     Mount,
	{"ocf", "Filesystem"}:          Mount,
	{"holdfast", "virtual_server"}: Balancer | ProbeChecksNode,
	{"holdfast", "postgres"}:       Database | OneSuccessor,
	{"holdfast", "mariadb"}:        Database | AsksAllReplicas | ServesDemoted,
	{"holdfast", "mysql"}:          Database | AsksAllReplicas | ServesDemoted,
	{"holdfast", "redis"}:          Database | AsksAllReplicas | ServesDemoted | Asynchronous,
	{"holdfast", "process"}:        Process | Interruptible | RestartsOnChange,
	{"holdfast", "track"}:          NodeTest,
	{"holdfast", "ping"}:           NodeTest,
	{"holdfast", "systemd"}:        Unit,
	{"systemd", ""}:                Unit | Interruptible,
	{"ocf", "redis"}:               Interruptible | CopiesPrimary | ForeignDatabase,
	{"ocf", "mysql"}:               ForeignDatabase,
	{"ocf", "mariadb"}:             ForeignDatabase,
	{"ocf", "pgsql"}:               ForeignDatabase,
	{"ocf", "galera"}:              ForeignDatabase | AllPrimaries,
	{"ocf", "drbd"}:                ForeignDatabase | Mirror,
	{"ocf", "LVM-activate"}:        Volume,
	{"ocf", "LVM"}:                 Volume,
	{"ocf", "iscsi"}:               Volume,
	{"service", ""}:                Unit,
	{"lsb", ""}:                    Unit,
}

// Has reports whether an agent has one of these traits.
func (s Set) Has(class, typ string) bool {
	return s&(byAgent[[2]string{class, typ}]|byAgent[[2]string{class}]) != 0
}

// Of is Has for the agent of a *policy.Resource, which may be nil.
func (s Set) Of(r interface{ Agent() (class, typ string) }) bool { return s.Has(r.Agent()) }
