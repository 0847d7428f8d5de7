package configure

import (
	"context"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// ParseVersion reads the number of a configuration.
func ParseVersion(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 1 {
		return 0, exit.Errorf(exit.Usage, "%q is not a version number: see 'crm history versions'", text)
	}
	return n, nil
}

// Rollback is "crm rollback".
func Rollback(app *console.App) *cobra.Command {
	var secrets bool
	cmd := &cobra.Command{
		Use:   "rollback [VERSION]",
		Short: "Restore an earlier configuration",
		Long: `Restore an earlier configuration, by default the previous one. Repeating the command goes
back one more version. The result is stored as a new version. The plan is shown, and needs
confirmation if it has actions. 'crm history versions' lists all versions.`,
		Example: "  crm rollback\n  crm rollback 41",
		Args:    console.Takes(0, 1, "at most a version"),
		RunE: func(cmd *cobra.Command, args []string) error {
			n := int64(0)
			if len(args) > 0 {
				var err error
				if n, err = ParseVersion(args[0]); err != nil {
					return err
				}
			}
			return rollback(cmd.Context(), app, n, secrets)
		},
	}
	cmd.Flags().BoolVar(&secrets, "secrets", false, "also restore the secrets used in managed files, if 'crm secret set' has changed them since that version")
	return cmd
}

// rollback puts version n into force, or with 0 the one before.
func rollback(ctx context.Context, a *console.App, n int64, secrets bool) error {
	now, err := a.API().Config(ctx)
	if err != nil {
		return err
	}
	if n == 0 {
		versions, err := a.API().Versions(ctx)
		if err != nil {
			return err
		}
		if n = versionBefore(versions, now.Version); n == 0 {
			return noEarlier(versions, now.Version)
		}
	}
	old, err := a.API().Version(ctx, n)
	if err != nil {
		return err
	}
	text := "version " + strconv.FormatInt(n, 10) + " of " + console.Stamp(old.At)
	if old.Comment != "" {
		text += " (" + old.Comment + ")"
	}
	a.Note("Rolling back to %s", text)
	if n != now.Version && reflect.DeepEqual(old.Documents, now.Documents) { // as after a restore
		a.Note("That version matches the active configuration. A rollback does not undo stops or bans. To go further back, specify a version from 'crm history versions'.")
	}
	c := api.Candidate{Base: now.Version, Documents: old.Documents, Comment: api.RollbackComment + strconv.FormatInt(n, 10), RollbackTo: n, AllSecrets: secrets}
	if _, err := a.API().Rollout(ctx); exit.CodeOf(err) == exit.NoSuchObject { // an older daemon keeps no previous secrets
		c.RollbackTo = 0
	}
	err = commit(ctx, a, c)
	if err == nil && a.Output == console.Text {
		return a.Print("Active again: %s\n", text)
	}
	return err
}

// noEarlier says that nothing is older, and what was in force until a rollback to the oldest one.
func noEarlier(versions []api.ConfigInfo, now int64) error {
	for i, v := range versions {
		if v.Version == now && strings.HasPrefix(v.Comment, api.RollbackComment) && i+1 < len(versions) {
			return exit.Errorf(exit.NoSuchObject, "already rolled back to version %s, which is the oldest version: 'crm rollback %d' undoes the rollback",
				strings.TrimPrefix(v.Comment, api.RollbackComment), versions[i+1].Version)
		}
	}
	return exit.Errorf(exit.NoSuchObject, "there is no earlier configuration: see 'crm history versions'")
}

// versionBefore is the version that was in force before the text of version now was, or 0. A
// version that a rollback made counts as the version that it restored. versions are those
// that are kept, the newest first.
func versionBefore(versions []api.ConfigInfo, now int64) int64 {
	for _, v := range versions {
		if v.Version != now {
			continue
		}
		if n, err := strconv.ParseInt(strings.TrimPrefix(v.Comment, api.RollbackComment), 10, 64); err == nil && strings.HasPrefix(v.Comment, api.RollbackComment) && n < now {
			now = n // it is older, so it comes later in the list
		}
	}
	i := slices.IndexFunc(versions, func(v api.ConfigInfo) bool { return v.Version < now })
	if i < 0 {
		return 0
	}
	return versions[i].Version
}
