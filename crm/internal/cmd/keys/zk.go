package keys

import (
	"context"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// ZK is "crm zk".
func ZK(app *console.App) *cobra.Command {
	return console.Noun("zk", "Inspect, repair or import the znodes of ZooKeeper clients", newZKList(app), newZKGet(app), newZKDelete(app), newZKSetACL(app), newZKImport(app))
}

const localHelp = "read this node's copy, which works without quorum but may be stale"

// pathOf takes a path as a shell completes it, with a slash at its end.
func pathOf(args []string) string {
	if len(args) == 0 || args[0] == znode.Root {
		return znode.Root
	}
	return strings.TrimSuffix(args[0], "/")
}

func newZKList(app *console.App) *cobra.Command {
	var recursive, local bool
	cmd := &cobra.Command{
		Use:               "ls [PATH]",
		Short:             "List the children of a znode",
		Long:              "List the children of a znode, or of the root, regardless of their ACLs. This requires the role \"all\".",
		Example:           "  crm zk ls /service\n  crm zk ls -R",
		Args:              console.Takes(0, 1, "a path"),
		ValidArgsFunction: completePath(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			below, shown := "children", path.Base
			if recursive {
				below, shown = "all", strings.Clone
			}
			n, err := app.API().Znode(cmd.Context(), pathOf(args), below, local)
			if err != nil {
				return err
			}
			names := lists.Map(n.Below, shown)
			return app.ShowAsIs(append([]string{}, names...), func() string {
				return strings.Join(lists.Map(names, func(name string) string { return plain.Word([]byte(name)) + "\n" }), "")
			})
		},
	}
	cmd.Flags().BoolVarP(&recursive, "recursive", "R", false, "list the paths of all descendant znodes")
	cmd.Flags().BoolVar(&local, "local", false, localHelp)
	return cmd
}

// shownZnode is a znode with -o json. JSON holds only UTF-8, so other data goes into the field with base64.
type shownZnode struct {
	*apitypes.Znode
	Data       *string `json:"data,omitempty"`
	DataBase64 []byte  `json:"data-base64,omitempty"`
}

func newZKGet(app *console.App) *cobra.Command {
	var stat, local bool
	cmd := &cobra.Command{
		Use:   "get PATH",
		Short: "Print the data of a znode",
		Long: `Print the data of a znode, regardless of its ACL. A pipe or a file receives the exact bytes,
with no newline added. If there is no such znode, the exit code is 105.`,
		Example:           "  crm zk get /app/config\n  crm zk get /app/leader --stat",
		Args:              console.Takes(1, 1, "a path"),
		ValidArgsFunction: completePath(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := app.API().Znode(cmd.Context(), pathOf(args), "", local)
			if err != nil {
				return err
			}
			shown := shownZnode{Znode: n}
			if n.Data != nil {
				shown.Data, shown.DataBase64 = textOrBytes(n.Data)
			}
			return app.ShowAsIs(shown, func() string {
				switch {
				case stat:
					return statText(n)
				case app.Terminal:
					return console.WithEnd(plain.Exact(n.Data, " \t\n"))
				}
				return string(n.Data)
			})
		},
	}
	cmd.Flags().BoolVarP(&stat, "stat", "s", false, "print the znode's versions, times, owner and ACL instead of its data")
	cmd.Flags().BoolVar(&local, "local", false, localHelp)
	return cmd
}

func statText(n *apitypes.Znode) string {
	s, kind := n.Stat, "persistent"
	if s.EphemeralOwner != 0 {
		kind = fmt.Sprintf("ephemeral, of session %#x", s.EphemeralOwner)
	} else if n.Container {
		kind = "container"
	}
	return console.Table([][]string{
		{"kind", kind},
		{"created", fmt.Sprintf("%s, zxid %#x", console.Stamp(time.UnixMilli(s.Ctime)), s.Czxid)},
		{"changed", fmt.Sprintf("%s, zxid %#x", console.Stamp(time.UnixMilli(s.Mtime)), s.Mzxid)},
		{"data", fmt.Sprintf("%s, version %d", plain.Count(int(s.DataLength), "byte"), s.Version)},
		{"children", fmt.Sprintf("%d, version %d", s.NumChildren, s.Cversion)},
		{"acl", fmt.Sprintf("%s, version %d", strings.Join(lists.Map(n.ACL, func(a zkwire.ACL) string { return plain.Word([]byte(a.String())) }), " "), s.Aversion)},
	})
}

func newZKDelete(app *console.App) *cobra.Command {
	var recursive bool
	cmd := &cobra.Command{
		Use:   "delete PATH",
		Short: "Delete a znode or a subtree",
		Long: `Delete a znode, regardless of its ACL. With --recursive, its descendants are deleted in the same
step, after confirmation. Watches fire as if a client had deleted the znodes.

An ephemeral znode belongs to a running program, and may be its lock. That program might not
notice the deletion, so the command asks for confirmation.`,
		Example:           "  crm zk delete /app/old\n  crm zk delete /app --recursive",
		Args:              console.Takes(1, 1, "a path"),
		ValidArgsFunction: completePath(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			d := apitypes.ZnodeDeletion{Path: pathOf(args), Recursive: recursive}
			if err := confirmDeletion(cmd.Context(), app, d); err != nil {
				return err
			}
			done, err := app.API().DeleteZnode(cmd.Context(), d)
			if err != nil {
				return err
			}
			return app.Show(done, func() string { return fmt.Sprintf("deleted %s\n", plain.Count(done.Deleted, "znode")) })
		},
	}
	cmd.Flags().BoolVarP(&recursive, "recursive", "R", false, "also delete all descendant znodes")
	return cmd
}

func newZKSetACL(app *console.App) *cobra.Command {
	var recursive bool
	cmd := &cobra.Command{
		Use:   "setacl PATH ENTRY...",
		Short: "Replace the ACL of a znode or a subtree",
		Long: `Replace the ACL of a znode, regardless of its current ACL. Data, versions and sequence counters
are kept. An ENTRY is SCHEME:ID:PERMISSIONS, and the permissions are letters from "cdrwa".
The ID of a digest is USER:HASH, where HASH is the output of:

  printf %s USER:PASSWORD | openssl sha1 -binary | base64`,
		Example:           "  crm zk setacl /lost world:anyone:cdrwa\n  crm zk setacl /kafka sasl:kafka:cdrwa world:anyone:r --recursive",
		Args:              console.Takes(2, -1, "a path and at least one ACL entry"),
		ValidArgsFunction: completePath(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			done, err := app.API().SetZnodeACL(cmd.Context(), apitypes.ZnodeACL{Path: pathOf(args), ACL: args[1:], Recursive: recursive})
			if err != nil {
				return err
			}
			return app.Show(done, func() string { return fmt.Sprintf("set the ACL of %s\n", plain.Count(done.Changed, "znode")) })
		},
	}
	cmd.Flags().BoolVarP(&recursive, "recursive", "R", false, "also set the ACL of all descendant znodes")
	return cmd
}

func confirmDeletion(ctx context.Context, a *console.App, d apitypes.ZnodeDeletion) error {
	if a.Yes || d.Path == znode.Root {
		return nil
	}
	switch n, err := a.API().Znode(ctx, d.Path, "all", false); {
	case err != nil:
		return err
	case n.Stat.EphemeralOwner != 0:
		return a.Confirm(clicodes.DeletesKeys, fmt.Sprintf("%.60q belongs to a running program, and may be its lock. Delete it?", d.Path))
	case d.Recursive && len(n.Below) > 0:
		return a.Confirm(clicodes.DeletesKeys, fmt.Sprintf("Delete %.60q and %s below it, including those of running programs?", d.Path, plain.Count(len(n.Below), "znode")))
	}
	return nil
}

// completePath offers paths as a shell offers files.
func completePath(a *console.App) console.Completer {
	return console.CompleteOne(func(cmd *cobra.Command, _ []string, begun string) (words []string, how cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(console.ContextOf(cmd), console.CompletionLimit)
		defer cancel()
		if n, err := a.API().Znode(ctx, znode.Parent(begun), "children", true); err == nil {
			for _, path := range n.Below {
				if strings.HasPrefix(path, begun) && plain.Word([]byte(path)) == path && len(words) < mostCompletions {
					words = append(words, path)
				}
			}
		}
		return words, console.WordsOnly | cobra.ShellCompDirectiveNoSpace
	})
}
