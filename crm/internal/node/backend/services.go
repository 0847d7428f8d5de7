package backend

import (
	"context"
	"net"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
	"github.com/holdfast-ha/holdfast/crm/internal/node/readdress"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkserve"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/tcpreset"
)

// Services are the features that a daemon offers in addition to [Extended].
// A field is nil if the backend does not have the feature.
type Services struct {
	Store       *replica.Service
	Etcd        Etcd
	ZooKeeper   ZooKeeper
	Locks       Locks
	Files       Files
	Jobs        Jobs
	Rolls       Rolls
	Metrics     Figures
	Telemetry   Telemetry
	Replication Replication
	Databases   Databases
	Sites       Sites
	Members     Members
	Addresses   *readdress.Service
	Outlooks    Outlooks
	Clients     Clients
	Reports     Reports
	Audit       Audit
	Credentials Credentials
}

// Provider is a backend that lists its services, so that the compiler checks their signatures.
type Provider interface {
	Services() Services
}

// Etcd is this node's server for etcd clients.
type Etcd interface {
	// EtcdUsage returns the largest holders of connections and buffers.
	EtcdUsage() (loopback, network, buffers share.Usage)
}

// ZooKeeper is this node's server for ZooKeeper clients.
type ZooKeeper interface {
	// ZooKeeper returns the statistics of the connected clients.
	ZooKeeper() zkserve.Stats
}

// Files manages the files and secrets of the members.
type Files interface {
	// Deliver sends a request to a member, which may be this node.
	Deliver(ctx context.Context, node string, req apitypes.DeliveryRequest) (*apitypes.DeliveryAnswer, error)
}

// Jobs reads the output of job attempts.
type Jobs interface {
	// RunOutput asks a member, which may be this node, for the output starting at offset.
	RunOutput(ctx context.Context, node, job string, token uint64, offset int64) (*apitypes.RunOutput, error)
}

// Rolls reads the output of a roll's commands.
type Rolls interface {
	// RollOutput asks a member, which may be this node, for the output starting at offset.
	RollOutput(ctx context.Context, node string, token uint64, offset int64) (*apitypes.RunOutput, error)
}

// Telemetry holds this node's Prometheus counters and histograms.
type Telemetry interface {
	// Scrape returns them in the text format. The text is usable even if there is an error.
	Scrape(*apitypes.Status) ([]byte, error)
}

// Replication reports the lag of database replicas.
type Replication interface {
	// Lags returns the latest measurement by the primary on a node. It never blocks.
	Lags(resource, primary string) apitypes.Lags
}

// Databases reads the data of built-in databases.
type Databases interface {
	// ReadDatabase asks a member, which may be this node.
	ReadDatabase(ctx context.Context, node, resource string, req apitypes.ReadingRequest) (*datagate.Reading, error)
	// Covers reports whether reading a of a database includes every write of reading b.
	Covers(resource string, a, b datagate.Reading) bool
}

// Clients keeps the connections to other nodes' virtual addresses.
type Clients interface {
	LearnClients(node string, report tcpreset.Report)
}

// Members connects to the API of other members.
type Members interface {
	// DialMember opens a new connection to a member.
	DialMember(ctx context.Context, node string) (net.Conn, error)
}

// Reports collects support reports.
type Reports interface {
	// Report asks a member, which may be this node, for its report.
	Report(ctx context.Context, node string, p nodelog.Period) (*apitypes.NodeReport, error)
}

// Audit locates the records of refused requests.
type Audit interface {
	// RefusalsFile returns the path of this node's record.
	RefusalsFile() string
	// Refusals asks another member for its record.
	Refusals(ctx context.Context, node string) ([]apitypes.Refusal, error)
}

// Credentials issues links, tokens and certificates for HTTPS.
type Credentials interface {
	// Issuer fails if this node does not serve HTTPS.
	Issuer() (apitypes.Issuer, error)
}

// LagsOf returns what a backend has lately heard of a database's replicas from the primary on a node. It never waits.
func LagsOf(b Backend, resource, primary string) apitypes.Lags {
	if replication := ServicesOf(b).Replication; replication != nil {
		return replication.Lags(resource, primary)
	}
	return nil
}

// Deliver asks a member, which may be this node, about its files and secrets.
func Deliver(ctx context.Context, b Backend, node string, req apitypes.DeliveryRequest) (*apitypes.DeliveryAnswer, error) {
	files := ServicesOf(b).Files
	if files == nil {
		return nil, apitypes.Errorf(apitypes.NoSuch, "this daemon does not manage files or secrets")
	}
	return files.Deliver(ctx, node, req)
}
