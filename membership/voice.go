package membership

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Voice sends this node's heartbeats from its start until Open has read its log; see
// core.Voice.
type Voice struct {
	transport Transport
	logger    hclog.Logger
	file      string
	last      lastLife
	core      *core.Voice
	heard     chan core.Datagram
	successor atomic.Pointer[handler] // takes what arrives once the log is read

	stop func()
	quit chan struct{}
	done chan struct{}
}

// lastLife is what a daemon leaves for the next one, in the run-time folder: after a reboot
// the others have given this node up, and early heartbeats no longer matter.
type lastLife struct {
	ClusterID string
	Peers     []core.Peer
	Voters    []core.ID `json:",omitempty"`
	// Spoken is how many seconds a Voice has run since the log was last read. Each start
	// counts for one at least.
	Spoken int `json:",omitempty"`
}

// Speak starts cfg.Transport and lets heartbeats leave. It needs all of cfg but App. Hand
// the result to Open in cfg.Voice, or close it.
func Speak(cfg Config) (*Voice, error) {
	id, err := readIdentity(cfg.Dir)
	if err != nil {
		return nil, err
	}
	v := &Voice{
		transport: cfg.Transport, logger: cfg.Logger, file: lastLifeFile(cfg.RunDir),
		heard: make(chan core.Datagram, 1024), quit: make(chan struct{}), done: make(chan struct{}),
	}
	v.stop = sync.OnceFunc(func() { close(v.quit); <-v.done })
	seed := id.seed()
	if err := readJSON(v.file, &v.last); err == nil && v.last.ClusterID == id.ClusterID {
		seed.Members = nil
		for _, p := range v.last.Peers {
			seed.Members = append(seed.Members, core.Member{Peer: p})
		}
	} else {
		v.last = lastLife{ClusterID: id.ClusterID, Peers: id.Members}
	}
	for i, p := range v.last.Peers {
		v.last.Peers[i] = id.Book.Locate(p)
	}
	v.core = core.NewVoice(time.Now(), core.Options{
		Config: cfg.timing(), Self: id.Self, Boot: cfg.Life.Boot, Incarnation: cfg.Life.Incarnation, Seed: seed,
	}, time.Duration(v.last.Spoken)*time.Second)
	if err := v.count(); err != nil {
		return nil, err
	}
	v.transport.SetPeers(id.Self, v.last.Peers)
	if err := v.transport.Start(v); err != nil {
		return nil, fmt.Errorf("membership: start transport: %w", err)
	}
	go v.run(cfg.timing().Tick)
	return v, nil
}

// Peers returns the members that the previous daemon knew. The caller must not change them.
func (v *Voice) Peers() []core.Peer { return v.last.Peers }

// Contacts returns the peers to ask about the cluster: in a large cluster only the voters, if the previous daemon recorded them.
func (v *Voice) Contacts() []core.Peer {
	all := !core.Large(len(v.last.Peers)) || len(v.last.Voters) == 0
	return slices.DeleteFunc(slices.Clone(v.last.Peers), func(p core.Peer) bool { return !all && !slices.Contains(v.last.Voters, p.ID) })
}

// Deadline returns the time at which the heartbeats stop if the log is still not open.
func (v *Voice) Deadline() time.Time { return v.core.Deadline() }

// Close ends the voice. The transport stays open.
func (v *Voice) Close() { v.stop() }

func (v *Voice) run(tick time.Duration) {
	defer close(v.done)
	ticker, second := time.NewTicker(tick), time.NewTicker(time.Second)
	defer ticker.Stop()
	defer second.Stop()
	v.speak()
	for {
		select {
		case <-v.quit:
			return
		case <-ticker.C:
			v.speak()
		case <-second.C:
			if err := v.count(); err != nil { // then nothing bounds it over several starts
				v.logger.Error("this node cannot send heartbeats until it has read its Raft log", "error", err)
				return
			}
		case in := <-v.heard:
			v.core.Receive(in)
		}
	}
}

func (v *Voice) speak() {
	for _, b := range v.core.Tick(time.Now()) {
		v.transport.SendDatagram(b.To, b.Link, b.Payload)
	}
}

// count notes one more second, before it is used.
func (v *Voice) count() error {
	v.last.Spoken++
	return replaceRunFile(v.file, v.last)
}

// Datagram implements Handler.
func (v *Voice) Datagram(from core.ID, boot uint64, link int, payload []byte, at time.Time) {
	if h := v.successor.Load(); h != nil {
		h.Datagram(from, boot, link, payload, at)
		return
	}
	select {
	case v.heard <- core.Datagram{From: from, Boot: boot, Link: link, Payload: payload, At: at}:
	default:
	}
}

// Message implements Handler. A member that has not read its log can answer none; all that
// matters is sent again.
func (v *Voice) Message(from core.ID, payload []byte) {
	if h := v.successor.Load(); h != nil {
		h.Message(from, payload)
	}
}

// MessagesLost passes on what the transport tells.
func (v *Voice) MessagesLost(to core.ID) {
	if h := v.successor.Load(); h != nil {
		h.MessagesLost(to)
	}
}

// yield ends the voice and lets a member go on with its transport.
func (v *Voice) yield(m *Member) {
	v.stop()
	m.node.Succeed(v.core)
	v.successor.Store(&handler{m})
}

func lastLifeFile(runDir string) string { return filepath.Join(runDir, "last-life.json") }

// replaceRunFile replaces a file in the runtime directory. It need not outlive the machine, so nothing is synced.
func replaceRunFile(file string, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return durable.WriteVolatile(file, b, 0o600)
}

// keepPeers notes for the next daemon the current peers, and that this one has read the
// log.
func (m *Member) keepPeers(e core.SetPeers) {
	l := lastLife{ClusterID: m.id.ClusterID, Peers: e.Peers, Voters: e.Voters}
	m.writes.put(func() {
		if err := replaceRunFile(lastLifeFile(m.cfg.RunDir), l); err != nil {
			m.logger.Warn("after its next start, the daemon will not send heartbeats until it has read its Raft log", "error", err)
		}
	})
}
