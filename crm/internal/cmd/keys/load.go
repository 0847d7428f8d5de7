package keys

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

const (
	progressEvery = 2 * time.Second
	listedACLs    = 10
)

// load brings keys and znodes into the store, and tells of its progress.
func load(ctx context.Context, a *console.App, keys *transfer.Stream, mode kv.LoadMode) (*kv.Loaded, error) {
	var sent atomic.Int64
	stop := console.Meanwhile(ctx, progressEvery, func(context.Context) { a.Note("%d of %s copied", sent.Load(), Contents(keys.Keys, keys.Znodes)) })
	done, err := keys.Load(ctx, a.API().LoadStore, mode, func(n int) { sent.Store(int64(n)) })
	stop()
	if err != nil {
		return nil, loadError(ctx, err)
	}
	if keys.Accounts != nil {
		a.Note("Copied: %s.", accountsText(keys.Accounts))
	}
	for _, omission := range keys.Omitted {
		a.Note("%s", omission)
	}
	return done, nil
}

// loadKeys is load, and tells of the keys that it leaves out.
func loadKeys(ctx context.Context, a *console.App, keys *transfer.Stream, mode kv.LoadMode) (*kv.Loaded, error) {
	done, err := load(ctx, a, keys, mode)
	if err == nil && mode == kv.Replace && keys.Leased > 0 { // a backup has only their number
		a.Note("%s", transfer.Omission{Kind: transfer.LeasedKeys, Count: keys.Leased})
	}
	if err == nil && done.Skipped > 0 {
		a.Note("Not changed: %s owned by active client sessions in this cluster.", plain.Count(done.Skipped, "key"))
	}
	if err == nil && done.KeptOut > 0 {
		a.Note("Warning: %s NOT restored, because ephemeral znodes occupy their paths or parent paths. Restore again after the owning sessions have closed.", plain.Count(done.KeptOut, "znode"))
	}
	return done, err
}

// Contents says how much a store or a dump has.
func Contents(keys, znodes int) string {
	switch {
	case znodes == 0:
		return plain.Count(keys, "key")
	case keys == 0:
		return plain.Count(znodes, "znode")
	}
	return plain.Count(keys, "key") + " and " + plain.Count(znodes, "znode")
}

func accountsText(a *auth.Accounts) string {
	text := plain.Count(len(a.Users), "user") + " and " + plain.Count(len(a.Roles), "role")
	if a.Enabled {
		return text + ", with authentication enabled"
	}
	return text + ", from a store with authentication disabled"
}

// loadError says whether the store has changed.
func loadError(ctx context.Context, err error) error {
	code, _ := exit.Outcome(err)
	e, answered := errors.AsType[*api.Error](err)
	switch unfinished := errors.As(err, new(transfer.Unfinished)); {
	case unfinished && ctx.Err() != nil:
		return errors.New("interrupted: the store is unchanged")
	case errors.Is(err, transfer.ErrDamaged), errors.Is(err, transfer.ErrUnfit), answered && e.Kind == api.BadRequest:
		code = exit.Data
	case unfinished && answered && e.Kind == api.Unknown:
		return exit.Errorf(code, "the daemon did not answer in time; the store is unchanged")
	case !unfinished && slices.Contains([]exit.Code{exit.Timeout, exit.Unavailable, exit.NotConnected}, code):
		return exit.Errorf(exit.Timeout, "the daemon did not confirm the final step, so it is unknown whether the keys were written (all or none were): repeat the command")
	}
	return exit.Errorf(code, "%w; the store is unchanged", err)
}

// Backup begins to read the store for a backup. The stream is nil if nothing was ever written to it.
func Backup(ctx context.Context, a *console.App) (_ *transfer.Stream, done func(), err error) {
	body, err := a.API().DumpStore(ctx)
	if e, ok := errors.AsType[*api.Error](err); ok && e.Kind == api.NoSuch { // a daemon of an older version
		return nil, func() {}, nil
	} else if err != nil {
		return nil, nil, fmt.Errorf("%w; use --no-store to skip the store", err)
	}
	done = func() { _ = body.Close() } // it was only read
	keys, err := transfer.Read(body)
	switch {
	case err != nil:
		done()
		return nil, nil, exit.Errorf(exit.Unavailable, "from the daemon: %w", err)
	case keys.Revision == 1 && keys.Zxid == 0 && keys.Accounts == nil:
		return nil, done, nil
	case keys.Behind:
		a.Note("Warning: this node has no quorum, so the backup may lack the latest writes to the store")
	}
	return keys, done, nil
}

// Write copies the keys of [Backup] into a backup's file.
func Write(w io.Writer, keys *transfer.Stream) error {
	err := keys.Write(w)
	if errors.Is(err, transfer.ErrDamaged) {
		return exit.Errorf(exit.Unavailable, "the backup is incomplete: %w", err)
	}
	return err
}

// RestoreText says what a restore would do to the store. keys is nil if it leaves the store alone.
func RestoreText(ctx context.Context, a *console.App, keys *transfer.Stream) (string, error) {
	now, err := a.API().Store(ctx)
	lasting, znodes := 0, 0 // without those of sessions, which no backup has
	if err == nil {
		tree := cmp.Or(now.Tree, &apitypes.StoreTree{})
		lasting, znodes = now.Keys-now.Leased, tree.Znodes-tree.Ephemerals
	}
	switch {
	case keys == nil && (err != nil || lasting+znodes == 0): // a daemon of an older version has no store
		return "", nil
	case keys == nil:
		return fmt.Sprintf("  the store: unchanged, keeps its %s\n", Contents(lasting, znodes)), nil
	case err != nil:
		return "", fmt.Errorf("%w; use --no-store to skip the store", err)
	}
	text := fmt.Sprintf("  the store: its %s will be ROLLED BACK to the backup's %s; sessions and locks are kept (--no-store skips the store)\n", Contents(lasting, znodes), Contents(keys.Keys, keys.Znodes))
	if keys.Accounts != nil {
		text += "  the store's access control: will be REPLACED by the backup's " + accountsText(keys.Accounts) + "\n"
		if !keys.Accounts.Enabled {
			text += "  the store's authentication: will be DISABLED\n"
		}
	}
	revived, err := revivedText(ctx, a, keys)
	return text + revived, err
}

// revivedText lists the access that a load would add to a store that has users or roles, one line for each change.
func revivedText(ctx context.Context, a *console.App, keys *transfer.Stream) (text string, err error) {
	if keys.Accounts == nil {
		return "", nil
	}
	now, done, err := Backup(ctx, a) // only the head of the stream is read
	if err != nil {
		return "", err
	}
	if done(); now == nil || now.Accounts == nil {
		return "", nil
	}
	for _, change := range now.Accounts.Revived(keys.Accounts, false) {
		text += "    " + change + "\n"
	}
	return text, nil
}

// RevertedACLs lists the znodes whose ACL a restore would change. It consumes the backup's stream.
func RevertedACLs(ctx context.Context, a *console.App, backup *transfer.Stream) (text string, err error) {
	now, done, err := Backup(ctx, a)
	if err != nil {
		return "", err
	}
	defer done()
	if now == nil || now.Znodes == 0 {
		return "", nil
	}
	current, count := map[string][]zkwire.ACL{}, 0
	err = now.Each(func(k kv.Saved) error {
		if k.Znode != nil {
			current[k.Znode.Path] = k.Znode.ACL
		}
		return nil
	})
	damaged := backup.Each(func(k kv.Saved) error {
		if k.Znode != nil && current[k.Znode.Path] != nil && !slices.Equal(current[k.Znode.Path], k.Znode.ACL) {
			if count++; count <= listedACLs {
				text += fmt.Sprintf("    %.200q\n", k.Znode.Path)
			}
		}
		return nil
	})
	if err != nil || damaged != nil || count == 0 { // the restore reports the damage
		return "", err
	}
	return fmt.Sprintf("  the ACLs of %s: will be ROLLED BACK, which may bring back revoked access to\n%s", plain.Count(count, "znode"), text), nil
}

// confirmAccounts asks before an import brings back access that may have been revoked.
func confirmAccounts(ctx context.Context, a *console.App, keys *transfer.Stream) error {
	text, err := revivedText(ctx, a, keys)
	if err != nil || text == "" {
		return err
	}
	a.Note("The import changes who can access the store:\n%s", text)
	return a.Confirm(clicodes.RevivesAccess, "Import these users and roles? (--no-users imports only the keys)")
}

// Restore replaces the keys of the store by those of a backup.
func Restore(ctx context.Context, a *console.App, keys *transfer.Stream) error {
	done, err := loadKeys(ctx, a, keys, kv.Replace)
	if err == nil {
		a.Note("The store is at revision %d: %s restored, %s removed.", done.Revision, Contents(done.Written, done.Znodes), plain.Count(done.Removed, "key"))
	}
	return err
}
