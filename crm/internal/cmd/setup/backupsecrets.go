package setup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"filippo.io/age"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/language/limits"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// maxWorkFactor limits scrypt to 1 GiB of memory. Backups are written with age's default, 18.
const maxWorkFactor = 20

// readPassphrase returns the line in a file. Without a file it prompts, twice for a new passphrase.
func readPassphrase(app *console.App, path string, isNew bool) (_ string, err error) {
	var text []byte
	if path != "" {
		if text, err = app.ReadInput(path); err != nil {
			return "", err
		}
	} else if text, err = app.ReadPassword("Passphrase: "); err != nil {
		return "", exit.Errorf(exit.Usage, "cannot prompt for the passphrase of the secrets: %w; use --passphrase-file", err)
	} else if isNew {
		if again, err := app.ReadPassword("Repeat the passphrase: "); err != nil || !bytes.Equal(again, text) {
			return "", exit.Errorf(exit.Usage, "the passphrases do not match")
		}
	}
	line := strings.TrimRight(strings.TrimPrefix(string(text), "\ufeff"), "\r\n")
	if line == "" || strings.Contains(line, "\n") {
		return "", exit.Errorf(exit.Usage, "the passphrase must be one non-empty line")
	}
	return line, nil
}

// takeBackup never returns unencrypted secrets.
func takeBackup(ctx context.Context, app *console.App, withSecrets bool, passphraseFile string) (*backupFile, error) {
	if !withSecrets {
		b, err := app.API().Backup(ctx)
		return &backupFile{Backup: b}, err
	}
	passphrase, err := readPassphrase(app, passphraseFile, true)
	if err != nil {
		return nil, err
	}
	b, err := app.API().BackupWithSecrets(ctx)
	if err != nil {
		return nil, err
	}
	f := &backupFile{Backup: b}
	if err := f.encryptSecrets(passphrase); err != nil {
		return nil, err
	}
	var text bytes.Buffer
	if err = f.write(&text); text.Len() > limits.MaxRequest-1024 { // room for "store-follows"
		return nil, exit.Errorf(exit.Data, "the configuration and the secrets exceed %s, so the backup would be too large to restore: back up without secrets", bytesize.Text(limits.MaxRequest))
	}
	return f, err
}

func (f *backupFile) encryptSecrets(passphrase string) error {
	recipient, err := age.NewScryptRecipient(passphrase)
	if err != nil {
		return err
	}
	var encrypted bytes.Buffer
	w, err := age.Encrypt(&encrypted, recipient)
	if err != nil {
		return err
	}
	err = cmp.Or(json.NewEncoder(w).Encode(f.Secrets), w.Close())
	f.Secrets, f.EncryptedSecrets = nil, encrypted.Bytes()
	return err
}

func (f *backupFile) decryptSecrets(app *console.App, passphraseFile string) error {
	if len(f.EncryptedSecrets) == 0 && passphraseFile != "" {
		return exit.Errorf(exit.Data, "the backup contains no encrypted secrets: restore it without --passphrase-file")
	} else if len(f.EncryptedSecrets) == 0 {
		return nil
	}
	passphrase, err := readPassphrase(app, passphraseFile, false)
	if err != nil {
		return err
	}
	identity, err := age.NewScryptIdentity(passphrase)
	if err != nil {
		return err
	}
	identity.SetMaxWorkFactor(maxWorkFactor)
	r, err := age.Decrypt(bytes.NewReader(f.EncryptedSecrets), identity)
	if errors.As(err, new(*age.NoIdentityMatchError)) {
		return exit.Errorf(exit.Data, "the passphrase is incorrect, so nothing was restored; --no-secrets restores the backup without its secrets")
	} else if err == nil {
		err = json.NewDecoder(r).Decode(&f.Secrets)
	}
	if err != nil {
		return exit.Errorf(exit.Data, "the secrets in the backup are damaged: %w", err)
	}
	return nil
}

// noteOmitted reports the secrets and the working versions of files that the operator must keep elsewhere.
func (f *backupFile) noteOmitted(app *console.App) {
	for _, why := range f.FailedRollouts {
		app.Note("warning: the backup contains a change whose rollout failed (%s), not the version that worked; a rebuilt cluster uses that change on all nodes", plain.OneLine(why))
	}
	reason := "use 'crm cluster backup --secrets' to include secrets"
	if f.EncryptedSecrets != nil {
		reason = "not all nodes reported the same value"
	}
	if len(f.OmittedSecrets) > 0 {
		app.Note("The backup omits these secrets (%s): %s", reason, plain.OneLine(strings.Join(f.OmittedSecrets, ", ")))
	}
}
