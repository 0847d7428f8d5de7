package setup

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/keys"
	"github.com/holdfast-ha/holdfast/crm/internal/language/limits"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// backupFile is a backup as one JSON value. If applications have used the store, the lines of its dump follow.
type backupFile struct {
	*api.Backup
	StoreFollows bool `json:"store-follows,omitempty"` // so that a file which has lost them does not look whole

	EncryptedSecrets []byte `json:"encrypted-secrets,omitempty"` // Backup.Secrets as JSON, in the age format

	keys *transfer.Stream
}

func (f *backupFile) write(w io.Writer) error {
	f.StoreFollows = f.keys != nil
	out := json.NewEncoder(w)
	out.SetIndent("", "  ")
	if err := out.Encode(f); err != nil || f.keys == nil {
		return err
	}
	return keys.Write(w, f.keys)
}

// print is write for the standard output.
func (f *backupFile) print(w io.Writer) error {
	err := f.write(w)
	if err != nil && !errors.As(err, new(*exit.Error)) {
		return exit.Errorf(exit.CannotCreate, "printing the backup: %w", err)
	}
	return err
}

// readBackup reads a backup up to its first key.
func readBackup(in io.Reader, name string, withStore bool) (*backupFile, *state.State, error) {
	f, first := &backupFile{Backup: &api.Backup{}}, json.NewDecoder(io.LimitReader(in, limits.MaxRequest))
	err := first.Decode(f)
	if err == nil && !f.StoreFollows && first.More() {
		err = errors.New("unexpected data after the end of the backup")
	}
	if errors.As(err, new(*fs.PathError)) {
		return nil, nil, exit.Errorf(exit.NoInput, "reading %s: %w", name, err)
	} else if err != nil {
		return nil, nil, exit.Errorf(exit.Data, "%s is not a cluster backup, or is damaged: %w", name, err)
	}
	saved, err := f.Open()
	if err == nil && f.StoreFollows && withStore {
		f.keys, err = transfer.Read(io.MultiReader(first.Buffered(), in))
	}
	if err != nil {
		return nil, nil, exit.Errorf(exit.Data, "%s: %w", name, err)
	}
	return f, saved, nil
}
