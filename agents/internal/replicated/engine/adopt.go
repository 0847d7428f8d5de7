package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Adopter is a [Dialect] that can take over running servers. Its connections implement [Adoptee].
type Adopter interface {
	// Login returns the [Command.Login] of a server that has read the administrator's configuration.
	Login(Settings) map[string]string
}

// Adoptee is a connection to a server that was started outside the cluster.
type Adoptee interface {
	// Process returns the server's process ID, or 0 if the server uses another data directory.
	Process(context.Context, State) int
	// Obstacle returns the reason why the agent could not manage the server, or nil.
	Obstacle(context.Context, State) error
	// Adopt gives the server the settings that [Dialect.Command] would.
	Adopt(context.Context) error
}

// replicaWait is how long an adopted primary waits for its replicas to register. They are disconnected briefly otherwise.
const replicaWait = 2 * time.Second

// foreign is a server that replicates this resource's data outside the cluster.
type foreign struct {
	Conn
	State
	process
}

// findForeign returns nil unless such a server runs here. The caller closes the connection.
// The error says why the server cannot be adopted.
func (i *instance) findForeign(ctx context.Context) (*foreign, error) {
	adopter, can := i.dialect.(Adopter)
	if !can || i.cluster == nil || i.process().Lives() {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*replicated.ReachWithin)
	defer cancel()
	s := i.s
	s.Login = adopter.Login(s)
	c, err := i.dialect.Dial(ctx, s, "")
	if err == ErrPassword {
		return nil, fmt.Errorf("a server on port %s rejects the password: stop that server, or store its password with 'crm secret set'", s.Port)
	} else if err != nil {
		return nil, nil
	}
	f := &foreign{Conn: c, process: process{Data: s.Data, Port: s.Port, Login: s.Login, Password: s.Password, Adopted: true}}
	if f.State, err = c.State(ctx); err == nil {
		f.Stat, err = proc.Read(c.(Adoptee).Process(ctx, f.State))
	}
	if err != nil || f.Source == "" && f.Replicas == 0 {
		c.Close()
		return nil, nil
	}
	if err := cmp.Or(c.(Adoptee).Obstacle(ctx, f.State), i.onePrimary(ctx, s, f.Writable)); err != nil {
		c.Close()
		return nil, fmt.Errorf("the running server cannot be adopted: %w", err)
	}
	return f, nil
}

// onePrimary returns an error unless exactly one node has a writable server, and no record names another node.
func (i *instance) onePrimary(ctx context.Context, s Settings, here bool) error {
	asker := *i
	asker.s.Login = s.Login
	peers, _ := asker.askAll(ctx, i.otherNodes(), nil) // a node need not have a server
	all := append(peers, peer{node: i.Node, State: State{Writable: here}})
	primaries := lists.Map(lists.Filter(all, func(p peer) bool { return p.Writable }), func(p peer) string { return p.node })
	rec, err := i.record()
	switch wanted := cmp.Or(rec.Primary, i.Chosen(s.first)); {
	case len(primaries) == 0:
		return errors.New("no node of the cluster has its primary")
	case len(primaries) > 1:
		return fmt.Errorf("there are primaries on %s", strings.Join(primaries, " and "))
	case wanted != "" && wanted != primaries[0]:
		return fmt.Errorf("the primary is on %s, but the cluster's last or first primary is %s: switch the servers over to that node", primaries[0], wanted)
	}
	return err
}

// adopt takes over a foreign server in its present role, if there is one. A replica keeps its connection, because it
// registers before the primary writes the record.
func (i *instance) adopt(ctx context.Context) error {
	f, _ := i.findForeign(ctx) // the start fails with the reason, and leaves the server running
	if f == nil {
		return nil
	}
	defer f.Close()
	defer i.lock()()
	if err := cmp.Or(f.Conn.(Adoptee).Adopt(ctx), i.register(ctx), os.MkdirAll(i.cfg.RunDir, 0o700)); err != nil {
		return err
	}
	for began := time.Now(); time.Since(began) < 2*replicaWait; {
		rec, _ := i.record() // findForeign has read it
		if f.Writable && (len(i.Runs()) >= f.Replicas || time.Since(began) > replicaWait) || i.Promoted(rec.Primary) {
			break
		}
		if err := sleep.For(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
	i.Log.Info("adopting the running server", "primary", f.Writable)
	if err := i.save(f.process); err != nil || !f.Writable {
		return err
	}
	if err := i.becomePrimary(ctx, record{}, f.State); err != nil {
		return err
	}
	return errors.Join(i.Score(ctx, replicated.PrimaryScore), i.Serves(ctx, true))
}
