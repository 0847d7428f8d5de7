package sim

import (
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/node/standalone"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// mutant switches a safety rule off, in this package's tests only: what the
// simulator does not notice then is not tested. The zero value changes nothing.
type mutant struct {
	storeMutant
	// entry changes a committed command, or the state that it meets.
	entry func(s *state.State, c *state.Command) *state.State
	// fileOrder changes the order for a pass over the managed files.
	fileOrder func(*file.Order)
	// standaloneInput changes what a node knows when it decides without quorum.
	standaloneInput func(*standalone.Input)
	// hearsNoRival leaves the probes for an address unanswered.
	hearsNoRival bool
	// early says that a write is on disk before it is.
	early bool
	// dropsHardState leaves the hard state out of writes: term, vote, commit index.
	dropsHardState bool
	// trustsDevice believes a device although its status or the target says otherwise.
	trustsDevice bool
	// alwaysFeeds feeds a watchdog although no majority confirms the node's membership.
	alwaysFeeds bool
	// suspendsWhileBusy suspends the watchdog of a node without quorum, although protected resources run.
	suspendsWhileBusy bool
	// startsUnleased carries out orders without a lease, and without arming the watchdog first.
	startsUnleased bool
	// feedsWithoutDisks takes an SBD disk that cannot be read for one without a message.
	feedsWithoutDisks   bool
	overwritesNewerSlot bool // a reverted node erases the SBD slot of its later boot
	// skipsWatchdogWait does not wait for the target's watchdog to expire.
	skipsWatchdogWait bool
	// lateUnfence reports an unfencing as ended while part of it is still running.
	lateUnfence bool
	// rawStopResult tells the log what an agent answers to a stop, whether or not anything was
	// ever started.
	rawStopResult bool
	// rawProbeResult does so with the answer to a probe.
	rawProbeResult bool
	// forgetsStarts stops what runs with the parameters that the configuration has by then.
	forgetsStarts bool
	// alwaysNeedsSecrets asks for the secrets of a resource whatever is done with it, and takes their
	// lack for a mistake in the configuration.
	alwaysNeedsSecrets bool
	// stopsBusyDisk lets a stop succeed while the disk is still in use.
	stopsBusyDisk bool
	// skipsBarrier lets a new leader decide before it has applied what others committed.
	skipsBarrier bool
	// ignoresOthers does not check whether other nodes fall silent when a device is used.
	ignoresOthers bool
	// ignoresUnfit reports a missing secret with a code that placement does not read.
	ignoresUnfit bool
	// probesNothing lets a fenced boot stop only the resources that are in its records.
	probesNothing bool
	// runsStaleOrders starts what was ordered before the log knew what the node has ended alone.
	runsStaleOrders bool
	// runsBeforeJoin starts the attempts of jobs while the log is replayed.
	runsBeforeJoin bool
	// stopsUnderRuns hides the runs of jobs from the controller.
	stopsUnderRuns bool
	// plansOmitRestarts derives the runs that a change stops from the placement alone.
	plansOmitRestarts bool
	// asksOnce lets a roll judge all its nodes on the cluster as it was at the beginning.
	asksOnce bool
	// heartbeatsSuffice lets the empty messages that prove a stream pass wherever heartbeats do.
	heartbeatsSuffice bool
	// silentKernels leaves probes unanswered while a daemon pauses, as if the daemon had to answer them.
	silentKernels bool
	// ignoresKernel believes a device although the target's kernel answers.
	ignoresKernel bool
	// ignoresCarrier lets a node without a carrier fence as early as its peer.
	ignoresCarrier bool
	// trustsOwnDisk lets an only voter start without the former voters.
	trustsOwnDisk bool
	// startsAnywhere starts a daemon on a copy of another machine's disk.
	startsAnywhere bool
	// trustsMark takes an empty run directory as proof of a reboot.
	trustsMark bool
	// keepsRunning lets a node without quorum or disk access keep its resources.
	keepsRunning bool
	// releasesAtOnce reports a ticket as released without waiting for what depends on it.
	releasesAtOnce bool
	// noReserve fails every write on a full disk.
	noReserve bool
	// awaitsAllStops starts nothing while web is being stopped without quorum.
	awaitsAllStops bool
}

// mutate gives the state and the data that an entry has under a mutant.
func (m *mutant) mutate(s *state.State, data []byte) (*state.State, []byte) {
	if m.entry == nil {
		return s, data
	}
	c, err := state.DecodeCommand(data)
	if err != nil {
		return s, data
	}
	s = m.entry(s, c)
	if bent, err := c.Encode(); err == nil {
		data = bent
	}
	return s, data
}
