package setup

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/keys"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

func newClusterBackup(app *console.App) *cobra.Command {
	var noStore, withSecrets bool
	var passphraseFile string
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up the configuration, settings and store to a file",
		Long: `Back up the cluster to a file: the configuration, operator settings for nodes and resources,
permanent attributes, the audit log, and the keys and znodes of applications. With --secrets it
includes the secrets, encrypted with a passphrase; otherwise it lists their names. The rest of
the file is not encrypted and may contain passwords, so only its owner can read it.
"-" is standard output. An existing file is replaced only with -F.`,
		Example: "  crm cluster backup /root/prod.backup\n  crm cluster backup --secrets /root/prod.backup\n  crm cluster backup - | gpg -e -r ops > prod.gpg",
		Args:    console.Takes(1, 1, "a file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			file, err := takeBackup(cmd.Context(), app, withSecrets || cmd.Flags().Changed("passphrase-file"), passphraseFile)
			if err != nil {
				return err
			}
			b, what := file.Backup, file.String()
			if file.noteOmitted(app); file.EncryptedSecrets != nil {
				what += " and its encrypted secrets"
			}
			if !noStore {
				var done func()
				if file.keys, done, err = keys.Backup(cmd.Context(), app); err != nil {
					return err
				}
				defer done()
			}
			if args[0] == "-" {
				return file.print(app.Out)
			}
			if err := app.WriteStream(args[0], file.write, 0o600); err != nil {
				return err
			}
			if file.keys != nil {
				what += " with " + keys.Contents(file.keys.Keys, file.keys.Znodes)
			}
			return app.ShowChange(&api.Change{Index: b.Index, Text: "wrote " + what + " to " + args[0], Object: args[0]}, nil)
		},
	}
	cmd.Flags().BoolVar(&noStore, "no-store", false, "do not back up the key-value store")
	cmd.Flags().BoolVar(&withSecrets, "secrets", false, "include the secrets, encrypted with a passphrase")
	cmd.Flags().StringVar(&passphraseFile, "passphrase-file", "", "read the passphrase from `FILE`; implies --secrets")
	return cmd
}

func newClusterRestore(app *console.App) *cobra.Command {
	var noStore, noSecrets, noUsers bool
	var passphraseFile string
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a backup, in the same cluster or a new one",
		Long: `Restore a backup, in the same cluster or a new one. It replaces the current configuration and
the operator settings for nodes and resources. The changes and the resulting actions are shown
first. A backup does not restore membership, so join the nodes beforehand. Resources that are
still running on a node that has not joined would run twice.

If the backup contains the keys of applications, they replace the current keys atomically and
get new revisions. Sessions, their keys and locks are not changed.

Secrets in the backup require its passphrase, and are restored together with the configuration.`,
		Example: "  crm cluster restore /root/prod.backup\n  gpg -d prod.gpg | crm -y cluster restore -",
		Args:    console.Takes(1, 1, "a file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "-" && passphraseFile == "-" {
				return exit.Errorf(exit.Usage, "the backup and the passphrase cannot both come from standard input")
			}
			in, err := app.OpenInput(args[0])
			if err != nil {
				return err
			}
			defer in.Close()
			file, saved, err := readBackup(in, args[0], !noStore)
			if err != nil {
				return err
			}
			if noSecrets {
				file.Secrets = nil
			} else if err := file.decryptSecrets(app, passphraseFile); err != nil {
				return err
			}
			if noUsers && file.keys != nil {
				file.keys.Accounts = nil
			}
			file.noteOmitted(app)
			b := file.Backup
			b.OmittedSecrets, b.FailedRollouts = nil, nil // older daemons refuse unknown fields
			dry, err := app.API().Restore(cmd.Context(), b, true)
			if err != nil {
				return err
			}
			if app.Output == console.Text {
				app.PrintDiagnostics(dry.Plan.Diagnostics)
			}
			names, err := app.API().Names(cmd.Context())
			if err != nil {
				return err
			}
			store, err := keys.RestoreText(cmd.Context(), app, file.keys)
			if err != nil {
				return err
			}
			if file.keys != nil { // the plan says nothing of it
				acls, err := revertedACLs(cmd.Context(), app, in, file)
				if err != nil {
					return err
				}
				store += acls + "Apart from the store:\n"
			}
			app.Note("From %s:\n%s%s%s", b, settingsText(saved, names.Nodes), store, submit.PlanText(dry.Plan))
			for _, note := range dry.Notes {
				app.Note("Warning: %s", note)
			}
			app.Told = append(app.Told, dry.Notes...)
			if c := saved.Config.Cluster.Coordination; file.keys == nil && c != nil && c.Etcd != nil {
				app.Note("Warning: the etcd ports will open, but no etcd users are restored; on a new cluster, authentication is off until you enable it")
			}
			if err := app.Confirm(clicodes.RestoresBackup, "Restore the backup?"); err != nil {
				return err
			}
			if file.keys != nil { // first, since the configuration starts the applications that read them
				if err := keys.Restore(cmd.Context(), app, file.keys); err != nil {
					return err
				}
			}
			before := submit.LatestRollout(cmd.Context(), app)
			change, err := app.API().Restore(cmd.Context(), b, false)
			if err != nil {
				return err
			}
			if file.keys != nil && !change.Changed {
				change.Changed, change.Text = true, "restored the keys of "+b.String()+"; everything else already matched the backup"
			}
			err = submit.FollowTolerating(cmd.Context(), app, change, true)
			if err == nil && len(dry.Plan.Turns) > 0 {
				err = submit.FollowRollouts(cmd.Context(), app, before)
			}
			if st, unknown := app.API().Status(cmd.Context()); unknown == nil && st.Options.Maintenance {
				app.Note("Warning: the cluster is in maintenance, so nothing is monitored, started or fenced until you run 'crm maintenance off'")
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&noStore, "no-store", false, "do not restore the key-value store")
	cmd.Flags().BoolVar(&noUsers, "no-users", false, "keep the store's current users, roles and authentication setting")
	cmd.Flags().BoolVar(&noSecrets, "no-secrets", false, "do not restore the secrets; no passphrase is needed")
	cmd.Flags().StringVar(&passphraseFile, "passphrase-file", "", "read the passphrase of the secrets from `FILE`")
	return cmd
}

// settingsText lists what lies over the configuration, and what has no place here yet.
func settingsText(saved *state.State, nodes []string) string {
	var b strings.Builder
	if saved.InMaintenance() {
		b.WriteString("  the whole cluster: will be in MAINTENANCE, as it was when the backup was taken\n")
	}
	for _, name := range mapkeys.Sorted(saved.Settings.Nodes) {
		set := saved.Settings.Nodes[name]
		for _, s := range []struct {
			on   bool
			name string
		}{{set.Standby, "standby"}, {set.StandbyReboot, "standby until reboot"}, {set.Maintenance, "maintenance"}} {
			if s.on {
				fmt.Fprintf(&b, "  node %s: %s\n", name, s.name)
			}
		}
	}
	for _, name := range mapkeys.Sorted(saved.Settings.Resources) {
		set := saved.Settings.Resources[name]
		for _, s := range [][2]string{{"target-role", set.TargetRole}, {"maintenance", set.Maintenance}, {"is-managed", set.Managed}} {
			if s[1] != "" {
				fmt.Fprintf(&b, "  resource %s: %s=%s\n", name, s[0], s[1])
			}
		}
	}
	for _, r := range saved.Settings.Rules {
		fmt.Fprintf(&b, "  rule %s: %s on %s, score %s\n", r.ID, r.Resource, r.Node, r.Score)
	}
	for _, name := range mapkeys.Sorted(saved.Nodes) {
		n := len(saved.Nodes[name].Lasting)
		switch {
		case n > 0 && slices.Contains(nodes, name):
			fmt.Fprintf(&b, "  node %s: %s\n", name, plain.Count(n, "attribute"))
		case n > 0:
			fmt.Fprintf(&b, "  skipped: %s of node %s, which is not a member yet\n", plain.Count(n, "attribute"), name)
		}
	}
	return b.String()
}

// revertedACLs reads the backup a second time, which is impossible if it arrives through a pipe.
func revertedACLs(ctx context.Context, app *console.App, in io.Reader, file *backupFile) (string, error) {
	if file.keys.Znodes == 0 {
		return "", nil
	}
	if at, is := in.(io.ReaderAt); is {
		if again, _, err := readBackup(io.NewSectionReader(at, 0, math.MaxInt64), "", true); err == nil {
			return keys.RevertedACLs(ctx, app, again.keys)
		}
	}
	return "  the ACLs of all znodes: will be ROLLED BACK, which may bring back revoked access\n", nil
}
