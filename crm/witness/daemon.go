package witness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/membership/wire"
)

// Config is what the daemon needs to know of its machine.
type Config struct {
	// StateDir has one folder for each cluster. It outlives a reboot.
	StateDir string
	// RunDir holds the socket and marks. It must not outlive a reboot.
	RunDir string
	// Socket is the control socket; default RunDir/witness.sock.
	Socket string
	// Version of the binary.
	Version string
	Logger  hclog.Logger
}

// DefaultConfig is the layout of an installed system.
func DefaultConfig() Config {
	return Config{StateDir: "/var/lib/holdfast-witness", RunDir: "/run/holdfast-witness", Version: "devel", Logger: hclog.NewNullLogger()}
}

// SocketPath is the control socket.
func (c Config) SocketPath() string { return cmp.Or(c.Socket, filepath.Join(c.RunDir, "witness.sock")) }

// joining begins the name of a folder whose cluster has not answered yet.
const joining = "joining-"

// leaveLimit is how long a cluster has to let its witness go.
const leaveLimit = 10 * time.Second

// Daemon is a witness at work.
type Daemon struct {
	cfg  Config
	log  hclog.Logger
	mux  *wire.Mux
	life context.Context // of all cluster members
	work sync.WaitGroup

	join     sync.Mutex // one at a time
	mu       sync.Mutex
	clusters map[string]*clusterMember // by cluster id
}

var _ api.WitnessBackend = (*Daemon)(nil)

// Run serves the clusters that StateDir knows until ctx ends. ready is called when
// it listens to commands.
func Run(ctx context.Context, cfg Config, ready func()) error {
	for _, dir := range []string{cfg.StateDir, cfg.RunDir} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf("witness: %w", err)
		}
	}
	host, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("witness: cannot get the host name: %w", err)
	}
	life, end := context.WithCancel(ctx)
	d := &Daemon{cfg: cfg, log: cfg.Logger, mux: wire.NewMux(cfg.Logger.Named("wire")), life: life, clusters: map[string]*clusterMember{}}
	defer d.work.Wait()
	defer end()
	socket, err := listen(ctx, cfg.SocketPath())
	if err != nil {
		return err
	}
	server := api.NewWitnessServer(host, d, cfg.Logger.Named("api"))
	d.work.Go(func() {
		if err := server.Serve(socket); err != nil {
			d.log.Error("the witness no longer accepts commands", "error", err)
		}
	})
	defer func() {
		wait, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = server.Shutdown(wait) // what does not end by then is cut
	}()
	if err := d.openAll(); err != nil {
		return err
	}
	ready()
	daemon.Notify(ctx, d.log, d.summary, d.turns)
	return nil
}

// listen opens the control socket. It fails if another daemon answers there.
func listen(ctx context.Context, path string) (net.Listener, error) {
	if c, err := (&net.Dialer{}).DialContext(ctx, "unix", path); err == nil {
		c.Close()
		return nil, fmt.Errorf("witness: another instance is already running at %s", path)
	}
	l, err := api.ListenLocal(path)
	if err != nil {
		return nil, fmt.Errorf("witness: %w", err)
	}
	return l, nil
}

// openAll opens each cluster that has files. One that cannot be read does not keep the
// others from voting.
func (d *Daemon) openAll() error {
	entries, err := os.ReadDir(d.cfg.StateDir)
	if err != nil {
		return fmt.Errorf("witness: %w", err)
	}
	for _, e := range entries {
		if !e.IsDir() || strings.HasPrefix(e.Name(), joining) {
			continue
		}
		dir := filepath.Join(d.cfg.StateDir, e.Name())
		id, err := identity.Load(dir)
		if err != nil {
			d.log.Error("cannot read a cluster's files, so that cluster has no witness now", "directory", dir, "error", err)
			continue
		}
		d.open(id, dir)
	}
	return nil
}

func (d *Daemon) open(id *identity.Identity, dir string) *clusterMember {
	ctx, leave := context.WithCancel(d.life)
	s := &clusterMember{
		id: id, dir: dir, runDir: filepath.Join(d.cfg.RunDir, id.ClusterID()), mux: d.mux, leave: leave, begun: make(chan struct{}), ended: make(chan struct{}),
		log: d.log.With("of", id.ClusterName()),
	}
	d.mu.Lock()
	d.clusters[id.ClusterID()] = s
	d.mu.Unlock()
	d.work.Go(func() {
		defer close(s.ended)
		if err := s.run(ctx); errors.Is(err, core.ErrRemoved) {
			d.forget(s)
		}
	})
	return s
}

// forget removes a cluster and its files.
func (d *Daemon) forget(s *clusterMember) {
	d.mu.Lock()
	if d.clusters[s.id.ClusterID()] == s {
		delete(d.clusters, s.id.ClusterID())
	}
	d.mu.Unlock()
	if err := errors.Join(os.RemoveAll(s.dir), os.RemoveAll(s.runDir)); err != nil {
		s.log.Error("cannot remove the files of a cluster that this witness has left", "error", err)
	}
	s.log.Info("this machine is no longer a witness of the cluster", "id", s.id.ClusterID())
}

func (d *Daemon) all() []*clusterMember {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.SortedFunc(maps.Values(d.clusters), func(a, b *clusterMember) int {
		return cmp.Or(cmp.Compare(a.id.ClusterName(), b.id.ClusterName()), cmp.Compare(a.id.ClusterID(), b.id.ClusterID()))
	})
}

// Votes are the clusters, by name.
func (d *Daemon) Votes() []api.Vote {
	out := []api.Vote{}
	for _, s := range d.all() {
		out = append(out, s.vote())
	}
	return out
}

// Join makes this machine a witness of one more cluster. After an error it may be
// called again with the same token.
func (d *Daemon) Join(ctx context.Context, req api.WitnessJoin) (*api.Vote, error) {
	token, err := identity.ParseToken(req.Token)
	if err != nil {
		return nil, &api.Error{Kind: api.BadRequest, Message: err.Error()}
	}
	d.join.Lock()
	defer d.join.Unlock()
	// Only the cluster's answer says its id, so the files begin under the token's.
	place := daemon.Place{
		StateDir: filepath.Join(d.cfg.StateDir, joining+token.ID), Node: req.Name, Addresses: req.Addresses, Version: d.cfg.Version, Witness: true,
	}
	id, err := identity.Load(place.StateDir) // from a call that was cut off after the answer
	if errors.Is(err, identity.ErrNone) {
		id, err = daemon.JoinCluster(ctx, place, token)
	}
	if err != nil {
		return nil, d.refused(place, err)
	}
	dir := filepath.Join(d.cfg.StateDir, id.ClusterID())
	d.end(id.ClusterID()) // the cluster took a new witness, so it has removed the old one
	if err := errors.Join(os.RemoveAll(dir), os.Rename(place.StateDir, dir), durable.SyncName(dir)); err != nil {
		return nil, fmt.Errorf("witness: %w", err)
	}
	s := d.open(id, dir)
	s.log.Info("this machine is now a witness", "id", id.ClusterID(), "name", id.Node())
	select {
	case <-s.begun:
	case <-s.ended:
	}
	return new(s.vote()), nil
}

// refused gives up the files of a join that the cluster has said no to.
func (d *Daemon) refused(place daemon.Place, err error) error {
	no, ok := errors.AsType[*identity.Refusal](err)
	if !ok || no.Code == identity.Unavailable {
		return &api.Error{Kind: api.Unavailable, Message: err.Error()}
	}
	kind := api.NotApplicable
	switch no.Code {
	case identity.NameTaken, identity.AddressTaken, identity.WitnessTaken:
		kind = api.Exists
	case identity.WrongToken, identity.TokenUsed, identity.TokenExpired:
		kind = api.Privilege
	}
	return &api.Error{Kind: kind, Message: errors.Join(err, os.RemoveAll(place.StateDir)).Error()}
}

// end stops a member without telling its cluster.
func (d *Daemon) end(id string) {
	d.mu.Lock()
	s := d.clusters[id]
	delete(d.clusters, id)
	d.mu.Unlock()
	if s != nil {
		s.leave()
		<-s.ended
	}
}

// Leave takes this witness out of a cluster.
func (d *Daemon) Leave(ctx context.Context, id string, force bool) error {
	d.mu.Lock()
	s := d.clusters[id]
	d.mu.Unlock()
	if s == nil {
		return &api.Error{Kind: api.NoSuch, Message: "this machine is not a witness of cluster " + id}
	}
	ctx, cancel := context.WithTimeout(ctx, leaveLimit)
	defer cancel()
	m, err := s.get()
	switch {
	case m != nil && m.View().Quorum:
		err = m.Leave(ctx)
	case err == nil:
		err = core.ErrNoQuorum
	}
	switch {
	case err == nil:
		<-s.ended
		return nil
	case !force:
		return &api.Error{Kind: api.Unsafe, Message: fmt.Sprintf(
			"cluster %s did not release its witness: %v; if the cluster no longer exists, or has already removed this witness, use --force", s.id.ClusterName(), err)}
	}
	d.end(id)
	d.forget(s)
	return nil
}
