package adopt

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/durable"
)

// markerName is the cluster property of Pacemaker, and the cluster attribute of Holdfast, that
// holds the marker. With "-NODE" appended it is the attribute by which a node reports that its
// Pacemaker is stopped for good; that value is the version of its last CIB.
const markerName = "holdfast-adopt"

// marker says that a change of managers is under way.
type marker struct {
	ID         string   `json:"id,omitempty"`
	Nodes      []string `json:"nodes,omitempty"`
	First      string   `json:"first,omitempty"`      // the node that makes the Holdfast cluster
	Back       bool     `json:"back,omitempty"`       // the cluster returns to Pacemaker
	Stay       bool     `json:"stay,omitempty"`       // maintenance was on before, and stays on
	Configured bool     `json:"configured,omitempty"` // Holdfast has the configuration and the settings
}

func (m marker) String() string {
	text, _ := json.Marshal(m) // it has only strings and booleans
	return string(text)
}

// parseMarker returns nil for an empty text.
func parseMarker(text string) (*marker, error) {
	if text == "" {
		return nil, nil
	}
	m := &marker{}
	if err := json.Unmarshal([]byte(text), m); err != nil {
		return nil, fmt.Errorf("%s has a value that was not written by Holdfast: %w", markerName, err)
	}
	return m, nil
}

// setAttribute sets a cluster attribute of Holdfast; an empty value removes it.
func (a *Adoption) setAttribute(ctx context.Context, name, value string) error {
	attribute := api.Attribute{Name: name}
	if value != "" {
		attribute.Value = &value
	}
	_, err := a.API.SetAttribute(ctx, attribute)
	return err
}

// record is what a node saves before its old manager stops.
type record struct {
	Node string `json:"node"`
	Back bool   `json:"back,omitempty"`

	// CIB is Pacemaker's last one. On the way back it is the one to install, or empty if Pacemaker's
	// own is still valid.
	CIB string `json:"cib,omitempty"`

	// Attributes are this node's until-reboot attributes, and Boot is the boot that they belong to.
	Attributes map[string]string `json:"attributes,omitempty"`
	Boot       string            `json:"boot"`

	// Tickets are those that Pacemaker gets on the way back.
	Tickets map[string]state.Ticket `json:"tickets,omitempty"`
}

func (a *Adoption) recordPath() string { return filepath.Join(a.Dir, "record.json") }

// load returns an empty record if there is none. Attributes of an earlier boot are dropped: a
// promotion score describes a service that no longer runs.
func (a *Adoption) load() (*record, error) {
	r := &record{}
	text, err := os.ReadFile(a.recordPath())
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	} else if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, r); err != nil {
		return nil, fmt.Errorf("%s: %w", a.recordPath(), err)
	}
	boot, err := bootID()
	if r.Boot != boot {
		r.Attributes = nil
	}
	return r, err
}

func (a *Adoption) save(r *record) (err error) {
	if r.Boot, err = bootID(); err != nil {
		return err
	}
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return writeDurably(a.recordPath(), text, 0o600)
}

func bootID() (string, error) {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return string(id), err
}

// writeDurably replaces a file, and returns when a power cut can no longer undo that.
func writeDurably(path string, text []byte, mode fs.FileMode) error {
	if err := durable.WriteFile(path, text, mode); err != nil {
		return err
	}
	return durable.SyncName(filepath.Dir(path)) // the directory may be new
}

// lock keeps a second run on this node out. A dry run needs no lock, and creates no folder.
func (a *Adoption) lock() (unlock func(), err error) {
	if a.DryRun {
		return func() {}, nil
	}
	if err := os.MkdirAll(a.Dir, 0o700); err != nil {
		return nil, err
	}
	f, err := os.Open(a.Dir)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		f.Close()
		return nil, refusef("'%s' is already running on this node", a.Command)
	}
	return func() { f.Close() }, nil
}
