package delivery

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/atomicfile"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// A new value is offered to every node that is up, under a random ID. Then the log makes that ID current, and each
// node copies the value to where agents read it. A node that lacks the value fetches it from another.
//
// Invariant: the log has only the ID, from which nothing of the value follows.

const (
	// MaxSecret is the size of a value.
	MaxSecret = 64 << 10

	offerLasts    = 10 * time.Minute // an offer that the log has not taken is removed after that
	installedFile = "installed.json" // the ID that was last copied, by name
)

var valueID = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Z2-7]{26}$`) })

func (n Node) carried(name string) string    { return filepath.Join(n.StateDir, "carried", name) }
func (n Node) secretPath(name string) string { return filepath.Join(n.StateDir, "secrets", name) }

// Offer stores a value, without using it.
func (n Node) Offer(id string, value []byte) error {
	if !valueID().MatchString(id) || len(value) > MaxSecret {
		return errors.New("invalid secret value")
	}
	return atomicfile.Write(n.carried(id), bytes.NewReader(value), 0o600, "")
}

// Value is one that was offered.
func (n Node) Value(id string) ([]byte, error) {
	if !valueID().MatchString(id) {
		return nil, fs.ErrNotExist
	}
	return os.ReadFile(n.carried(id))
}

func (n Node) installed() map[string]string {
	ids := map[string]string{}
	if text, err := os.ReadFile(n.carried(installedFile)); err == nil {
		_ = json.Unmarshal(text, &ids) // without it all secrets are copied again
	}
	return ids
}

func (p *Pass) keepSecrets(ctx context.Context) {
	before, ids := p.installed(), p.installed()
	for _, name := range mapkeys.Sorted(p.Secrets) {
		err := p.keepSecret(ctx, name, ids[name])
		if p.note(name, file.Outcome{Code: fault.SecretNotCarried, Err: err}); err == nil {
			ids[name] = p.Secrets[name].ID
		}
	}
	if text, _ := json.Marshal(ids); !maps.Equal(ids, before) { // it has only strings
		_ = atomicfile.Write(p.carried(installedFile), bytes.NewReader(text), 0o600, "") // else the next pass copies them again
	}
	values, _ := os.ReadDir(p.carried(""))
	current, former := slices.Collect(maps.Values(ids)), slices.Collect(maps.Values(before))
	for _, s := range p.Secrets {
		current = append(current, s.ID)
	}
	for _, s := range p.Replaced {
		current = append(current, s.ID)
	}
	for _, v := range values {
		info, err := v.Info()
		if id := v.Name(); err == nil && valueID().MatchString(id) && !slices.Contains(current, id) && (slices.Contains(former, id) || time.Since(info.ModTime()) > offerLasts) {
			_ = os.Remove(p.carried(id)) // the next pass tries again
		}
	}
}

// keepSecret leaves a file alone that was changed since it was copied: without a majority that is the only way to mend a password.
func (p *Pass) keepSecret(ctx context.Context, name, installed string) error {
	id := p.Secrets[name].ID
	if id == "" {
		if installed == "" {
			return nil
		}
		return os.RemoveAll(p.secretPath(name))
	}
	value, err := p.Value(id)
	if err != nil {
		if value, err = p.Fetch(ctx, id); err == nil {
			err = p.Offer(id, value)
		}
	}
	if _, missing := os.Stat(p.secretPath(name)); err != nil || installed == id && missing == nil {
		return err
	}
	return atomicfile.Write(p.secretPath(name), bytes.NewReader(value), 0o600, "")
}

// What a node has of a secret.
const (
	Current = "ok"
	Behind  = "behind"  // not the present value, or none
	Changed = "changed" // by hand, or a systemd credential of that name comes first
	Own     = "own"     // a file that the cluster does not carry
)

// Holdings says what this node has of each secret, carried or not.
func (n Node) Holdings(secrets map[string]state.Secret) map[string]string {
	out, installed := map[string]string{}, n.installed()
	files, _ := os.ReadDir(n.secretPath(""))
	for _, f := range files {
		if _, err := n.Secret(f.Name()); err == nil {
			out[f.Name()] = Own
		}
	}
	for name, s := range secrets {
		value, _ := n.Value(s.ID)
		switch used, err := n.Secret(name); {
		case s.ID == "":
		case err != nil || installed[name] != s.ID:
			out[name] = Behind
		case used != string(value):
			out[name] = Changed
		default:
			out[name] = Current
		}
	}
	return out
}
