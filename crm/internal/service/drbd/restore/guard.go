package restore

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	// Interval is the time between two rounds while DRBD writes. A snapshot is noticed if it is two intervals old.
	Interval = 250 * time.Millisecond
	// stopLimit is how long a fingerprint may delay a stop. A failed disk may never answer.
	stopLimit = 2 * time.Second
)

// Host is the node on which a [Guard] runs.
type Host interface {
	Volumes() []string
	// LeftAlone reports whether the volume is in maintenance or unmanaged.
	LeftAlone(volume string) bool
	// Running reports whether DRBD has the volume's disk attached.
	Running(ctx context.Context, volume string) bool
	Sync(ctx context.Context, volume string) drbd.Sync
	// Waiting reports whether a peer runs the volume as a secondary whose disk is up to date and may be promoted.
	Waiting(volume, peer string) bool
	Drbdadm(ctx context.Context, command, volume string) (string, error)
	// Peers returns the records of the other members that run a volume or are listed in seen.
	Peers(ctx context.Context, seen map[string]uint64) (map[string]Record, error)
	// Hold sets or removes the attribute [HeldPrefix].
	Hold(ctx context.Context, volume, peer string)
	Log(volume, text string)
}

// Guard keeps the record of one node.
type Guard struct {
	node, path  string
	host        Host
	mu          sync.Mutex             // is held while the record changes
	saved       atomic.Pointer[Record] // peers see only durable values
	comparisons map[string]comparison  // by volume; mu protects it
}

// New reads the record. A missing or damaged file counts as the earliest record, which the peer then corrects.
func New(node, path string, host Host) *Guard {
	g, r := &Guard{node: node, path: path, host: host, comparisons: map[string]comparison{}}, Record{}
	if text, _ := os.ReadFile(path); json.Unmarshal(text, &r) != nil {
		r = Record{}
	}
	g.saved.Store(new(r.clone()))
	return g
}

// Record returns the current record, which the caller must not change.
func (g *Guard) Record() Record { return *g.saved.Load() }

func (g *Guard) update(change func(*Record) error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	r := g.Record().clone()
	err := change(&r)
	if !reflect.DeepEqual(r, g.Record()) {
		text, _ := json.Marshal(r) // strings and numbers cannot fail
		if err := durable.WriteFile(g.path, text, 0o600); err != nil {
			return err
		}
		g.saved.Store(&r)
	}
	return err
}

// Round compares the records, and repairs what it can. It returns the reason for each volume that must not connect.
func (g *Guard) Round(ctx context.Context, written bool) (unsettled map[string]error, err error) {
	unsettled = map[string]error{}
	return unsettled, g.update(func(r *Record) error {
		peers, err := g.host.Peers(ctx, r.Seen)
		volumes := g.host.Volumes()
		for peer, theirs := range peers {
			r.learn(g.node, peer, theirs, volumes)
		}
		for _, v := range volumes {
			if c := r.Copies[v]; c.Fingerprint != "" && g.host.Running(ctx, v) { // an operator has started it
				c.Fingerprint = ""
				r.Copies[v] = c
			}
			held := ""
			for peer, theirs := range peers {
				if r.Copies[v].Unverified && g.comparisons[v].differs {
					held = peer
				}
				other := theirs.Copies[v]
				if other.Restored = other.Restored || theirs.Count < r.Seen[peer]; !other.Restored && !r.Copies[v].Restored {
					continue
				}
				isHeld, err := g.repair(ctx, r, v, peer, other)
				if unsettled[v] = err; isHeld {
					held = peer
				}
			}
			if len(peers) > 0 || !r.Copies[v].Restored {
				g.host.Hold(ctx, v, held)
			}
		}
		// A restored node must not pass the count that its peer remembers before it has asked that peer.
		if written && err == nil && len(peers) > 0 {
			r.Count++
		}
		return err
	})
}

func (g *Guard) repair(ctx context.Context, r *Record, volume, peer string, theirs Copy) (held bool, why error) {
	g.inspect(ctx, r, volume)
	identifiers, err := g.host.Drbdadm(ctx, "get-gi", volume)
	if err != nil {
		return false, err
	}
	role, _ := g.host.Drbdadm(ctx, "role", volume) // it fails for a stopped volume
	switch v, leftAlone := decide(r.Copies[volume], theirs, parseDisk(identifiers, role)), g.host.LeftAlone(volume); {
	case v == hold, leftAlone && r.Copies[volume].Restored:
		return true, errors.New(Held(g.node, peer))
	case v == wait, leftAlone:
		return false, fmt.Errorf("the disk on %s or %s was restored from an earlier copy, and neither has been invalidated", g.node, peer)
	}
	commands := []string{"apply-al", "invalidate"}
	if g.host.Running(ctx, volume) {
		commands = []string{"disconnect", "invalidate", "connect"} // DRBD refuses while it connects or synchronizes
	}
	if err := g.drbdadm(ctx, volume, commands...); err != nil {
		return false, err
	}
	restored := g.node
	if theirs.Restored {
		restored = peer
	}
	g.host.Log(volume, fmt.Sprintf("the disk on %s was restored from an earlier copy: DRBD copies all data from %s to %s", restored, peer, g.node))
	r.Copies[volume] = Copy{Discarded: theirs.Restored}
	return false, errors.New("the disk has just been invalidated")
}

// drbdadm runs commands until one fails.
func (g *Guard) drbdadm(ctx context.Context, volume string, commands ...string) error {
	for _, command := range commands {
		if _, err := g.host.Drbdadm(ctx, command, volume); err != nil {
			return err
		}
	}
	return nil
}

// Held describes a restored disk that is waiting for an operator's decision.
func Held(node, peer string) string {
	return fmt.Sprintf("the disk on %s was restored from an earlier copy or differs after a crash, and may have writes that %s lacks", node, peer)
}

// fingerprint covers DRBD's metadata and the start of each backing disk, where a file system records its last use. It is
// empty if a disk cannot be read.
func (g *Guard) fingerprint(ctx context.Context, volume string) string {
	identifiers, err1 := g.host.Drbdadm(ctx, "get-gi", volume)
	disks, err2 := g.host.Drbdadm(ctx, "sh-ll-dev", volume)
	if err1 != nil || err2 != nil {
		return ""
	}
	sum := sha256.New()
	sum.Write([]byte(identifiers))
	for path := range strings.FieldsSeq(disks) {
		f, err := os.Open(path)
		if err != nil {
			return ""
		}
		_, err = io.Copy(sum, io.LimitReader(f, 1<<20))
		if f.Close(); err != nil {
			return ""
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// inspect compares the disk of a stopped volume with its fingerprint.
func (g *Guard) inspect(ctx context.Context, r *Record, volume string) {
	if c := r.Copies[volume]; c.Fingerprint != "" {
		now := g.fingerprint(ctx, volume)
		r.Copies[volume] = Copy{Unverified: c.Unverified, Restored: c.Restored || now != "" && now != c.Fingerprint && !g.host.Running(ctx, volume)}
	}
}

// Around returns an agent that starts a volume only when no restored disk could be mistaken for a current one.
func (g *Guard) Around(a agents.Agent) agents.Agent { return guarded{a, g} }

type guarded struct {
	agents.Agent
	*Guard
}

func (g guarded) Run(ctx context.Context, req agents.Request) agents.Result {
	volume, began := req.Params["drbd_resource"], time.Now()
	if req.Action == agents.Start {
		if err := g.awaitSettled(ctx, volume, req.Timeout/8); err != nil {
			return agents.Result{Status: agents.Done, Code: agents.ErrGeneric, Reason: err.Error()}
		}
		req.Timeout -= time.Since(began)
	}
	result := g.Agent.Run(ctx, req)
	if req.Action == agents.Stop && result.Status == agents.Done && result.Code == agents.OK {
		g.noteStop(ctx, volume)
	}
	return result
}

func (g *Guard) awaitSettled(ctx context.Context, volume string, limit time.Duration) error {
	if err := g.update(func(r *Record) error { g.noteStart(ctx, r, volume); return nil }); err != nil {
		return err
	}
	for deadline := time.Now().Add(limit); ; {
		err := g.update(func(r *Record) error { g.inspect(ctx, r, volume); return nil })
		unsettled, failed := g.Round(ctx, false)
		if err = errors.Join(err, failed, unsettled[volume]); err == nil {
			err = g.update(func(r *Record) error { return g.yieldToPeer(ctx, r, volume) })
		}
		if err == nil || time.Now().After(deadline) {
			return err
		}
		if sleep.For(ctx, Interval) != nil {
			return err
		}
	}
}

func (g *Guard) noteStop(ctx context.Context, volume string) {
	ctx, cancel := context.WithTimeout(ctx, stopLimit)
	defer cancel()
	go func() {
		defer cancel()
		fingerprint := g.fingerprint(ctx, volume)
		_ = g.update(func(r *Record) error { // without a fingerprint, the counter still applies
			if c := r.Copies[volume]; c.Fingerprint == "" && ctx.Err() == nil {
				c.Fingerprint = fingerprint
				r.Copies[volume] = c
			}
			return nil
		})
	}()
	<-ctx.Done()
}
