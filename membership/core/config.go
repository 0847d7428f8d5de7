package core

import (
	"errors"
	"fmt"
	"time"
)

// Limits of this version.
const (
	MaxLinks    = 8       // links between two members
	MaxVoters   = 7       // every further voter makes each commit slower and adds little
	MemberLimit = 256     // every voter exchanges heartbeats with every member
	MaxMembers  = 128     // replaces MemberLimit while the log format is below 10
	MaxData     = 8 << 20 // bytes in one proposal; keeps one entry far below the transport's frame limit
	maxPending  = 4096    // proposals that one member may have pending
)

// scaleFormat is the first log format that allows MemberLimit members, and runs in the rows of heartbeats.
const scaleFormat = 10

// Config holds the timing of detector and agreement. Take DefaultConfig and
// change what must differ.
type Config struct {
	// Heartbeat is the pause between two heartbeats on one link. 100 ms costs
	// about 1 % of a core at 2000 packets a second and allows eight misses
	// within a second.
	Heartbeat time.Duration
	// LinkMisses is how many heartbeats in a row may be missing before a link
	// is down. Five: at 20 % loss that is one false alarm in 3000 heartbeats,
	// and a link that is down costs nothing while another one is up.
	LinkMisses int
	// LinkPongs is how many answered heartbeats bring a link up. Two: a single
	// stray packet proves nothing.
	LinkPongs int
	// SuspectTimeout is the silence on all links after which a member is
	// suspect: nothing new is placed there and plans are prepared. 0.8 s is
	// eight heartbeats: 0.078 false suspicions per pair and hour at 20 % loss
	// on one link, practically none with two.
	SuspectTimeout time.Duration
	// FailureTimeout is the silence of a machine after which the leader declares
	// its member lost; see probe.go. The default of 3 s rides out a paused virtual
	// machine. Below 1 s it is quick: a heartbeat leaves every tenth of it, and a
	// silent machine is suspect after six tenths. The other times stay, for they
	// have to cover a slow daemon.
	FailureTimeout time.Duration
	// PauseLimit is the gap between two of our own ticks that makes us
	// distrust our own observations. 300 ms is six ticks: no healthy scheduler
	// does that, and it is below the suspect timeout.
	PauseLimit time.Duration
	// Tick drives raft and the detector. It equals Heartbeat, so that a beat on
	// the links and raft's own leave in one burst: an idle daemon is woken by
	// bursts, not by bytes.
	Tick time.Duration
	// ElectionTicks and HeartbeatTicks count in Tick. A follower stands for
	// election after 0.5 to 0.9 s of silence, so a new leader exists about 0.7 s
	// (p50) to 1.3 s after the old one died; one tick between raft's heartbeats
	// leaves five of them per shortest election.
	ElectionTicks, HeartbeatTicks int
	// ProposalRetry is after how long an unanswered proposal is handed to the leader again;
	// duplicates are applied once. One second is longer than a commit on a slow disk and
	// shorter than an operator notices.
	ProposalRetry time.Duration
	// NoQuorumWait is how long a proposal waits for a leader before it fails
	// with ErrNoQuorum. 3 s covers two election rounds.
	NoQuorumWait time.Duration
	// DiskTransfer is the age of an unfinished write at which a leader hands
	// leadership over, and a follower stops standing for election. 1 s is a
	// hundred times a slow disk's p99.
	DiskTransfer time.Duration
	// DiskSilence is the age at which a leader stops its raft heartbeats, so
	// that the others elect without it if the hand-over failed.
	DiskSilence time.Duration
	// DiskFailure: if a peer's write has been pending this long while our own disk worked,
	// the peer is stalled, and is fenced as if it were silent. 30 s, because a busy disk may
	// keep a write waiting for ten and more, and resources keep running meanwhile.
	DiskFailure time.Duration
	// StableTime is how long a member that has voted before must be heard without a break, and
	// have caught up, before it votes again. A flapping voter would raise the quorum without
	// helping to reach it. 10 s are two boots of a daemon that fails at once.
	StableTime time.Duration
	// SnapshotEntries and SnapshotBytes: a snapshot is taken when so much was
	// applied since the last one. 10000 entries replay in well under a second.
	SnapshotEntries uint64
	SnapshotBytes   uint64
	// KeepEntries is how many applied entries stay in memory behind a snapshot
	// so that a member which lags a little needs no snapshot.
	KeepEntries uint64
	// KeepBytes bounds the same.
	KeepBytes uint64
	// SnapshotChunk is the size in bytes of the pieces in which a snapshot
	// travels, and SnapshotWait how long one piece may stay unanswered.
	SnapshotChunk int
	SnapshotWait  time.Duration
	// AwaitFormerVoters makes an only voter that starts wait for the members that had a vote before. The owner
	// must then deal with each member that is MemberView.Awaited; see formervoters.go.
	AwaitFormerVoters bool
}

// DefaultConfig returns the values that the comments of Config explain.
func DefaultConfig() Config {
	return Config{
		Heartbeat: 100 * time.Millisecond, LinkMisses: 5, LinkPongs: 2,
		SuspectTimeout: 800 * time.Millisecond, FailureTimeout: 3 * time.Second, PauseLimit: 300 * time.Millisecond,
		Tick: 100 * time.Millisecond, ElectionTicks: 5, HeartbeatTicks: 1,
		ProposalRetry: time.Second, NoQuorumWait: 3 * time.Second,
		DiskTransfer: time.Second, DiskSilence: 2 * time.Second, DiskFailure: 30 * time.Second, StableTime: 10 * time.Second,
		SnapshotEntries: 10000, SnapshotBytes: 16 << 20, KeepEntries: 2000, KeepBytes: 4 << 20,
		SnapshotChunk: 1 << 20, SnapshotWait: 2 * time.Second,
	}
}

// ShortestFailureTimeout gives heartbeats of 20 ms. Schedulers do not keep a shorter period.
const ShortestFailureTimeout = 200 * time.Millisecond

func (c *Config) quick() bool { return c.FailureTimeout < time.Second }

// beat is the pause between two heartbeats at this failure timeout.
func (c *Config) beat() time.Duration {
	if c.quick() {
		return min(c.Heartbeat, c.FailureTimeout/10)
	}
	return c.Heartbeat
}

// slowTimeout is the failure timeout for whatever has to wait for daemons or disks.
func (c *Config) slowTimeout() time.Duration { return max(c.FailureTimeout, time.Second) }

func (c *Config) daemonTimeout() time.Duration { return max(c.FailureTimeout, DaemonTimeout) }

// Validate reports everything that is wrong with c, not only the first thing.
func (c Config) Validate() error {
	var errs []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	check(c.Heartbeat >= 10*time.Millisecond, "heartbeat %v: must be at least 10ms", c.Heartbeat)
	check(c.LinkMisses >= 2, "link misses %d: must be at least 2", c.LinkMisses)
	check(c.LinkPongs >= 1, "link pongs %d: must be at least 1", c.LinkPongs)
	check(c.SuspectTimeout >= 3*c.Heartbeat, "suspect timeout %v: must be at least three heartbeats (%v)", c.SuspectTimeout, 3*c.Heartbeat)
	check(c.FailureTimeout >= ShortestFailureTimeout, "failure timeout %v: must be at least %v", c.FailureTimeout, ShortestFailureTimeout)
	check(c.slowTimeout() >= c.SuspectTimeout+2*c.Heartbeat, "failure timeout %v: must exceed the suspect timeout by two heartbeats (%v)", c.FailureTimeout, c.SuspectTimeout+2*c.Heartbeat)
	check(c.PauseLimit > c.Heartbeat && c.PauseLimit < c.SuspectTimeout, "pause limit %v: must be between the heartbeat (%v) and the suspect timeout (%v)", c.PauseLimit, c.Heartbeat, c.SuspectTimeout)
	check(c.Tick > 0 && c.Tick <= c.Heartbeat, "tick %v: must be above 0 and at most a heartbeat (%v)", c.Tick, c.Heartbeat)
	check(c.HeartbeatTicks >= 1 && c.ElectionTicks >= 3*c.HeartbeatTicks, "election ticks %d: must be at least three times the heartbeat ticks (%d)", c.ElectionTicks, c.HeartbeatTicks)
	check(c.ProposalRetry > 0 && c.NoQuorumWait > 0, "proposal retry %v and no-quorum wait %v: must be above 0", c.ProposalRetry, c.NoQuorumWait)
	check(c.DiskTransfer > 0 && c.DiskSilence > c.DiskTransfer, "the disk silence timeout (%v) must exceed the disk transfer timeout (%v), which must be above 0", c.DiskSilence, c.DiskTransfer)
	check(c.DiskFailure > c.DiskSilence && c.DiskFailure < maxAge, "the disk failure timeout (%v) must be between the disk silence timeout (%v) and %v", c.DiskFailure, c.DiskSilence, maxAge)
	check(c.StableTime >= 0, "stable time %v: must not be below 0", c.StableTime)
	check(c.SnapshotEntries >= 1 && c.SnapshotBytes >= 1, "snapshot entries %d and bytes %d: must be at least 1", c.SnapshotEntries, c.SnapshotBytes)
	check(c.SnapshotChunk >= 1024 && c.SnapshotChunk <= 32<<20, "snapshot chunk %d: must be between 1 KiB and 32 MiB", c.SnapshotChunk)
	check(c.SnapshotWait > 0, "snapshot wait %v: must be above 0", c.SnapshotWait)
	return errors.Join(errs...)
}
