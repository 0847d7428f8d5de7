package keys

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// imported is the result of "import".
type imported struct {
	kv.Loaded
	SourceRevision int64 `json:"source-revision"`
	Leased         int   `json:"leased"` // keys that stayed behind

	Users       int  `json:"users,omitempty"`
	Roles       int  `json:"roles,omitempty"`
	EnablesAuth bool `json:"enables-auth,omitempty"`

	LeftBehind transfer.Omissions `json:"left-behind,omitempty"`
}

func newImport(app *console.App) *cobra.Command {
	var from source
	var prefix string
	var noUsers bool
	cmd := &cobra.Command{
		Use:   "import ENDPOINT|FILE",
		Short: "Import the keys from an etcd cluster or snapshot",
		Long: `Copy the keys of a running etcd, all at the same revision. Stop its writers first: later
writes are not copied. A FILE is the output of 'etcdctl snapshot save', from etcd or Holdfast,
or member/snap/db of a stopped etcd. The import reports the data that it does not copy, such
as v2 keys, past revisions and keys with a lease. Users, roles and enabled authentication are
copied only from a FILE, and only without --prefix. If the store has users, the import lists
the access that it would add, and asks for confirmation.

The import is atomic. The new revisions keep their order and are higher than those of both
stores, so fencing tokens keep increasing. Watches on the store are canceled once, as after
a compaction. A key that exists here with another value is overwritten only with -F.`,
		Example: "  crm kv import 10.0.0.21:2379\n  crm kv import snapshot.db\n" +
			"  crm kv import https://etcd1:2379 --cacert ca.pem --cert me.pem --key me.key --prefix /service/",
		Args:              console.Takes(1, 1, "the address of an etcd server, or a snapshot file"),
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, mode := cmd.Context(), kv.Add
			if app.Force {
				mode = kv.Overwrite
			}
			keys, closeSource, err := from.open(ctx, args[0], prefix)
			if err != nil {
				return err
			}
			defer closeSource()
			if noUsers {
				keys.Accounts = nil
			}
			if err := confirmAccounts(ctx, app, keys); err != nil {
				return err
			}
			done, err := loadKeys(ctx, app, keys, mode)
			if e, ok := errors.AsType[*api.Error](err); ok && e.Kind == api.Exists {
				return exit.Refuse(exit.Exists, clicodes.OverwritesKeys, "%w; nothing was imported; use -F to overwrite", e)
			} else if err != nil {
				return err
			}
			result := imported{Loaded: *done, SourceRevision: keys.Revision, Leased: keys.Leased, LeftBehind: keys.Omitted}
			if a := keys.Accounts; a != nil {
				result.Users, result.Roles, result.EnablesAuth = len(a.Users), len(a.Roles), a.Enabled
			}
			return app.Show(result, func() string {
				return fmt.Sprintf("imported %s from etcd at revision %d; the store is at revision %d\n", plain.Count(done.Written, "key"), keys.Revision, done.Revision)
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&prefix, "prefix", "", "copy only the keys with this prefix")
	f.BoolVar(&noUsers, "no-users", false, "do not copy users, roles and the authentication setting")
	f.StringVar(&from.authority, "cacert", "", "verify etcd's certificate with the CA in this file")
	f.StringVar(&from.certificate, "cert", "", "authenticate to etcd with the client certificate in this file")
	f.StringVar(&from.key, "key", "", "the private key of the client certificate, if it is in a separate file")
	f.StringVar(&from.user, "user", "", "log in to etcd as NAME:PASSWORD, or as NAME with the password in ETCDCTL_PASSWORD")
	return cmd
}
