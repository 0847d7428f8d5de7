package keys

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// importedTree is the result of "zk import".
type importedTree struct {
	Znodes    int `json:"znodes"`
	Ephemeral int `json:"ephemeral"` // znodes that stayed behind

	LeftBehind transfer.Omissions `json:"left-behind,omitempty"`
}

func newZKImport(app *console.App) *cobra.Command {
	var from source
	var logins []string
	var sasl string
	cmd := &cobra.Command{
		Use:   "import HOST:PORT[/PATH]",
		Short: "Import the znodes from a running ZooKeeper ensemble",
		Long: `Copy the tree of a running ZooKeeper with data, ACLs, stats and sequence counters; with a
path, copy only that subtree. Stop the applications first: everything is read twice, and any
difference aborts the import. Ephemeral znodes and ZooKeeper's internal znodes are skipped. The
protocol does not identify container and TTL znodes, so they become persistent.

The import is atomic. The destination tree must have no sessions, and none can be opened during
the import. It must also be empty, unless -F is given to replace its contents.
New zxids are higher than those of all copied znodes.`,
		Example:           "  crm zk import 10.0.0.21:2181\n  crm zk import zk1:2181,zk2:2181/clickhouse --auth admin:secret",
		Args:              console.Takes(1, 1, "the address of a ZooKeeper server"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, mode := cmd.Context(), kv.Add
			if app.Force {
				mode = kv.Overwrite
			}
			servers, path, _ := strings.Cut(args[0], "/")
			top := pathOf([]string{"/" + path})
			if servers == "" || !znode.ValidPath(top) || znode.IsReserved(top) {
				return exit.Errorf(exit.Usage, "write the address as a connect string: HOST:PORT, or several separated by commas, optionally followed by /PATH")
			}
			conn, err := from.openZooKeeper(ctx, strings.Split(servers, ","), logins, sasl)
			if err != nil {
				return err
			}
			defer conn.Close()
			defer context.AfterFunc(ctx, conn.Close)()
			tree, err := fetchTree(ctx, app, conn, top)
			if err != nil {
				return err
			}
			done, err := load(ctx, app, tree, mode)
			if e, ok := errors.AsType[*api.Error](err); ok && e.Kind == api.Exists {
				return exit.Refuse(exit.Exists, clicodes.OverwritesKeys, "%w; nothing was imported; use -F to replace all existing znodes", e)
			} else if err != nil {
				return err
			}
			return app.Show(importedTree{done.Znodes, tree.Leased, tree.Omitted}, func() string {
				return fmt.Sprintf("imported %s; containers and TTL znodes among them are now persistent\n", plain.Count(done.Znodes, "znode"))
			})
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&logins, "auth", nil, "digest credentials, as USER:PASSWORD or an @FILE that contains them; may be repeated")
	f.StringVar(&sasl, "sasl", "", "SASL (DIGEST-MD5) credentials, as USER:PASSWORD or an @FILE that contains them")
	f.StringVar(&from.authority, "cacert", "", "use TLS, and verify the server with the CA in this file")
	f.StringVar(&from.certificate, "cert", "", "use TLS, and authenticate with the client certificate in this file")
	f.StringVar(&from.key, "key", "", "the private key of the client certificate, if it is in a separate file")
	return cmd
}

// fetchTree makes the first reading, and words the errors of both.
func fetchTree(ctx context.Context, a *console.App, conn *zk.Conn, top string) (*transfer.Stream, error) {
	if found, _, err := conn.Exists(top); err == nil && !found {
		return nil, exit.Errorf(exit.NoSuchObject, "the source ZooKeeper has no znode %.60q", top)
	}
	var read atomic.Int64
	defer console.Meanwhile(ctx, progressEvery, func(context.Context) { a.Note("%d znodes read", read.Load()) })()
	tree, err := transfer.FetchTree(conn, top, func(n int) { read.Store(int64(n)) })
	each := tree.Each
	tree.Each = func(take func(kv.Saved) error) error { return zooKeeperError(ctx, each(take)) }
	return tree, zooKeeperError(ctx, err)
}

func zooKeeperError(ctx context.Context, err error) error {
	switch {
	case err == nil:
	case ctx.Err() != nil:
		return errors.New("interrupted")
	case errors.Is(err, transfer.ErrChanged):
		return exit.Errorf(exit.Stale, "%w: stop the ZooKeeper clients, wait for their sessions to expire, and try again", err)
	case errors.Is(err, transfer.ErrUnreadable):
		return exit.Errorf(exit.NoPermission, "%w: log in with --auth or --sasl as a user with read and admin permissions", err)
	case errors.Is(err, transfer.ErrUnfit):
		return exit.Errorf(exit.Data, "%w", err)
	case errors.Is(err, zk.ErrConnectionClosed), errors.Is(err, zk.ErrNoServer), errors.Is(err, zk.ErrSessionExpired):
		return exit.Errorf(exit.Unavailable, "the connection to ZooKeeper is lost")
	}
	return err
}

// openZooKeeper returns once there is a session.
func (s source) openZooKeeper(ctx context.Context, servers, logins []string, sasl string) (*zk.Conn, error) {
	credentials, err := readZKLogin(sasl)
	if err != nil {
		return nil, err
	}
	user, password, useSASL := strings.Cut(credentials, ":")
	if sasl != "" && !useSASL {
		return nil, exit.Errorf(exit.Usage, "write the credentials of --sasl as USER:PASSWORD")
	}
	dial := (&net.Dialer{}).DialContext
	if s.authority != "" || s.certificate != "" || s.key != "" {
		config, err := s.tls()
		if err != nil {
			return nil, err
		}
		dial = (&tls.Dialer{Config: config}).DialContext
	}
	why := errors.New("the server did not accept a session; check that it is a ZooKeeper with quorum, and whether it requires TLS or SASL")
	var failure atomic.Pointer[error]
	failure.Store(&why)
	conn, _, err := zk.Connect(servers, sourceTimeout, zk.WithLogger(log.New(io.Discard, "", 0)), zk.WithHostProvider(&byName{}),
		zk.WithDialer(func(network, address string, _ time.Duration) (net.Conn, error) {
			wait, cancel := context.WithTimeout(ctx, sourceTimeout/3)
			defer cancel()
			c, err := dial(wait, network, address)
			if err != nil {
				failure.Store(&err)
			} else if useSASL {
				c = &transfer.SASLConn{Conn: c, User: user, Password: password, Failed: func(err error) { failure.Store(&err) }}
			}
			return c, err
		}))
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "%w", err)
	}
	wait, cancel := context.WithTimeout(ctx, sourceTimeout/3)
	defer cancel()
	stop := context.AfterFunc(wait, conn.Close)
	if _, err := conn.Sync(znode.Root); !stop() || err != nil {
		conn.Close()
		if errors.Is(*failure.Load(), transfer.ErrSASLRefused) {
			return nil, exit.Errorf(exit.NoPermission, "%w", transfer.ErrSASLRefused)
		}
		return nil, exit.Errorf(exit.Unavailable, "ZooKeeper does not answer: %w", *failure.Load())
	}
	for _, login := range logins {
		if err := logIn(conn, login); err != nil {
			conn.Close()
			return nil, err
		}
	}
	return conn, nil
}

// readZKLogin replaces @FILE by the contents of the file.
func readZKLogin(login string) (string, error) {
	if file, ok := strings.CutPrefix(login, "@"); ok {
		text, err := console.ReadFile(file)
		if err != nil {
			return "", err
		}
		login = strings.TrimRight(string(console.AsWritten(text)), "\r\n")
	}
	return login, nil
}

func logIn(conn *zk.Conn, login string) error {
	login, err := readZKLogin(login)
	if err != nil {
		return err
	}
	if err := conn.AddAuth(znode.ByPassword, []byte(login)); err != nil {
		return exit.Errorf(exit.NoPermission, "ZooKeeper refuses the login: %w", err)
	}
	return nil
}

// byName tries the servers in turn. The library's own way resolves their names first, which certificates would not match.
type byName struct {
	servers []string
	tried   int // since the last connection
}

func (b *byName) Init(servers []string) error {
	b.servers = servers
	return nil
}

func (b *byName) Len() int { return len(b.servers) }

func (b *byName) Next() (server string, allTried bool) {
	b.tried++
	return b.servers[b.tried%len(b.servers)], b.tried > len(b.servers)
}

func (b *byName) Connected() { b.tried = 0 }
