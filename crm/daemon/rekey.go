package daemon

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// To replace its keys, a node stores new ones beside the old ones, updates the roster, and
// restarts its daemon. The others refuse the old keys as soon as they know the new ones, so the
// node may never hear that the update succeeded. It therefore tries the new keys and then the
// old ones, until the roster says which are in force. With refused keys it is silent to the others
// and would be fenced, so it acts on a refusal and does not wait for a time limit.

var errOtherKeys = errors.New("the daemon is restarting with different keys")

const (
	// rekeyLimit is how long Rekey waits for an answer or a refusal.
	rekeyLimit = 5 * time.Second
	// keysTrial is how long a daemon with two key pairs waits for either before it tries the other pair.
	keysTrial = 10 * time.Second
	// quickKeySwitches is how often in a row a refusal ends that wait. A removed node is refused
	// with both pairs, and should not restart twice a second for ever.
	quickKeySwitches = 8
)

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
	if !d.id.CanAdmit() {
		return errObserverRekey
	}
	ctx, cancel := context.WithTimeout(ctx, rekeyLimit)
	defer cancel()
	if notify.Wait(ctx, d.keysSettled) != nil {
		return &api.Error{Kind: api.NotApplicable, Message: "the last change of this node's keys is not finished: wait until `crm cluster status` shows all members up"}
	}
	self, err := d.storeNewKeys(ctx)
	if err == nil {
		err = d.publishKeys(ctx, self)
	}
	if err == nil || errors.Is(err, core.ErrOutcomeUnknown) {
		d.useOtherKeys()
		return err
	}
	err = errors.Join(err, identity.Remove(newKeysDir(d.cfg.StateDir)))
	d.keysSettled <- struct{}{}
	return err
}

// storeNewKeys makes new keys, stores them beside the old ones, and returns this node's record with them.
func (d *Daemon) storeNewKeys(ctx context.Context) (core.Peer, error) {
	next, err := d.id.Rekey(time.Now())
	if err != nil {
		return core.Peer{}, err
	}
	if err := d.member.Barrier(ctx); err != nil { // so that a later refusal is one of this change
		return core.Peer{}, err
	}
	roster, err := d.member.Roster(ctx)
	if err != nil {
		return core.Peer{}, err
	}
	if err := d.lockedOutMember(roster); err != nil {
		return core.Peer{}, err
	}
	self := roster.Named(d.name).Peer.Clone()
	self.Key, self.Cert = next.LinkKey(), next.CertHash()
	return self, next.Save(newKeysDir(d.cfg.StateDir))
}

// publishKeys puts new keys into the roster. The leader cuts this node off when it applies the
// change, often before its answer has left, so a refusal of the old keys counts as the answer.
func (d *Daemon) publishKeys(ctx context.Context, self core.Peer) error {
	ctx, stop := d.untilKeysRefused(ctx)
	defer stop()
	err := d.member.UpdateMember(ctx, self)
	if errors.Is(err, core.ErrOutcomeUnknown) && errors.Is(context.Cause(ctx), errKeysRefused) {
		return nil
	}
	return err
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
				"%s is offline and would not recognize any member's keys afterwards: wait until it is back, or remove it first", away.Name)}
		}
	}
	return nil
}

func (d *Daemon) useOtherKeys() {
	notify.Send(d.otherKeys)
}

// runKeys finds out which keys are in force, if there are two pairs.
func (d *Daemon) runKeys(ctx context.Context) {
	beside := newKeysDir(d.cfg.StateDir)
	if _, err := identity.Load(beside); err == nil {
		if !d.keysInForce(ctx) {
			d.useOtherKeys()
			return
		}
		if d.newKeys {
			err = d.id.Save(d.cfg.StateDir)
		}
		if err == nil {
			err = identity.Remove(beside)
		}
		if err != nil {
			d.log.Error("this node's new keys are active, but cannot be saved to their final location", "error", err)
			return
		}
		d.log.Info("this node's keys are active", "new", d.newKeys)
	}
	d.newKeys, d.keySwitches = false, 0 // these are the old keys of the next change
	d.keysSettled <- struct{}{}
}

// keysInForce reports whether the roster has this daemon's keys. It is false if the others
// refuse them, or give no answer within keysTrial.
func (d *Daemon) keysInForce(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, keysTrial)
	defer cancel()
	if d.keySwitches <= quickKeySwitches {
		var stop func()
		ctx, stop = d.untilKeysRefused(ctx)
		defer stop()
	}
	tick := time.NewTicker(keysPoll)
	defer tick.Stop()
	for {
		if notify.Wait(ctx, tick.C) != nil {
			return false
		}
		// An earlier daemon's update may still be on its way, and the other keys are needed if it arrives.
		if !d.member.View().Quorum || d.member.Supersede(ctx) != nil {
			continue
		}
		if roster, err := d.member.Roster(ctx); err == nil && roster.Named(d.name) != nil {
			return bytes.Equal(roster.Named(d.name).Cert, d.id.CertHash())
		}
	}
}

var errKeysRefused = errors.New("the other members refuse this daemon's keys")

const (
	// keysPoll is how often a daemon with two key pairs asks the others.
	keysPoll = 100 * time.Millisecond
	// keysSilence is how long a member must be unheard for its refusal to count. One that applies
	// a change a little later than the others refuses the new keys until then.
	keysSilence = 300 * time.Millisecond
)

// untilKeysRefused returns a context that ends with errKeysRefused when the cluster refuses this
// daemon's keys. The caller must call stop.
func (d *Daemon) untilKeysRefused(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		began := time.Now()
		for ctx.Err() == nil {
			// Only a connection is refused, and one is made only for a message: the read is that message.
			round, end := context.WithTimeout(ctx, keysPoll)
			_ = d.member.Barrier(round)
			<-round.Done()
			end()
			if now := time.Now(); now.Sub(began) >= keysSilence && keysRefused(d.member.View(), d.net.Refused, now) {
				cancel(errKeysRefused)
			}
		}
	})
	return ctx, func() { cancel(nil); watching.Wait() }
}

// keysRefused reports whether the leader refuses this node's certificate, or a voter does while no
// voter is heard. A voter that was away refuses keys that the others accept.
func keysRefused(v core.View, by func(core.ID) bool, now time.Time) bool {
	refusal, heard := false, false
	for _, m := range v.Members {
		switch {
		case m.ID == v.Self || !m.Voter:
		case now.Sub(m.LastHeard) < keysSilence:
			heard = true
		case by(m.ID) && m.ID == v.Leader:
			return true
		case by(m.ID):
			refusal = true
		}
	}
	return refusal && !heard
}

// refused reports whether this node was removed from the cluster while it was away. It no
// longer receives the log, but members that have applied the removal refuse its certificate.
//
// So does a member that missed this node's join and has not caught up. Such members are never a
// majority, because a majority agreed to the join; if there is only one other voter, that voter
// agreed.
func refused(v core.View, by func(core.ID) bool) api.Alone {
	if v.Quorum {
		return ""
	}
	others, against := 0, 0
	for _, m := range v.Members {
		if m.Voter && m.ID != v.Self {
			others++
			if by(m.ID) {
				against++
			}
		}
	}
	switch {
	case against == 0:
		return ""
	case against == others, 2*against > v.Voters():
		return api.AloneRemoved
	}
	return api.AloneUnknown
}
