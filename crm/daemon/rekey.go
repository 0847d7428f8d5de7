package daemon

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// To replace its keys, a node stores new ones beside the old ones, updates the roster, and
// restarts its daemon. The others refuse the old keys as soon as they know the new ones, so the
// node may never hear that the update succeeded. It therefore tries the new keys and then the
// old ones, until the roster says which are in force.

var errOtherKeys = errors.New("this daemon begins again with other keys")

// keysTrial is how long a daemon with two key pairs waits for an answer before it tries the
// other pair.
const keysTrial = 10 * time.Second

func newKeysDir(stateDir string) string { return filepath.Join(stateDir, "new-keys") }

// loadKeys reads this node's identity. It reads the new keys if they exist and are wanted.
func loadKeys(stateDir string, newKeys bool) (*identity.Identity, bool, error) {
	id, err := identity.Load(stateDir)
	if err != nil || !newKeys {
		return id, false, err
	}
	next, err := identity.Load(newKeysDir(stateDir))
	if err != nil || next.ClusterID() != id.ClusterID() {
		return id, false, nil
	}
	return next, true, nil
}

// Rekey gives this node new keys.
func (d *Daemon) Rekey(ctx context.Context) error {
	next, err := d.id.Rekey(time.Now())
	if err != nil {
		return err
	}
	roster, err := d.member.Roster(ctx)
	if err != nil {
		return err
	}
	if err := d.lockedOutMember(roster); err != nil {
		return err
	}
	self := roster.Named(d.name).Peer.Clone()
	self.Key, self.Cert = next.LinkKey(), next.CertHash()
	if err := next.Save(newKeysDir(d.cfg.StateDir)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := d.member.UpdateMember(ctx, self); err != nil && !errors.Is(err, core.ErrOutcomeUnknown) {
		return errors.Join(err, identity.Remove(newKeysDir(d.cfg.StateDir)))
	}
	d.useOtherKeys()
	return nil
}

// lockedOutMember finds an absent member that could not reconnect after this change. Such a member
// learns new keys only from a voter whose keys it knows.
func (d *Daemon) lockedOutMember(roster *core.Roster) error {
	v := d.member.View()
	for _, away := range v.Members {
		if away.Name == d.name || away.State == core.Up {
			continue
		}
		if !slices.ContainsFunc(roster.Members, func(m core.Member) bool {
			seen := v.Named(m.Name)
			return m.Name != d.name && seen.State == core.Up && seen.Voter && m.Keyed == 0
		}) {
			return &api.Error{Kind: api.NotApplicable, Message: fmt.Sprintf(
				"%s is away, and would find nobody whose keys it knows: wait until it is back, or remove it first", away.Name)}
		}
	}
	return nil
}

func (d *Daemon) useOtherKeys() {
	select {
	case d.otherKeys <- struct{}{}:
	default:
	}
}

// runKeys finds out which keys are in force, if there are two pairs.
func (d *Daemon) runKeys(ctx context.Context) {
	beside := newKeysDir(d.cfg.StateDir)
	if _, err := identity.Load(beside); err != nil {
		return
	}
	limit := time.After(keysTrial)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-limit:
			d.useOtherKeys()
			return
		case <-ctx.Done():
			return
		}
		if !d.member.View().Quorum {
			continue
		}
		wait, cancel := context.WithTimeout(ctx, time.Second)
		err := d.member.Barrier(wait)
		roster, rosterErr := d.member.Roster(wait)
		cancel()
		if err != nil || rosterErr != nil || roster.Named(d.name) == nil {
			continue
		}
		if !bytes.Equal(roster.Named(d.name).Cert, d.id.CertHash()) {
			d.useOtherKeys()
			return
		}
		if d.newKeys {
			err = d.id.Save(d.cfg.StateDir)
		}
		if err = errors.Join(err, identity.Remove(beside)); err != nil {
			d.log.Error("this node's new keys are in force, and can not be stored in their place", "error", err)
			return
		}
		d.log.Info("this node's keys are in force", "new", d.newKeys)
		return
	}
}
